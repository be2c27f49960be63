/** A statement that writes in several steps is one operation among the calls of its transaction (IS-14). */
import { type OpenTransaction, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { oneNode, sharedStore } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [withSql("threads", await sharedStore()), withSql("a node", await oneNode(false))];
const Row = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });

describe.for(STORES)("$name", ({ store, run }) => {
  beforeEach(async () => {
    await run("create or replace table t (id int primary key, n int)");
    await run("insert into t values (1, 0), (2, 0)");
    await store.transact((tx) => {
      const row = { id: 1, n: 0 };
      tx.write("plain", Row.toBatch([row, row]));
    }, {});
  });

  /** A transaction in which `overlap` runs as soon as possible after a call of the method. */
  function beginWith(method: "defineTable" | "upsert", overlap: () => void): OpenTransaction {
    const tx = store.begin({});
    const original = tx[method].bind(tx) as (...args: unknown[]) => void;
    vi.spyOn(tx, method).mockImplementationOnce((...args: unknown[]) => {
      queueMicrotask(overlap);
      return original(...args);
    });
    return tx;
  }

  test.for([
    ["create unique index x on t (n)", "defineTable"],
    ["alter table plain add primary key (id)", "defineTable"],
    ["insert or replace into plain values (2, 2)", "upsert"],
  ] as const)("the failure of %s undoes only its own write", async ([text, method]) => {
    using tx = beginWith(method, () => tx.table("t", Row).upsert({ id: 3, n: 0 }));
    await expect(run(text, { tx })).rejects.toMatchObject({
      code: expect.stringMatching(/VIOLATED|DUPLICATE/),
    });
    await tx.commit();
    expect(await run("from t")).toHaveLength(3);
    expect(await run("from plain")).toHaveLength(2);
  });

  test("an earlier savepoint can be released during a definition", async () => {
    using tx = beginWith("defineTable", () => tx.release("s"));
    tx.savepoint("s");
    await run("create unique index x on t (id, n)", { tx });
    expect((await tx.describeTable("t"))!.indexes).toHaveProperty("x");
  });

  test("a savepoint that is made during a definition outlasts it", async () => {
    using tx = beginWith("defineTable", () => tx.savepoint("s"));
    await run("create unique index x on t (id, n)", { tx });
    tx.delete("t");
    tx.rollbackTo("s");
    expect((await tx.describeTable("t"))!.indexes).toHaveProperty("x");
  });

  test("a statement that has ended leaves no hook, and those of the program keep their savepoints", async () => {
    const [before, after] = [vi.fn(), vi.fn()];
    using tx = beginWith("defineTable", () => {
      tx.onRollback(before);
      tx.savepoint("s");
      tx.onRollback(after);
    });
    await run("create index x on t (n)", { tx });
    expect(tx).toHaveProperty("state.rollbackHooks", [before, after]);
    tx.rollbackTo("s");
    expect([before.mock.calls.length, after.mock.calls.length]).toEqual([0, 1]);
  });
});
