import { Dictionary, Field, Float64, Int32, List, Schema, Timestamp, TimeUnit, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { rowType, type SomeRowType } from "../schema/row-type.ts";
import { bindingOf } from "./cell-binding.ts";

const Order = rowType({ id: new Int32(), total: new Float64() }, { key: "id" }) as unknown as SomeRowType;

const id = () => new Field("id", new Int32());
const total = (isNullable = false) => new Field("total", new Float64(), isNullable);
const kind = () => new Field("kind", new Dictionary(new Utf8(), new Int32()), true);
const at = (unit: TimeUnit) => new Field("at", new List(new Field("item", new Timestamp(unit))), true);
const bound = (...fields: Field[]) => bindingOf(Order, new Schema(fields));

test("tables with equal columns share a binding, and with it the compiled functions", () => {
  expect(bound(id(), total(), kind())).toBe(bound(id(), total(), kind()));
});

test("another order, nullability or nested type gets its own binding", () => {
  const bindings = [
    bound(id(), total()),
    bound(total(), id()),
    bound(id(), total(true)),
    bound(id(), total(), at(TimeUnit.SECOND)),
    bound(id(), total(), at(TimeUnit.MILLISECOND)),
  ];
  expect(new Set(bindings).size).toBe(bindings.length);
  expect(bindings[1]!.cellsOfRow({ id: 7, total: 0.5 }, "orders")).toEqual([0.5, 7]);
});
