/** The parts of the rules that are the same in every store. The transaction suite has the others. */
import { Bool, type DataType, DateDay, Float32, Int8, Int32, Int64, Uint64, Utf8 } from "apache-arrow";
import { describe, expect, expectTypeOf, test, vi } from "vitest";
import {
  type Column,
  date,
  decimal,
  Khonsu,
  list,
  optional,
  rowType,
  serial,
  type TableOptions,
  withDefault,
} from "../index.ts";
import { internalsOf } from "../row-api/transaction-internals.ts";
import { OpenTable } from "../store/tables/open-table.ts";
import { decodeDefinition, encodeDefinition } from "../table/definition.ts";

type Condition = NonNullable<TableOptions["checks"]>[string];

/** "passes", or the code of the error. */
async function outcomeOf(column: DataType | Column, condition: unknown, v: unknown): Promise<unknown> {
  await using db = await Khonsu.open();
  return await db
    .transact((tx) => {
      const columns = { id: new Int32(), v: optional(column as DataType) };
      const type = rowType(columns, { key: "id", checks: { c: condition as never } });
      tx.table("t", type).insert({ id: 1, v });
    })
    .then(
      () => "passes",
      (error) => error.code,
    );
}

describe("TB-21: a check", () => {
  test.each<[DataType | Column, Condition, passes: unknown, fails: unknown]>([
    [new Int32(), ["v", ">", 1.5], 2, 1],
    [new Int32(), ["v", "<", -1.5], -2, -1],
    [new Int8(), ["v", "<", 1000], 127, undefined],
    [new Int32(), ["v", "=", { column: "id" }], 1, 2],
    [new Int64(), ["v", ">", 2n ** 53n], 2n ** 53n + 1n, 2n ** 53n],
    [new Uint64(), ["v", "<", "18446744073709551615"], 2n ** 64n - 2n, 2n ** 64n - 1n],
    [new Float32(), ["v", "<=", 0.1], 0.1, Number.NaN],
    [decimal(9, 2), ["v", ">=", "0.005"], "0.01", "0.00"],
    [decimal(9, 2), ["v", "<", { column: "id" }], "0.99", "1.00"],
    [date(), ["v", "<", "2020-01-01 01:00+01"], new Date("2019-12-31T23:59:59Z"), new Date("2020-01-01")],
    [new Utf8(), ["v", "<", "😀"], "\uffff", "😀"],
    [new Utf8(), ["v", "in", ["ø", "b"]], "ø", "o"],
    [new Bool(), ["v", "=", true], true, false],
    [new Int32(), { not: ["v", "in", [1, null]] }, 2, 1],
    [new Int32(), { not: ["v", ">", 0] }, null, 1],
    [
      new Int32(),
      {
        and: [
          ["v", ">", 0],
          ["v", "is not null"],
        ],
      },
      1,
      null,
    ],
    [
      new Int32(),
      {
        or: [
          ["v", ">", 0],
          ["id", "=", 2],
        ],
      },
      null,
      0,
    ],
    [list(new Int32()), ["v", "is null"], null, []],
  ])(
    "%#: compares exactly, and passes if its result is unknown",
    async (column, condition, passes, fails) => {
      expect(await outcomeOf(column, condition, passes)).toBe("passes");
      if (fails !== undefined)
        expect(await outcomeOf(column, condition, fails)).toBe("KHONSU_CONSTRAINT_VIOLATED");
    },
  );

  const endless: { not?: unknown } = {};
  endless.not = endless;

  test.each<[DataType | Column, unknown, string]>([
    [new Int32(), ["v", "like", "a"], "KHONSU_INVALID_OPTION"],
    [new Int32(), ["v", "=", null], "KHONSU_INVALID_OPTION"],
    [new Int32(), "v > 0", "KHONSU_INVALID_OPTION"],
    [new Int32(), endless, "KHONSU_INVALID_OPTION"],
    [new Int32(), ["v", ">", "many"], "KHONSU_SCHEMA_MISMATCH"],
    [new Int32(), ["v", ">", "1e999999999"], "KHONSU_SCHEMA_MISMATCH"],
    [new DateDay(), ["v", ">", "2021-02-30"], "KHONSU_SCHEMA_MISMATCH"],
    [new Utf8(), ["v", "=", { column: "id" }], "KHONSU_SCHEMA_MISMATCH"],
    [list(new Int32()), ["v", "=", 1], "KHONSU_SCHEMA_MISMATCH"],
  ])("%#: is refused if it cannot be evaluated", async (column, condition, code) => {
    expect(await outcomeOf(column, condition, null)).toBe(code);
  });
});

