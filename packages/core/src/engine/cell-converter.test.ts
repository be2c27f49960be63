/** Tests that a table converts nested values to and from cells as a batch does to and from columns. */
import { howMany } from "@khonsu/properties/how-many";
import { Field, Float32, Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { randomType } from "../../../testkit/src/values/types.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { list, optional, rowType, struct, vector } from "../index.ts";
import { columnCodec } from "../row-codec/column-codec.ts";
import { bindingOf } from "./cell-binding.ts";
import { RowStore } from "./rows/row-store.ts";

test("nested values of any type have the cells and the values of their codec", () => {
  for (let seed = 0; seed < howMany(400, 8000); seed++) {
    const random = new Random(seed);
    const type = randomType(random, 1 + (seed % 3));
    if (!type.children?.length) continue;
    const Row = rowType({ id: new Int32(), value: optional(type) }, { key: "id" });
    const [binding, codec] = [
      bindingOf(Row as never, Row.schema),
      columnCodec(new Field("value", type, true)),
    ];
    const store = new RowStore({ schema: Row.schema, metadata: new Map() });
    const column = buildSliced(type, randomModels(type, 4, random), random, []);
    for (let row = 0; row < 4; row++) {
      const cell = cellTypeOf(type).read(column, row);
      const value = attempt(() => codec.read(cellTypeOf(type).build([cell]), 0));
      expect(attempt(() => binding.all.rowOf(store, [1, cell]).value)).toStrictEqual(value);
      if (value === FAILED) continue;
      const written = attempt(() => cellTypeOf(type).read(codec.write([value]), 0));
      const given = attempt(() => binding.cellsOfRow({ id: 1, value }, "t")[1]);
      // The row type also counts the digits of decimals.
      if (given !== FAILED || Row.decimals.length === 0) expect(given).toStrictEqual(written);
    }
  }
});

const FAILED = Symbol("failed");

function attempt(action: () => unknown): unknown {
  try {
    return action();
  } catch {
    return FAILED;
  }
}

const Item = rowType(
  { id: new Int32(), at: vector(2), sizes: list(new Float32()), place: struct({ city: new Utf8() }) },
  { key: "id" },
);
const item = { id: 1, at: Float32Array.of(1, 2), sizes: [0.1], place: { city: "Lyon" } };

test.each([
  { at: Float32Array.of(1) },
  { at: [1, "2"] },
  { sizes: [1, null] },
  { sizes: new Array(1) },
  { place: {} },
  { place: { city: "Lyon", zip: 1 } },
  { place: ["Lyon"] },
])("an unfit value is refused: %j", (changes) => {
  const write = () => bindingOf(Item as never, Item.schema).cellsOfRow({ ...item, ...changes }, "t");
  expect(write).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_BATCH" }));
});

test("the cell of a vector does not share its bytes with the caller", () => {
  const at = Float32Array.of(1, 2);
  const cells = bindingOf(Item as never, Item.schema).cellsOfRow({ ...item, at }, "t");
  at.fill(0);
  expect(cells[1]).toEqual(new Uint8Array(item.at.buffer));
});
