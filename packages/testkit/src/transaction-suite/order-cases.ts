/** Operations take effect in the order of their calls, whether or not the body awaits them (IS-14). */
import assert from "node:assert/strict";
import { account, accountsOf, allAccounts, openAccounts } from "./accounts.ts";
import { one, valueIn } from "./batches.ts";
import { type Cases, keysOf, look, rejectsWith, run, setUp } from "./steps.ts";

export const ORDER_CASES: Cases = {
  "two updates of one row that are awaited together both take effect": async (stores) => {
    await openAccounts(stores);
    await run(stores, (tx) =>
      Promise.all([accountsOf(tx).update(1, { n: 5 }), accountsOf(tx).update(1, { note: "paid" })]),
    );
    assert.deepEqual(await allAccounts(stores), [account(1, 5, "paid"), account(2)]);
  },

  "the commit waits for operations that were not awaited": async (stores) => {
    await openAccounts(stores);
    await setUp(stores, { a: 1 });
    await run(stores, (tx) => {
      void accountsOf(tx).update(1, { n: -10 });
      accountsOf(tx).upsert(account(2, 10));
      void tx.update("a", (batch) => one(valueIn(batch)! + 1));
    });
    assert.deepEqual(await allAccounts(stores), [account(1, -10), account(2, 10)]);
    assert.equal(await look(stores, "a"), 2);

    const tx = stores.first.begin();
    void accountsOf(tx).update(1, { n: 3 });
    await stores.settle(tx.commit());
    assert.deepEqual(await allAccounts(stores), [account(1, 3), account(2, 10)]);
  },

  "reads that are still running when the body throws cause no unhandled rejection": async (stores) => {
    await openAccounts(stores);
    const failing = run(stores, (tx) => {
      // Without a row type, each read has a second step, which finds the transaction rolled back.
      const table = tx.table("accounts");
      void [table.get(1), table.rows(), table.page(), table.count()];
      void [tx.read("a"), tx.readTable("b"), tx.has("c"), tx.version("d"), tx.describeTable("accounts")];
      throw new Error("gave up");
    });
    await assert.rejects(failing, /gave up/);
    assert.deepEqual(await allAccounts(stores), [account(1), account(2)]);
  },

  "reads and writes follow an earlier update that was not awaited": async (stores) => {
    await openAccounts(stores);
    const seen = await run(stores, async (tx) => {
      const accounts = accountsOf(tx);
      void accounts.update(1, { n: 1 });
      const first = accounts.get(1);
      accounts.upsert(account(1, 2));
      void accounts.update(2, { n: 7 });
      void accounts.delete(2);
      const isUpdated = accounts.update(2, { n: 8 });
      void tx.update("k", () => one(1));
      const keys = keysOf(tx, { key: "k" });
      return [(await first)?.n, await isUpdated, await keys];
    });
    assert.deepEqual(seen, [1, false, ["k"]]);
    assert.deepEqual(await allAccounts(stores), [account(1, 2)]);
  },

  "savepoints and nested transactions keep their position among updates that were not awaited": async (
    stores,
  ) => {
    await openAccounts(stores);
    await run(stores, (tx) => {
      void accountsOf(tx).update(1, { n: 1 });
      tx.savepoint("s");
      void accountsOf(tx).update(1, { note: "undone" });
      tx.rollbackTo("s");
      tx.nested((inner) => void accountsOf(inner).update(2, { n: 2 }));
      assert.throws(() =>
        tx.nested((inner) => {
          void accountsOf(inner).update(2, { note: "undone" });
          throw new Error("no");
        }),
      );
    });
    assert.deepEqual(await allAccounts(stores), [account(1, 1), account(2, 2)]);
  },

  "the calls within the function of an update come before later calls of the body": async (stores) => {
    await openAccounts(stores);
    await setUp(stores, { a: 0 });
    await run(stores, (tx) => {
      const add = (id: number) =>
        void tx.update("a", (batch) => {
          void accountsOf(tx).insert(account(id));
          return one(valueIn(batch)! + id);
        });
      add(10);
      add(100);
      tx.savepoint("s");
      add(1000);
      tx.rollbackTo("s");
    });
    assert.equal(await look(stores, "a"), 110);
    assert.deepEqual(
      await allAccounts(stores),
      [1, 2, 10, 100].map((id) => account(id)),
    );
  },

  "a running scan follows updates that were not awaited": async (stores) => {
    await setUp(stores, { "s/1": 1, "s/2": 1, "s/3": 1 });
    await run(stores, async (tx) => {
      for await (const [key, batch] of tx.scan({ prefix: "s/" }))
        if (key !== "s/3")
          void tx.update(`s/${Number(key[2]) + 1}`, (next) => one(valueIn(next)! + valueIn(batch)!));
    });
    assert.equal(await look(stores, "s/3"), 3);
  },

  "a rollback or disposal does not cancel a commit that waits for operations": async (stores) => {
    await openAccounts(stores);
    const tx = stores.first.begin();
    void accountsOf(tx).update(1, { n: 3 });
    const committed = tx.commit();
    tx.rollback();
    tx[Symbol.dispose]();
    await stores.settle(committed);
    assert.deepEqual(await allAccounts(stores), [account(1, 3), account(2)]);
  },

  "a failed operation that was not awaited rolls the transaction back": async (stores) => {
    await openAccounts(stores);
    for (const [key, changes] of [
      [1, { n: 0.5 }],
      [0.5, { n: 1 }],
    ] as const) {
      const failing = run(stores, (tx) => {
        accountsOf(tx).upsert(account(2, 10));
        void accountsOf(tx).update(key, changes);
      });
      await rejectsWith(failing, "KHONSU_INVALID_BATCH");
    }
    assert.deepEqual(await allAccounts(stores), [account(1), account(2)]);
  },

  "a failed operation that the body catches changes nothing, and the rest commits": async (stores) => {
    await openAccounts(stores);
    await run(stores, async (tx) => {
      await rejectsWith((async () => accountsOf(tx).update(1, { n: 0.5 }))(), "KHONSU_INVALID_BATCH");
      await accountsOf(tx).update(2, { n: 1 });
    });
    assert.deepEqual(await allAccounts(stores), [account(1), account(2, 1)]);
  },
};
