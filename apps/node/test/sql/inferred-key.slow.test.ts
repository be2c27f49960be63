/** The key that SQL infers for an undeclared table restricts nothing. The key of a program does. */
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { onDisk, oneNode, sharedStore } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [
  withSql("on disk", await onDisk()),
  withSql("threads", await sharedStore()),
  withSql("a node", await oneNode(false)),
];
const Row = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const rows = (...ids: readonly number[]) => Row.toBatch(ids.map((id) => ({ id, n: 0 })));
const DUPLICATE = { code: expect.stringMatching(/KEY_COLUMN_DUPLICATE|CONSTRAINT_VIOLATED/) };

describe.for(STORES)("$name", ({ store, session, run, restart }) => {
  const write = async () => {
    await store.transact((tx) => tx.delete("t"), {});
    await store.transact((tx) => tx.write("t", rows(1, 2, 3)), {});
  };
  const append = () => store.transact((tx) => tx.append("t", rows(1)), {});
  const insert = () => run("insert into t values (1, 0)");
  const changes = [
    "update t set n = 1 where id = 2",
    "delete from t where id = 3",
    "insert or replace into t values (2, 1)",
  ];

  test.for(changes)("a duplicate is accepted after %s", async (change) => {
    for (const add of [append, insert]) {
      await write();
      await run(change);
      await run(change);
      if (change === changes[0] && add === append) await restart();
      expect(await store.transact((tx) => tx.describeTable("t"), {})).toMatchObject({ key: [] });
      await add();
      expect(await run("update t set n = 5 where id = 1")).toBe(2);
      expect(await run("select n from t where id = 1")).toEqual([{ n: 5 }, { n: 5 }]);
    }
  });

  test.for(["before", "after"])(
    "a duplicate is refused if a program changes a row %s SQL does",
    async (order) => {
      const steps = [
        () => store.transact((tx) => tx.table("t").update(3 as never, { n: 7 }), {}),
        () => run(changes[0]!),
      ];
      await write();
      for (const step of order === "before" ? steps : steps.reverse()) await step();
      if (order === "after") await restart();
      await expect(append()).rejects.toMatchObject(DUPLICATE);
      await expect(insert()).rejects.toMatchObject(DUPLICATE);
    },
  );

  test("SQL and a program that change the same row conflict", async () => {
    await write();
    await run(changes[0]!);
    const program = store.begin({ isolation: "repeatable-read" });
    await program.table("t", Row).update(1, { n: 7 });
    await run("update t set n = 8 where id = 1");
    await expect(async () => program.commit()).rejects.toMatchObject({ retryable: true });
  });

  test("changes of different rows by an inferred key do not conflict, and it can become the primary key", async () => {
    await write();
    await run(changes[0]!);
    const calls = [{ transaction: await session.begin() }, { transaction: await session.begin() }];
    for (const [i, call] of calls.entries()) await run(`update t set n = 9 where id = ${i + 1}`, call);
    for (const { transaction } of calls) await transaction.commit();
    await run("alter table t add primary key (id)");
    await expect(insert()).rejects.toMatchObject(DUPLICATE);
    expect(await run("delete from t where id in (1, 2) and n = 9")).toBe(2);
    await run("drop table t");
  });
});

test.for([
  "insert into k values (1) on conflict (id) do nothing",
  "insert into k values (1) on conflict do nothing",
  "insert or ignore into k values (1)",
  "insert or replace into k values (1)",
])("without a primary key, %s is refused with the alternative", async (text) => {
  const { run } = STORES[0]!;
  await run("create or replace table k (id int)");
  await expect(run(text)).rejects.toMatchObject({
    code: /conflict|ignore/.test(text) ? "KHONSU_SQL_INVALID" : "KHONSU_SQL_UNSUPPORTED",
    message: expect.stringMatching(/without a key is not supported.*PRIMARY KEY/),
  });
});
