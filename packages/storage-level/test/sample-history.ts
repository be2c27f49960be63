/**
 * The commits behind "rows of version N" in `earlier-stores.json`. They leave segments, chunks or images,
 * and row records or log records. Do not change them, since the stored data would no longer match.
 */
import { Khonsu, list, optional, rowType, type Transaction } from "@khonsu/core";
import { Bool, Dictionary, Float64, Int8, Int32, Int64, Utf8 } from "apache-arrow";

type Change = (tx: Transaction) => unknown;

const Count = rowType({ id: new Int32(), count: new Int8() }, { key: "id" });
const Order = rowType(
  {
    code: new Utf8(),
    size: new Dictionary(new Utf8(), new Int8(), undefined, true),
    total: new Float64(),
    serial: new Int64(),
    isPaid: optional(new Bool()),
    parts: list(new Int32()),
  },
  { key: "code", indexes: { byTotal: { on: ["total"] } } },
);

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
const counts = (tx: Transaction) => tx.table("counts", Count);
const orders = (tx: Transaction) => tx.table("orders", Order);
const order = (n: number) => ({
  code: `ü${n}`,
  size: ["small", "medium", "large"][n % 3]!,
  total: n / 4,
  serial: 2n ** 60n + BigInt(n),
  isPaid: n % 2 === 0 ? null : true,
  parts: range(0, n % 4),
});

export const HISTORY: readonly Change[] = [
  (tx) => tx.write("counts", Count.toBatch(range(0, 4200).map((id) => ({ id, count: 0 })))),
  (tx) => counts(tx).update(5, { count: 1 }),
  (tx) => counts(tx).update(4100, { count: 2 }),
  (tx) => range(4200, 4800).map((id) => counts(tx).insert({ id, count: 3 })),
  (tx) => [6, 4101, 4799].map((id) => counts(tx).delete(id)),
  (tx) => counts(tx).update(4100, { count: -4 }),
  (tx) => tx.defineTable("orders", Order),
  (tx) => range(0, 20).map((n) => orders(tx).insert(order(n))),
  (tx) => orders(tx).update("ü3", { total: -0.1, size: "large", parts: [7, 8] }),
  (tx) => orders(tx).delete("ü4"),
  (tx) => orders(tx).insert(order(20)),
];

/** For a store that has the history. */
export const FURTHER_CHANGES: readonly Change[] = [
  (tx) => [counts(tx).update(5, { count: 9 }), counts(tx).insert({ id: 6, count: 6 })],
  (tx) => [orders(tx).update("ü3", { isPaid: false }), orders(tx).delete("ü20")],
  (tx) => range(0, 2000).map((id) => counts(tx).update(id, { count: 7 })),
];

export function contentsOf(db: Khonsu): Promise<unknown> {
  return db.transact((tx) => ({
    counts: Array.from(counts(tx).rows(), ({ id, count }) => `${id} ${count}`).join(),
    orders: Array.from(orders(tx).rows(), (row) => Object.values(row).map(String).join("|")),
    sizes: [...tx.read("orders")!.getChild("size")!.data[0]!.dictionary!],
    table: JSON.stringify(tx.describeTable("orders")!.indexes),
  }));
}

/** What a store without a storage has after the history and this many further changes. */
export async function expectedContents(further = 0): Promise<unknown> {
  const db = await Khonsu.open();
  for (const change of [...HISTORY, ...FURTHER_CHANGES.slice(0, further)]) await db.transact(change);
  return contentsOf(db).finally(() => db.close());
}
