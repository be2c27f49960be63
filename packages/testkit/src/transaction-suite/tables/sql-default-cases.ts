/** The constant defaults that SQL defines, for other writers (TB-30 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Field, Int32, Schema, Utf8 } from "@khonsu/core/apache-arrow";
import { batchOfColumns, SQL_DEFAULT } from "@khonsu/core/tables";
import { interleave } from "../interleave.ts";
import { type Cases, deleteAll, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { VIOLATED } from "./orders.ts";
import { valuesIn } from "./shows.ts";

const Narrow = rowType({ id: new Int32() }, { key: "id" });
const Task = rowType({ id: new Int32(), state: optional(new Utf8()) }, { key: "id" });

const narrow = (...ids: number[]) => Narrow.toBatch(ids.map((id) => ({ id })));

type Kind = "declared" | "indexed" | "partitioned" | "undeclared";
const KINDS: readonly Kind[] = ["declared", "indexed", "partitioned", "undeclared"];

/** The task 1, which is done, in a table whose default state is "open". */
function firstTask(nullable: boolean) {
  const { data, schema } = Task.toBatch([{ id: 1, state: "done" }]);
  const state = new Field("state", new Utf8(), nullable, new Map([[SQL_DEFAULT, "open"]]));
  return batchOfColumns(new Schema([schema.fields[0]!, state]), data.children);
}

async function openTasks(stores: SuiteStores, kind: Kind, nullable = true): Promise<void> {
  await stores.settle(deleteAll(stores.first));
  await run(stores, async (tx) => {
    tx.write("tasks", firstTask(nullable));
    if (kind === "undeclared") return;
    await tx.defineTable("tasks", {
      key: "id",
      indexes: kind === "indexed" ? { byState: { on: ["state"] } } : {},
    });
    if (kind === "partitioned") await tx.alterTable("tasks", { partitionBy: ["id"], partitions: 2 });
  });
}

/** Each adds the task 2. Those that upsert also name the task 1. */
const WRITERS: Record<string, (tx: TransactionContext) => unknown> = {
  "an insert of a narrow row": (tx) => tx.table("tasks", Narrow).insert({ id: 2 }),
  "an insert that omits the column": (tx) => tx.table("tasks", Task).insert({ id: 2 } as never),
  "an insert without a row type": (tx) => tx.table("tasks").insert({ id: 2 }),
  "upserts of narrow rows": (tx) => [1, 2].map((id) => tx.table("tasks", Narrow).upsert({ id })),
  "upserts that omit the column": (tx) => [1, 2].map((id) => tx.table("tasks", Task).upsert({ id } as never)),
  "an upsert after a read": async (tx) => {
    await tx.table("tasks", Narrow).get(1);
    for (const id of [1, 2]) tx.table("tasks", Narrow).upsert({ id });
  },
  "an upsert after a deletion": (tx) => {
    tx.table("tasks", Narrow).upsert({ id: 2 });
    void tx.table("tasks", Narrow).delete(2);
    tx.table("tasks", Narrow).upsert({ id: 2 });
  },
  "an append": (tx) => tx.append("tasks", narrow(2)),
  "an upsert of a batch": (tx) => tx.upsert("tasks", narrow(1, 2)),
};

const READERS: Record<string, (tx: TransactionContext) => Promise<unknown>> = {
  get: async (tx) => (await tx.table("tasks", Task).get(2))?.state,
  page: async (tx) => (await tx.table("tasks", Task).page()).rows[1]?.state,
  read: async (tx) => Array.from(Task.each([(await tx.read("tasks"))!])).find(({ id }) => id === 2)?.state,
};

const inSecond = <T>(stores: SuiteStores, body: (tx: TransactionContext) => T | Promise<T>) =>
  stores.settle(stores.second.transact(body));

export const SQL_DEFAULT_CASES: Cases = {
  "TB-30: every writer gives a new row the default of SQL, and keeps the value of a stored one": async (
    stores,
  ) => {
    for (const kind of KINDS)
      for (const nullable of [true, false])
        for (const [name, write] of Object.entries(WRITERS)) {
          await openTasks(stores, kind, nullable);
          const label = `${name}, ${kind}, nullable: ${nullable}`;
          await inSecond(stores, write).catch((error) => assert.fail(`${label}: ${error}`));
          assert.deepEqual(await valuesIn(stores, "tasks", "state"), ["done", "open"], label);
        }
  },

  "TB-30: the transaction reads the default of a row that it has written": async (stores) => {
    for (const kind of ["indexed", "undeclared"] as const)
      for (const [name, write] of Object.entries(WRITERS))
        for (const [reader, read] of Object.entries(READERS)) {
          await openTasks(stores, kind);
          await inSecond(stores, async (tx) => {
            await write(tx);
            assert.equal(await read(tx), "open", `${reader} after ${name}, ${kind}`);
            if (kind === "indexed")
              assert.equal(
                await tx
                  .table("tasks", Task)
                  .by("byState" as never)
                  .count({ prefix: ["open"] }),
                1,
              );
          });
        }
  },

  "TB-30: an explicit null stays, and a load and a whole write get the default": async (stores) => {
    await openTasks(stores, "declared");
    await inSecond(stores, (tx) => tx.table("tasks", Task).upsert({ id: 2, state: null }));
    assert.deepEqual(await valuesIn(stores, "tasks", "state"), ["done", null]);
    const many = narrow(...Array.from({ length: 5000 }, (_, at) => at + 3));
    for (const [mode, first] of [
      ["append", "done"],
      ["write", "open"],
    ] as const) {
      await inSecond(stores, (tx) => tx[mode]("tasks", many));
      const states = await valuesIn(stores, "tasks", "state");
      assert.deepEqual([states[0], states.at(-1)], [first, "open"], mode);
    }
  },

  "TB-30: a default counts in a unique index": async (stores) => {
    for (const write of Object.values(WRITERS)) {
      await openTasks(stores, "declared");
      await run(stores, async (tx) => {
        await tx.defineTable("tasks", { key: "id", indexes: { one: { on: ["state"], unique: true } } });
        await tx.table("tasks", Task).update(1, { state: "open" });
      });
      await assert.rejects(inSecond(stores, write), { code: VIOLATED });
    }
  },

  "TB-30: rows get the default of a column that is added before their commit": async (stores) => {
    await run(stores, async (tx) => {
      tx.write("tasks", narrow(1));
      await tx.defineTable("tasks", Narrow);
    });
    await interleave(stores, {
      before: (tx) => tx.append("tasks", narrow(2)),
      other: async (tx) => {
        tx.delete("tasks");
        tx.write("tasks", firstTask(true));
        await tx.defineTable("tasks", Narrow);
      },
      after: () => {},
    });
    assert.deepEqual(await valuesIn(stores, "tasks", "state"), ["done", "open"]);
  },
};
