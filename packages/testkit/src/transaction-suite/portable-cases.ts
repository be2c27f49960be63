/** Cases for portable code: watches, readers, options and error codes are alike in every store. */
import assert from "node:assert/strict";
import { type CommitTimestamp, rowType, type TransactionContext, type WatchOptions } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { one, rows, valueIn } from "./batches.ts";
import { type Cases, look, rejectsWith, run, setUp } from "./steps.ts";
import type { SuiteStores, SuiteTransactOptions } from "./store.ts";

type Step = (tx: TransactionContext) => unknown;

const COLUMNS = { id: new Int32(), value: new Int32() };
const Item = rowType(COLUMNS, { key: "id" });
const ByValue = rowType(COLUMNS, { key: "value" });
const Spread = rowType(COLUMNS, { key: "id", partitionBy: ["id"], partitions: 4 });
const INVALID = { code: "KHONSU_INVALID_OPTION" };
/** TypeScript would reject it. */
const TYPO = { onconflict: "replace" } as never;

/** Commits twice directly after the call of `watch`, and returns the first value that the watch reports. */
async function firstReported(
  stores: SuiteStores,
  options: WatchOptions,
  write: (value: number) => Step,
): Promise<number | undefined> {
  const watch = stores.first.watch(options);
  for (const value of [1, 2]) await run(stores, write(value));
  const { value: event } = await stores.settle(watch.next());
  await stores.settle(watch.return!());
  const [change] = event.changes;
  return valueIn(change.rows?.put ?? change.batch);
}

/** Each reader gets the value of "a", which is a declared table. */
const READERS: readonly ((tx: TransactionContext) => Promise<number | undefined>)[] = [
  async (tx) => valueIn(await tx.read("a")),
  async (tx) => (await tx.table("a", Item).get(1))?.value,
  async (tx) => (await tx.table("a", Item).page()).rows[0]?.value,
];

function setItem(value: number): Step {
  return (tx) => tx.table("a", Item).upsert({ id: 1, value });
}