const Node = rowType(
  { id: serial(), parent: optional(new Int32()), kind: withDefault(new Utf8(), "leaf") },
  {
    key: "id",
    references: { up: { on: ["parent"], table: "nodes", onDelete: "cascade" } },
    checks: { named: ["kind", "<>", ""] },
  },
);

test("TB-20: a generated key has the type of its column", async () => {
  await using db = await Khonsu.open();
  const Wide = rowType({ id: serial(new Int64()) }, { key: "id" });
  const keys = await db.transact(
    (tx) => [tx.table("nodes", Node).insert({}), tx.table("wide", Wide).insert({})] as const,
  );
  expectTypeOf(keys).toEqualTypeOf<readonly [number, bigint]>();
  expect(keys).toEqual([1, 1n]);
});

test.each([
  ["deep", (id: number) => id - 1],
  ["wide", () => 0],
])("TB-24: a cascade that is 30,000 rows %s ends", async (_, parentOf) => {
  await using db = await Khonsu.open();
  const rows = Array.from({ length: 30_000 }, (_, id) => ({ id, parent: id && parentOf(id), kind: "inner" }));
  await db.transact((tx) => tx.defineTable("nodes", Node));
  await db.transact((tx) => tx.append("nodes", Node.toBatch(rows)));
  await db.transact((tx) => tx.table("nodes", Node).delete(0));
  expect(await db.transact((tx) => tx.table("nodes", Node).count())).toBe(0);
});

test("TB-19: only a table with rules has format 2, and it returns to format 1 without them", async () => {
  await using db = await Khonsu.open();
  const text = () =>
    db.transact(async (tx) => {
      const [table] = await internalsOf(tx).listTables({ key: "nodes" });
      const stored = encodeDefinition(table!.definition!);
      expect(encodeDefinition(decodeDefinition(stored))).toBe(stored);
      return stored.replace(/"id":"[^"]*"/, '"id":"…"');
    });
  await db.transact((tx) => tx.defineTable("nodes", Node));
  expect(await text()).toMatchInlineSnapshot(
    `"{"format":2,"key":["id"],"indexes":[{"name":"up","on":["parent"],"unique":false}],"retiredColumns":[],"retiredIndexes":[],"rules":{"defaults":[{"column":"id","kind":"sequence","start":1,"id":"…"},{"column":"kind","kind":"constant","value":"leaf"}],"references":[{"name":"up","on":["parent"],"table":"nodes","to":["id"],"onDelete":"cascade","onUpdate":"restrict","deferred":false}],"checks":[{"name":"named","condition":["kind","<>",""]}],"referrers":["nodes"]}}"`,
  );
  await db.transact((tx) =>
    tx.alterTable("nodes", { dropRules: ["up", "named"], dropDefaults: ["id", "kind"] }),
  );
  expect(await text()).toMatchInlineSnapshot(
    `"{"format":1,"key":["id"],"indexes":[],"retiredColumns":[],"retiredIndexes":["up","named"]}"`,
  );
});

test.for(["stored", "created", "replaced"])(
  "TB-20: a load with generated keys does not index its earlier batches again, in a %s table",
  async (kind) => {
    await using db = await Khonsu.open();
    const Order = rowType({ shop: new Int32(), id: serial() }, { key: ["shop", "id"] });
    const Shop = rowType({ shop: new Int32() }, { key: "shop" });
    const batch = Shop.toBatch(Array.from({ length: 5000 }, (_, at) => ({ shop: at % 2 })));
    if (kind !== "created") await db.transact((tx) => tx.defineTable("orders", Order));
    await db.transact((tx) => {
      if (kind === "created") tx.defineTable("orders", Order);
      tx[kind === "replaced" ? "write" : "append"]("orders", batch);
      using opening = vi.spyOn(OpenTable, "of");
      for (let i = 0; i < 3; i++) tx.append("orders", batch);
      expect(opening.mock.calls.filter(([, name]) => name === "orders").length).toBe(0);
    });
    expect(await db.transact((tx) => tx.table("orders", Order).count())).toBe(20_000);
  },
);
