import { Int32, type RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import { rowType } from "../src/index.ts";
import { ScopedState, TransactionHandle } from "../src/transactions.ts";

class MapState extends ScopedState {
  readonly isReadOnly = false;
  readonly writes = { savepoint: () => 0, rollbackTo: () => {}, release: () => {} };
  protected letGo(): void {}
}

/** Another kind of store, which inherits `table`. */
class MapTransaction extends TransactionHandle {
  protected readonly state = new MapState({ stopped: undefined }, false);
  protected readonly scope = 0;
  readonly values = new Map<string, RecordBatch>();
  protected handleOf = () => this;
  read = async (key: string) => this.values.get(key);
  write = (key: string, batch: RecordBatch) => void this.values.set(key, batch);
}

const columns = { id: new Int32(), n: new Int32() };

test("a store that reads and writes only whole values has the operations on rows, in call order", async () => {
  const tx = new MapTransaction();
  const table = tx.table("t", rowType(columns, { key: "id" }));
  void table.delete(1);
  for (const id of [3, 1, 2, 4]) table.upsert({ id, n: 0 });
  void table.update(1, { n: 5 });
  expect(await table.deleteRange({ from: [3] })).toBe(2);
  await expect(table.insert({ id: 2, n: 1 })).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  expect((await table.page({ reverse: true })).rows).toEqual([
    { id: 2, n: 0 },
    { id: 1, n: 5 },
  ]);
  expect([await tx.table("t").get(1), await table.count()]).toEqual([{ id: 1, n: 5 }, 2]);
  const Indexed = rowType(columns, { key: "id", indexes: { byN: { on: ["n"] } } });
  await expect(tx.table("t", Indexed).insert({ id: 9, n: 9 })).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FORMAT",
  });
});
