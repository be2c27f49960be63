import { list, optional, rowType } from "@khonsu/core";
import { Dictionary, Int8, Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const COLUMNS = { id: new Int32(), n: new Int32() };
const Narrow = rowType(COLUMNS, { key: "id" });
const Indexed = rowType(COLUMNS, { key: "id", indexes: { byN: { on: ["n"] } } });
const Wide = rowType(
  { ...COLUMNS, kind: optional(new Dictionary(new Utf8(), new Int8())), tags: optional(list(new Utf8())) },
  { key: "id" },
);

test("TB-3: replicas agree on the nulls of rows that were written before their columns were added", async () => {
  await using first = await SharedKhonsu.open();
  await using second = await SharedKhonsu.join(first.handle);
  await first.transact((tx) => tx.defineTable("t", Narrow));
  const tx = first.begin({ isolation: "read-committed" });
  // Beside a new definition, each replica converts the rows itself.
  tx.defineTable("t", Indexed);
  tx.table("t", Wide).upsert({ id: 0, n: 1 });
  tx.table("t", Narrow).upsert({ id: 1, n: 1 });
  tx.table("t", Wide).upsert({ id: 2, n: 1 });
  await second.transact((other) => {
    other.defineTable("t", Wide);
    for (const id of [0, 1, 2]) other.table("t", Wide).insert({ id, n: 0, kind: "a", tags: ["b"] });
  });
  await tx.commit();
  for (const db of [first, second])
    expect(await db.transact((reader) => [...reader.table("t", Wide).rows()])).toEqual([
      { id: 0, n: 1, kind: null, tags: null },
      { id: 1, n: 1, kind: "a", tags: ["b"] },
      { id: 2, n: 1, kind: null, tags: null },
    ]);
});
