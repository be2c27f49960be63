/** `replace` beside drops, whole writes and definitions has the outcome of a serial order (RW-23). */
import assert from "node:assert/strict";
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { one } from "../batches.ts";
import { interleave } from "../interleave.ts";
import { type Cases, run } from "../steps.ts";
import type { SuiteStores, SuiteTransactOptions } from "../store.ts";

type Call = (tx: TransactionContext) => Promise<void> | void;

interface Plan {
  readonly start: Call;
  readonly write: Call;
  readonly other: Call;
  readonly options: SuiteTransactOptions;
}

const COLUMNS = { id: new Int32(), code: new Int32(), size: optional(new Int32()) };
const Plain = rowType(COLUMNS, { key: "id" });
const Indexed = rowType(COLUMNS, { key: "id", indexes: { byCode: { on: ["code"] } } });
const Sized = rowType({ ...COLUMNS, size: new Int32() }, { key: "id" });
const Priced = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id" });

const OLD = { id: 1, code: 1, size: 1 };
const NEW = { id: 2, code: 2, size: 2 };

const STARTS: Readonly<Record<string, Call>> = {
  absent: () => {},
  "written whole": (tx) => tx.write("t", Plain.toBatch([OLD])),
  "changed by key": (tx) => tx.table("t", Plain).insert(OLD),
  declared: (tx) => tx.table("t", Indexed).insert(OLD),
};

const WRITES: readonly Call[] = [
  (tx) => tx.table("t", Indexed).upsert(NEW),
  (tx) => tx.table("t", Indexed).delete(1),
  (tx) => tx.table("t", Sized).upsert(NEW),
  (tx) => tx.table("t", Plain).upsert(NEW),
];

const OTHERS: readonly Call[] = [
  (tx) => tx.delete("t"),
  (tx) => tx.defineTable("t", Priced),
  (tx) => {
    tx.delete("t");
    tx.write("t", Priced.toBatch([{ ...OLD, price: 1 }]));
  },
];

/** The other transaction reads a key that the write changes, so it comes first in any serial order. */
async function outcomeOf(stores: SuiteStores, plan: Plan, isConcurrent: boolean): Promise<object> {
  const { start, write, other, options } = plan;
  await run(stores, (tx) => tx.delete("t"));
  await run(stores, start);
  const first: Call = async (tx) => {
    await tx.read("mark");
    await other(tx);
  };
  const mark: Call = (tx) => tx.write("mark", one(1));
  if (!isConcurrent) await run(stores, first);
  await interleave(stores, { before: write, other: isConcurrent ? first : () => {}, after: mark, options });
  return run(stores, async (tx) => {
    const [description, rows] = [await tx.describeTable("t"), await tx.read("t")];
    const columns = description?.columns.map(({ name, nullable }) => [name, nullable]);
    return { ...description, columns, rows: rows?.toArray().map(String).sort() };
  });
}

export const REPLACE_CASES: Cases = Object.fromEntries(
  Object.entries(STARTS).map(([name, start]) => [
    `RW-23: replace is serializable beside a drop or a definition of a table that is ${name}`,
    async (stores: SuiteStores) => {
      for (const write of WRITES)
        for (const other of OTHERS)
          for (const onConflict of ["replace", "fail"] as const) {
            const plan = { start, write, other, options: { onConflict } };
            const outcome = await outcomeOf(stores, plan, true);
            assert.deepEqual(
              outcome,
              await outcomeOf(stores, plan, false),
              `${onConflict}: ${write} beside ${other}`,
            );
          }
    },
  ]),
);