export const PORTABLE_CASES: Cases = {
  "a watch reports the next commit of its own client": async (stores) => {
    const write = (key: string) => (value: number) => (tx: TransactionContext) => tx.write(key, one(value));
    assert.equal(await firstReported(stores, {}, write("all")), 1);
    assert.equal(await firstReported(stores, { key: "key" }, write("key")), 1);
    assert.equal(await firstReported(stores, { prefix: "prefix/" }, write("prefix/a")), 1);
    assert.equal(await firstReported(stores, { from: "m", to: "p" }, write("n")), 1);
  },

  "a watch of a partitioned table reports the next commit of its own client": async (stores) => {
    await run(stores, (tx) => tx.defineTable("spread", Spread));
    for (let id = 0; id < 4; id++) {
      const write = (value: number) => (tx: TransactionContext) =>
        tx.table("spread", Spread).upsert({ id, value });
      const watch = stores.first.watch({ key: "spread" });
      await run(stores, write(id));
      await run(stores, write(-1));
      // A cluster orders only the events of one shard, and may begin with an earlier commit of another.
      for (let value: number | undefined; value !== id;) {
        const [change] = (await stores.settle(watch.next())).value.changes;
        value = valueIn(change.rows?.put ?? change.batch);
      }
      await stores.settle(watch.return!());
    }
  },

  "a watch that has started reports the commits of other clients, and one can begin in the past": async (
    stores,
  ) => {
    const watch = stores.first.watch({ key: "a", bufferCommits: 8 });
    await stores.settle(watch.started);
    for (const value of [1, 2])
      await stores.settle(stores.second.transact((tx) => tx.write("a", one(value))));
    const { changes, timestamp } = (await stores.settle(watch.next())).value;
    const later = stores.first.watch({ key: "a", fromTimestamp: timestamp });
    const next = (await stores.settle(later.next())).value;
    assert.deepEqual([valueIn(changes[0].batch), valueIn(next.changes[0].batch)], [1, 2]);
    await stores.settle(Promise.all([watch.return!(), later.return!()]));
  },

  "a manual transaction that only read one key commits although that has changed": async (stores) => {
    await run(stores, (tx) => tx.defineTable("a", Item));
    for (const read of READERS) {
      await run(stores, setItem(1));
      using tx = stores.second.begin();
      assert.equal(await stores.settle(read(tx)), 1);
      await run(stores, setItem(2));
      for (const again of READERS) assert.equal(await stores.settle(again(tx)), 1);
      await stores.settle(tx.commit());
    }
  },

  "a body that only read one key runs once although that has changed": async (stores) => {
    await run(stores, (tx) => tx.defineTable("a", Item));
    for (const [reader, writer] of [
      [stores.first, stores.second],
      [stores.second, stores.first],
    ] as const) {
      for (const read of READERS) {
        await stores.settle(writer.transact(setItem(1)));
        const body = async (tx: TransactionContext) => {
          const before = await read(tx);
          await writer.transact(setItem(2));
          return [before, await READERS[1]!(tx)];
        };
        assert.deepEqual(await stores.settle(reader.transact(body, { maxRetries: 0 })), [1, 1]);
      }
    }
  },

  "the options for long and stale reads give a transaction that only reads": async (stores) => {
    await setUp(stores, { a: 1 });
    const all: SuiteTransactOptions[] = [
      { consistency: "snapshot" },
      { consistency: "snapshot", deferrable: true },
      { consistency: "available", maxAge: 60_000 },
      { deferrable: true },
    ];
    for (const options of all) {
      await rejectsWith(
        run(stores, (tx) => tx.write("a", one(2)), options),
        "KHONSU_READ_ONLY",
      );
      await assert.rejects(
        run(stores, () => {}, { ...options, readOnly: false }),
        INVALID,
      );
    }
    assert.equal(await run(stores, async (tx) => valueIn(await tx.read("a")), all[0]), 1);
    await assert.rejects(
      run(stores, () => {}, { consistency: "eventual" as never }),
      INVALID,
    );
    assert.throws(() => stores.first.begin({ maxAge: 5 }), INVALID);
  },

  "a deferrable transaction sees all earlier commits, and runs once": async (stores) => {
    await setUp(stores, { a: 1, b: 1, c: 1 });
    const body = async (tx: TransactionContext) => {
      const a = valueIn(await tx.read("a"));
      await stores.first.transact((other) => ["a", "b", "c"].forEach((key) => void other.write(key, one(2))));
      return [a, valueIn(await tx.read("b")), valueIn(await tx.read("c"))];
    };
    const reading = stores.second.transact(body, { deferrable: true, maxRetries: 0 });
    assert.deepEqual(await stores.settle(reading), [1, 1, 1]);
  },

  "an unknown option is refused": async (stores) => {
    const { first } = stores;
    await assert.rejects(
      run(stores, () => {}, TYPO),
      INVALID,
    );
    assert.throws(() => first.begin(TYPO), INVALID);
    assert.throws(() => first.begin({ timeout: 5 } as never), INVALID);
    assert.throws(() => first.live(() => {}, TYPO), INVALID);
    for (const option of [{ since: 1 }, { fromTimestamp: -1 }, { bufferCommits: 0 }])
      assert.throws(() => first.watch({ key: "a", ...option } as never), INVALID);
    const ifVersion = 1 as CommitTimestamp;
    const steps: Step[] = [
      (tx) => tx.write("a", one(1), TYPO),
      (tx) => tx.write("a", one(1), { ifVersion: 1.5 as CommitTimestamp }),
      (tx) => tx.delete("a", TYPO),
      (tx) => tx.update("a", () => one(1), TYPO),
      (tx) => tx.append("a", one(1), { ifVersion } as never),
      (tx) => tx.upsert("a", one(1), { ifVersion } as never),
      (tx) => tx.table("a", Item, TYPO),
      (tx) => tx.scan({ prefix: "a", limt: 1 } as never),
    ];
    for (const step of steps) await assert.rejects(run(stores, step), INVALID, `${step}`);
    assert.equal(await look(stores, "a"), undefined);
  },

  "an option that is undefined counts as absent": async (stores) => {
    const options = { resume: undefined } as never;
    await run(stores, (tx) => tx.write("a", one(1), options), options);
  },

  "the version 0 stands for an absent key": async (stores) => {
    const create: Step = (tx) => tx.write("a", one(1), { ifVersion: 0 as CommitTimestamp });
    await run(stores, create);
    await rejectsWith(run(stores, create), "KHONSU_VERSION_MISMATCH");
  },

  "a batch that an upsert cannot merge fails with one code, whether or not the table was read": async (
    stores,
  ) => {
    const twice = rows([5, 7], [5, 7]);
    const cases: [
      type: typeof Item | typeof ByValue | undefined,
      keyColumn: string | undefined,
      code: string,
    ][] = [
      [undefined, undefined, "KHONSU_KEY_COLUMN_DUPLICATE"],
      [undefined, "missing", "KHONSU_KEY_COLUMN_MISSING"],
      [Item, undefined, "KHONSU_CONSTRAINT_VIOLATED"],
      [Item, "id", "KHONSU_CONSTRAINT_VIOLATED"],
      [ByValue, undefined, "KHONSU_CONSTRAINT_VIOLATED"],
      [Spread, undefined, "KHONSU_CONSTRAINT_VIOLATED"],
      [Item, "value", "KHONSU_SCHEMA_MISMATCH"],
      [Item, "missing", "KHONSU_SCHEMA_MISMATCH"],
    ];
    for (const [i, [type, keyColumn, code]] of cases.entries()) {
      const key = `t${i}`;
      await run(stores, (tx) =>
        type === undefined ? tx.write(key, one(1)) : tx.defineTable(key, type as never),
      );
      for (const isRead of [false, true]) {
        const upserting = stores.second.transact(async (tx) => {
          if (isRead) await tx.describeTable(key);
          await tx.upsert(key, twice, { keyColumn });
        });
        await assert.rejects(stores.settle(upserting), { code }, `case ${i}`);
      }
    }
  },
};
