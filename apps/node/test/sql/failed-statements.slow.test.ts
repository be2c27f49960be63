/** A statement that fails or runs again changes nothing, and its transaction stays usable. */
import { rowType, type TransactionContext } from "@khonsu/core";
import { BatchTable, CellTable } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { Engine } from "../../../../packages/sql/src/engine/engine.ts";
import { oneNode, sharedStore } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [withSql("threads", await sharedStore()), withSql("a node", await oneNode(false))];
const Row = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const VIOLATED = { code: "KHONSU_CONSTRAINT_VIOLATED" };

describe.for(STORES)("$name", ({ store, session, run }) => {
  beforeEach(async () => {
    await run("create or replace table t (id int primary key, n int unique)");
    await run("insert into t values (1, 1)");
  });

  test.for([
    { id: 1, n: 9 },
    { id: 9, n: 5 },
  ])("an ingest fails for the duplicate in %o", async (duplicate) => {
    const transaction = await session.begin();
    await run("update t set n = 5", { transaction });
    const ingest = (...rows: { id: number; n: number }[]) => {
      const batches = (async function* () {
        yield Row.toBatch(rows);
      })();
      const target = { table: "t", ifAbsent: "fail", ifPresent: "append" } as const;
      return session.ingest(target, Row.schema, batches, { transaction });
    };
    await expect(ingest({ id: 2, n: 2 }, duplicate)).rejects.toMatchObject(VIOLATED);
    expect(await ingest({ id: 3, n: 3 })).toBe(1);
    await transaction.commit();
    expect(await run("select id, n from t order by id")).toEqual([
      { id: 1, n: 5 },
      { id: 3, n: 3 },
    ]);
  });

  test.for([
    ["(id int primary key, n int)", "create unique index by_n on twice (n)"],
    ["(id int, n int)", "alter table twice add primary key (n)"],
  ])("committed duplicates in %s fail %s", async ([columns, text]) => {
    await run(`create or replace table twice ${columns}`);
    await run("insert into twice values (1, 0), (2, 0)");
    await expect(run(text!)).rejects.toMatchObject(VIOLATED);
    const transaction = await session.begin();
    await expect(run(text!, { transaction })).rejects.toMatchObject(VIOLATED);
    await run("insert into twice values (3, 0)", { transaction });
    await transaction.commit();
    expect(await run("from twice")).toHaveLength(3);
  });

  test.for(["(1, 9)", "(9, 2)"])("the failed insert of %s hides no lost update", async (values) => {
    using tx = store.begin({ isolation: "read-committed" });
    const row = await tx.table("t").get(1);
    await run("update t set n = 2");
    await expect(run(`insert into t values ${values}`, { tx })).rejects.toMatchObject(VIOLATED);
    tx.table("t").upsert({ ...row, n: 7 });
    await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  });

  test.for(["read-committed", "repeatable-read", "serializable"] as const)(
    "ON CONFLICT is retried if another transaction takes its unique value, under %s",
    async (isolation) => {
      const upsert = (id: number) => `insert into t values (${id}, 5) on conflict (n) do nothing`;
      using tx = store.begin({ isolation });
      await run(upsert(2), { tx });
      await run(upsert(3));
      await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
    },
  );

  test("concurrent ON CONFLICT on a unique index never fails under read committed", async () => {
    const upsert = (id: number) =>
      store.transact(
        (tx) => run(`insert into t values (${id}, ${id >> 2}) on conflict (n) do nothing`, { tx }),
        {
          isolation: "read-committed",
        },
      );
    for (let id = 8; id < 48; id += 4) await Promise.all([id, id + 1, id + 2, id + 3].map(upsert));
    expect(await run("from t")).toHaveLength(11);
  });

  test("INSERT OR REPLACE fails if the inferred key repeats", async () => {
    await run("drop table t");
    await store.transact((tx) => tx.write("t", Row.toBatch([1, 2].map((n) => ({ id: 1, n })))), {});
    const transaction = await session.begin();
    await expect(run("insert or replace into t values (2, 2)", { transaction })).rejects.toMatchObject({
      code: "KHONSU_KEY_COLUMN_DUPLICATE",
    });
    await run("insert into t values (3, 3)", { transaction });
    await transaction.commit();
    expect(await run("from t")).toHaveLength(3);
  });

  describe.for(["tx", "transaction"])(
    "RW-21: a statement that fails in a %s has read the columns",
    (kind) => {
      test.for(["select added from plain", "insert into plain (id, added) values (2, 2)"])(
        "%s",
        async (text) => {
          await store.transact((tx) => {
            tx.delete("plain");
            tx.write("plain", Row.toBatch([{ id: 1, n: 1 }]));
          }, {});
          const open = kind === "tx" ? store.begin({}) : await session.begin();
          await expect(run(text, { [kind]: open })).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
          await run("create or replace table plain as select id, n as added from t");
          await run("update t set n = 2", { [kind]: open });
          await expect(open.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
        },
      );
    },
  );

  test("a commit without statements ends the transaction", async () => {
    const transaction = await session.begin();
    await transaction.commit();
    await expect(run("delete from t", { transaction })).rejects.toMatchObject({
      code: "KHONSU_TRANSACTION_CLOSED",
    });
  });

  test("a rollback also ends a transaction whose first statement has no snapshot yet", async () => {
    const transaction = await session.begin();
    const inserting = run("insert into t values (2, 2)", { transaction });
    await transaction.rollback();
    await expect(inserting).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_CLOSED" });
    await expect(transaction.commit()).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_CLOSED" });
    expect(await run("from t")).toHaveLength(1);
  });
});

test.for(["read-committed", "repeatable-read"] as const)(
  "under %s, a change of another row that was read does not hide a node's violation",
  async (isolation) => {
    const { store, run } = STORES[1]!;
    await run("create or replace table t (id int primary key, n int unique)");
    await run("insert into t values (1, 1), (2, 2)");
    using tx = store.begin({ isolation });
    await tx.table("t").get(2);
    await run("update t set n = 3 where id = 2");
    tx.upsert("t", Row.toBatch([{ id: 9, n: 1 }]));
    await expect(tx.commit()).rejects.toMatchObject(VIOLATED);
  },
);

const LEVELS = ["read-committed", "serializable"] as const;
const CASES = STORES.flatMap((subject) =>
  LEVELS.flatMap((isolation) => ["direct", "engine"].map((route) => ({ subject, isolation, route }))),
);

describe.for(CASES)(
  "a change in $subject.name under $isolation, $route (SQ-11)",
  ({ subject, isolation, route }) => {
    const { store, run } = subject;
    const writes: Record<string, (tx: TransactionContext, id: number, n: number) => unknown> = {
      row: (tx, id, n) => tx.table("t", Row).upsert({ id, n }),
      upsert: (tx, id, n) => tx.upsert("t", Row.toBatch([{ id, n }])),
      append: (tx, id, n) => tx.append("t", Row.toBatch([{ id, n }])),
    };
    const INCREMENT = "update t set n = n + 1 where id = 1";

    beforeEach(async () => {
      await run("create or replace table t (id int primary key, n int unique)");
      await run("insert into t values (1, 1)");
    });

    /** Calls `overlap` each time that the change has read its rows. Resolves with that count. */
    async function overlapped(tx: TransactionContext, text: string, overlap: (runs: number) => unknown) {
      const { replace } = BatchTable.prototype;
      let runs = 0;
      using _ = vi.spyOn(BatchTable.prototype, "replace").mockImplementation(function (
        this: BatchTable,
        ...args
      ) {
        overlap(++runs);
        return replace.apply(this, args);
      });
      const { overwrittenBy } = CellTable.prototype;
      using __ = vi.spyOn(CellTable.prototype, "overwrittenBy").mockImplementation(function (
        this: CellTable,
        edits,
      ) {
        overlap(++runs);
        return overwrittenBy.call(this, edits);
      });
      await run(route === "engine" ? text.replace(/\b\d\b/, "abs($&)") : text, { tx });
      return runs;
    }

    test.for(Object.keys(writes))(
      "ends although each run overlaps a write of another row: %s",
      async (kind) => {
        using tx = store.begin({ isolation });
        const runs = await overlapped(tx, INCREMENT, (i) => writes[kind]!(tx, 10 + i, 10 + i));
        await tx.commit();
        expect(await run("select n from t where id = 1")).toEqual([{ n: 2 }]);
        expect(await run("from t")).toHaveLength(1 + runs);
      },
    );

    test.for(["row", "upsert"])("follows the %s that overlaps it", async (kind) => {
      using tx = store.begin({ isolation });
      // The second write joins the entry of this one.
      writes[kind]!(tx, 2, 20);
      await overlapped(tx, INCREMENT, (i) => i === 1 && writes[kind]!(tx, 1, 5));
      expect(await tx.table("t").get(1)).toEqual({ id: 1, n: 6 });
    });

    test.for(Object.keys(writes))("does not insert over the %s that overlaps it", async (kind) => {
      using tx = store.begin({ isolation });
      const inserting = overlapped(
        tx,
        "insert into t values (3, 3)",
        (i) => i === 1 && writes[kind]!(tx, 3, 5),
      );
      await expect(inserting).rejects.toMatchObject(VIOLATED);
      expect(await tx.table("t").get(3)).toEqual({ id: 3, n: 5 });
    });

    test("follows a write that comes after one of another table with the same row type", async () => {
      await store.transact(async (tx) => {
        for (const key of ["t", "u"]) {
          tx.delete(key);
          await tx.table(key, Row).upsert({ id: 1, n: 1 });
        }
      }, {});
      using tx = store.begin({ isolation });
      const [t, u] = [tx.table("t", Row), tx.table("u", Row)];
      await t.upsert({ id: 2, n: 2 });
      await overlapped(
        tx,
        INCREMENT,
        (i) => i === 1 && [u.upsert({ id: 7, n: 7 }), t.upsert({ id: 1, n: 5 })],
      );
      expect(await t.get(1)).toEqual({ id: 1, n: 6 });
    });

    test.for(Object.keys(writes))("tells the rows of a table of its transaction apart: %s", async (kind) => {
      using tx = store.begin({ isolation });
      await run("create or replace table t (id int primary key, n int)", { tx });
      await run("insert into t values (1, 1)", { tx });
      expect(await overlapped(tx, INCREMENT, (i) => writes[kind]!(tx, 10 + i, 0))).toBe(1);
      const write = (i: number) => i === 1 && writes[kind]!(tx, 3, 5);
      await expect(overlapped(tx, "insert into t values (3, 3)", write)).rejects.toMatchObject(VIOLATED);
      await tx.commit();
      expect(await run("select n from t order by id")).toEqual([{ n: 2 }, { n: 5 }, { n: 0 }]);
    });

    test("runs once beside a rollback of another table", async () => {
      using tx = store.begin({ isolation });
      const undo = () => {
        tx.savepoint("s");
        tx.delete("u");
        tx.table("u", Row).upsert({ id: 1, n: 9 });
        tx.rollbackTo("s");
      };
      expect(await overlapped(tx, INCREMENT, undo)).toBe(1);
    });

    test.for([
      ["row", false],
      ["row", true],
      ["upsert", false],
      ["upsert", true],
    ] as const)("follows the rollback of a %s from before its run (joined: %s)", async ([kind, isJoined]) => {
      using tx = store.begin({ isolation });
      if (isJoined) writes[kind]!(tx, 2, 20);
      await overlapped(tx, INCREMENT, (i) => {
        if (i === 2) tx.rollbackTo("s");
        if (i > 1) return;
        tx.savepoint("s");
        writes[kind]!(tx, 1, 5);
      });
      expect(await tx.table("t").get(1)).toEqual({ id: 1, n: 2 });
    });

    describe.for(["row", "batch"])("forgets a %s that it has read before its rollback", (kind) => {
      test.for([
        ["t", "update t set n = (select max(n) + 1 from t) where id = 1"],
        ["from/a", `update t set n = (select max(n) + 1 from "from/a")`],
        ["from/b", `update t set n = (select max(n) + 1 from "from/*")`],
        [
          "from/b",
          "update t set n = (select count(*) + 1 from information_schema.tables where table_schema = 'from')",
        ],
        ["from/a", `create or replace table t as select max(n) + 1 as n from "from/a"`],
        // The first run of these writes nothing: it finds no row, or it fails.
        ["from/a", `update t set n = 2 where n = (select max(n) from "from/a")`],
        ["from/a", `update t set n = (select n + 1 from "from/a")`],
      ] as const)("of %s: %s", async ([key, text]) => {
        await run(`create or replace table "from/a" (id int primary key, n int)`);
        await run(`insert into "from/a" values (1, 1)`);
        using tx = store.begin({ isolation });
        const statement = await subject.session.prepare(text, { tx });
        const { call } = Engine.prototype;
        using spy = vi.spyOn(Engine.prototype, "call").mockImplementation(function (this: Engine, ...args) {
          if (args[0] === "run") tx.rollbackTo("s");
          return call.apply(this, args);
        });
        const changing = statement.change(undefined, { tx });
        tx.savepoint("s");
        const row = { id: 9, n: 9 };
        await (kind === "row" ? tx.table(key, Row).upsert(row) : tx.upsert(key, Row.toBatch([row])));
        await changing;
        spy.mockRestore();
        await tx.commit();
        expect(await run("select n from t")).toEqual([{ n: 2 }]);
      });
    });

    test("is ended by a rollback to an earlier savepoint", async () => {
      using tx = store.begin({ isolation });
      tx.savepoint("s");
      const changing = overlapped(tx, INCREMENT, () => tx.rollbackTo("s"));
      await expect(changing).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
      expect(await tx.table("t").get(1)).toEqual({ id: 1, n: 1 });
    });
  },
);
