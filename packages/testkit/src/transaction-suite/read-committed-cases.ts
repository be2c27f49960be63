/**
 * Cases of conflicts between writes under read committed. A transaction conflicts with a commit since it last
 * read the key, and a write of a key that it has not read replaces whatever is there.
 */
import assert from "node:assert/strict";
import type { TransactionContext } from "@khonsu/core";
import { one, rows, rowsIn, valueIn } from "./batches.ts";
import { interleave } from "./interleave.ts";
import { type Case, type Cases, keysOf, look, run, setUp } from "./steps.ts";

type Step = (tx: TransactionContext) => Promise<void> | void;

interface Race {
  readonly before: Step;
  readonly other: Step;
  readonly after: Step;
  /** How often the body of the first transaction runs. */
  readonly attempts: 1 | 2;
  /** The final value of `a`. */
  readonly result: number | undefined;
}

const nothing: Step = () => {};
const readA: Step = async (tx) => void (await tx.read("a"));
const scanAll: Step = async (tx) => void (await keysOf(tx, {}));
const write =
  (key: string, value: number): Step =>
  (tx) =>
    tx.write(key, one(value));

/** Key `a` holds 1, and `gone` was deleted. */
const race =
  ({ before, other, after, attempts, result }: Race): Case =>
  async (stores) => {
    await setUp(stores, { a: 1, gone: 1 });
    await run(stores, (tx) => tx.delete("gone"));
    const options = { isolation: "read-committed" } as const;
    assert.equal(
      await interleave(stores, { before, other, after, options, otherOptions: options }),
      attempts,
    );
    assert.equal(await look(stores, "a"), result);
  };

export const READ_COMMITTED_CASES: Cases = {
  "read committed: a write of a key that was not read replaces a concurrent commit": race({
    before: async (tx) => void (await tx.read("elsewhere")),
    other: write("a", 2),
    after: write("a", 3),
    attempts: 1,
    result: 3,
  }),
  "read committed: so does a write from before the other commit": race({
    before: write("a", 3),
    other: write("a", 2),
    after: scanAll,
    attempts: 1,
    result: 3,
  }),
  "read committed: so does a delete": race({
    before: nothing,
    other: write("a", 2),
    after: (tx) => tx.delete("a"),
    attempts: 1,
    result: undefined,
  }),
  "read committed: a key that was read, and changed since, conflicts with a write": race({
    before: readA,
    other: write("a", 2),
    after: write("a", 3),
    attempts: 2,
    result: 3,
  }),
  "read committed: a key that was read again conflicts with later commits only": race({
    before: readA,
    other: write("a", 2),
    after: async (tx) => {
      await tx.read("a");
      tx.write("a", one(3));
    },
    attempts: 1,
    result: 3,
  }),
  "read committed: a scan after a write does not hide a lost update": race({
    before: async (tx) => tx.write("a", one((valueIn(await tx.read("a")) ?? 0) + 10)),
    other: write("a", 2),
    after: async (tx) => {
      await scanAll(tx);
      await tx.version("a");
    },
    attempts: 2,
    result: 12,
  }),
  "read committed: rows added to a key that was read, and changed since, conflict": async (stores) => {
    await run(stores, (tx) => tx.write("log", rows([1, 0])));
    const addNext: Step = async (tx) => {
      const count = (await tx.read("log"))?.numRows ?? 0;
      tx.append("log", rows([count + 1, 0]));
    };
    const options = { isolation: "read-committed" } as const;
    const attempts = await interleave(stores, {
      before: addNext,
      other: addNext,
      after: nothing,
      options,
      otherOptions: options,
    });
    const log = await run(stores, async (tx) => rowsIn(await tx.read("log")));
    assert.deepEqual([attempts, log?.map(([id]) => id)], [2, [1, 2, 3]]);
  },
  "read committed: rows added to a key that was not read follow those of others": async (stores) => {
    await run(stores, (tx) => tx.write("log", rows([1, 0])));
    const options = { isolation: "read-committed" } as const;
    const attempts = await interleave(stores, {
      before: (tx) => tx.append("log", rows([3, 0])),
      other: (tx) => tx.append("log", rows([2, 0])),
      after: nothing,
      options,
    });
    const log = await run(stores, async (tx) => rowsIn(await tx.read("log")));
    assert.deepEqual([attempts, log?.map(([id]) => id)], [1, [1, 2, 3]]);
  },
  "read committed: a key that a scan did not find conflicts once another writes it": race({
    before: async (tx) => {
      if (!(await keysOf(tx, {})).includes("new")) tx.write("new", one(1));
    },
    other: write("new", 2),
    after: nothing,
    attempts: 2,
    result: 1,
  }),
  "read committed: a deleted key that a scan did not find can be written": race({
    before: scanAll,
    other: write("a", 2),
    after: write("gone", 3),
    attempts: 1,
    result: 2,
  }),
};
