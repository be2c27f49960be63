/** No combination of a read and a write loses an update under read committed (RW-11). */
import assert from "node:assert/strict";
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { Account, account, accountsOf, allAccounts, openAccounts } from "./accounts.ts";
import { one } from "./batches.ts";
import { interleave } from "./interleave.ts";
import { type Cases, keysOf, rejectsWith, run, setUp } from "./steps.ts";

type Step<T> = (tx: TransactionContext, n: number) => T | Promise<T>;

const ByNote = rowType({ note: new Utf8(), n: new Int32() }, { key: "note" });
const getByNote = (tx: TransactionContext) => tx.table("accounts", ByNote).get("first");

const upsertBatch = (tx: TransactionContext, n: number) =>
  tx.upsert("accounts", Account.toBatch([account(1, n)]));
const upsertRow = (tx: TransactionContext, n: number) => accountsOf(tx).upsert(account(1, n));
const update = (tx: TransactionContext, n: number) => accountsOf(tx).update(1, { n, note: "first" });
const append = (tx: TransactionContext) => tx.append("accounts", Account.toBatch([account(9)]));

/** A read that does not return the row, and then a write of it. */
const writeAfter =
  (read: (tx: TransactionContext) => unknown): Step<void> =>
  async (tx, n) => {
    await read(tx);
    await upsertRow(tx, n);
  };

/** A read that returns the transaction's own row, which is then rolled back. */
const undoing = (read: (tx: TransactionContext) => unknown) => async (tx: TransactionContext) => {
  tx.savepoint("s");
  await upsertRow(tx, 7);
  await read(tx);
  tx.rollbackTo("s");
};

const READS: Readonly<Record<string, Step<number>>> = {
  get: async (tx) => (await accountsOf(tx).get(1))!.n,
  read: async (tx) => Account.row((await tx.read("accounts"))!).n,
  page: async (tx) => (await accountsOf(tx).page()).rows[0]!.n,
};

const WRITES: Readonly<Record<string, Step<unknown>>> = {
  "table.upsert": upsertRow,
  "table.update": update,
  "tx.upsert": upsertBatch,
  "append, table.update": (tx, n) => Promise.all([append(tx), update(tx, n)]),
  "has, table.upsert": writeAfter((tx) => tx.has("accounts")),
  "ensure, table.upsert": writeAfter((tx) => tx.ensure("accounts")),
  "describeTable, table.upsert": writeAfter((tx) => tx.describeTable("accounts")),
  "refused insert, table.upsert": writeAfter((tx) =>
    assert.rejects(async () => accountsOf(tx).insert(account(1))),
  ),
  "deleteRange, table.upsert": writeAfter((tx) => accountsOf(tx).deleteRange({ to: [2] })),
  "count, table.upsert": writeAfter((tx) => accountsOf(tx).count()),
  "get of another row, table.upsert": writeAfter((tx) => accountsOf(tx).get(2)),
  "undone write and read, table.upsert": writeAfter(undoing((tx) => tx.read("accounts"))),
  "undone write and scan, table.upsert": writeAfter(undoing((tx) => keysOf(tx, {}))),
  "undone write and has, table.upsert": writeAfter(
    undoing(async (tx) => [await accountsOf(tx).get(2), await tx.has("accounts")]),
  ),
  "undone write and get, table.upsert": writeAfter(undoing((tx) => accountsOf(tx).get(1))),
  "undone write and page, table.upsert": writeAfter(undoing((tx) => accountsOf(tx).page())),
  write: (tx, n) => tx.write("accounts", Account.toBatch([account(1, n), account(2)])),
  "append, table.upsert": (tx, n) => [append(tx), upsertRow(tx, n)],
  "append, tx.upsert": (tx, n) => [append(tx), upsertBatch(tx, n)],
  "table.upsert, append": (tx, n) => [upsertRow(tx, n), append(tx)],
  "tx.upsert, append, get": (tx, n) => Promise.all([upsertBatch(tx, n), append(tx), accountsOf(tx).get(2)]),
  "tx.upsert, read": (tx, n) => Promise.all([upsertBatch(tx, n), tx.read("accounts")]),
  "table.upsert, delete, append": (tx, n) =>
    Promise.all([upsertRow(tx, n), accountsOf(tx).delete(2), append(tx)]),
};

/** What becomes of the table before the test, and how the other transaction changes the row. */
const TABLES: Readonly<Record<string, readonly [Step<unknown>, Step<unknown>]>> = {
  "written by key": [() => {}, update],
  "written whole": [WRITES.write!, update],
  "written whole twice": [WRITES.write!, WRITES.write!],
  "with a unique index": [
    (tx) => tx.defineTable("accounts", { key: "id", indexes: { byNote: { on: ["note"], unique: true } } }),
    update,
  ],
};

function lostUpdateCase(read: Step<number>): Cases[string] {
  return async (stores) => {
    for (const [name, write] of Object.entries(WRITES)) {
      for (const [table, [prepare, change]] of Object.entries(TABLES)) {
        await openAccounts(stores);
        await run(stores, (tx) => prepare(tx, 0));
        let n = 0;
        await interleave(stores, {
          before: async (tx) => {
            n = await read(tx, 0);
          },
          other: async (tx) => void (await change(tx, 1)),
          after: async (tx) => void (await write(tx, n + 1)),
          options: { isolation: "read-committed" },
        });
        assert.equal((await allAccounts(stores))[0]!.n, 2, `${name}, ${table}`);
      }
    }
  };
}

export const LOST_UPDATE_CASES: Cases = {
  "read committed loses no update after a read of the row": lostUpdateCase(READS.get!),
  "read committed loses no update after a read of the table": lostUpdateCase(READS.read!),
  "read committed loses no update after a read of a page": lostUpdateCase(READS.page!),

  "read committed loses no update after a read by another key column": async (stores) => {
    const rows = [1, 2].map((id) => ({ ...account(id), note: `note ${id}` }));
    for (const write of [upsertRow, upsertBatch, update]) {
      for (const isKeyed of [false, true]) {
        await run(stores, (tx) => tx.write("accounts", Account.toBatch(rows)));
        if (isKeyed) await run(stores, (tx) => accountsOf(tx).upsert(rows[0]!));
        let n = 0;
        await interleave(stores, {
          before: async (tx) => {
            n = (await tx.table("accounts", ByNote).get("note 1"))!.n;
          },
          other: async (tx) => void (await accountsOf(tx).update(1, { n: 1 })),
          after: async (tx) => void (await write(tx, n + 1)),
          options: { isolation: "read-committed" },
        });
        assert.equal((await allAccounts(stores))[0]!.n, 2, `${write.name}, ${isKeyed}`);
      }
    }
  },

  "under read committed, an update conflicts with the creation of a table that a scan missed": async (
    stores,
  ) => {
    for (const write of [update, writeAfter(getByNote)]) {
      await run(stores, (tx) => tx.delete("accounts"));
      const attempts = await interleave(stores, {
        before: async (tx) => void (await keysOf(tx, {})),
        other: async (tx) => void (await upsertRow(tx, 1)),
        after: async (tx) => void (await write(tx, 2)),
        options: { isolation: "read-committed" },
      });
      assert.equal(attempts, 2);
    }
  },

  "under read committed, an update follows the last read of its row, or needs none": async (stores) => {
    for (const read of [READS.get!, READS.read!, () => 0]) {
      await openAccounts(stores);
      const attempts = await interleave(stores, {
        before: async (tx) => void (await read(tx, 0)),
        other: async (tx) => void (await update(tx, 1)),
        after: async (tx) => void (await update(tx, await read(tx, 0))),
        options: { isolation: "read-committed" },
      });
      assert.equal(attempts, 1);
    }
  },

  "under read committed, ignore drops no row that is as the program has seen it": async (stores) => {
    const has = (tx: TransactionContext) => tx.has("accounts");
    const drop: Step<unknown> = (tx) => tx.delete("accounts");
    const count: Step<unknown> = (tx) => accountsOf(tx).count();
    const another: Step<unknown> = (tx) => accountsOf(tx).upsert(account(2, 1));
    const histories = [
      [update, count, update, has],
      [update, getByNote, update, getByNote],
      [update, READS.read, update, undoing((tx) => tx.read("accounts"))],
      [WRITES.write, READS.get, WRITES.write, READS.get],
      [WRITES.write, has, another, () => {}],
      [WRITES.write, READS.read, another, () => {}],
      [drop, (tx: TransactionContext) => accountsOf(tx).get(1), another, () => {}],
    ];
    for (const [i, [prepare, first, change, second]] of histories.entries()) {
      for (const write of [upsertRow, upsertBatch]) {
        await openAccounts(stores);
        await run(stores, async (tx) => void (await prepare!(tx, 0)));
        await interleave(stores, {
          before: async (tx) => void (await first!(tx, 0)),
          other: async (tx) => void (await change!(tx, 1)),
          after: async (tx) => {
            await second!(tx, 0);
            await write(tx, 5);
          },
          options: { isolation: "read-committed", onConflict: "ignore" },
        });
        assert.deepEqual((await allAccounts(stores))[0], account(1, 5), `history ${i}, ${write.name}`);
      }
    }
  },

  "under read committed, no policy alters a whole write for a change that the program has seen": async (
    stores,
  ) => {
    for (const onConflict of ["ignore", "append"] as const) {
      for (const read of ["has", "describeTable"] as const) {
        await run(stores, (tx) => WRITES.write!(tx, 0));
        await interleave(stores, {
          before: async (tx) => void (await tx[read]("accounts")),
          other: async (tx) => void (await WRITES.write!(tx, 1)),
          after: async (tx) => {
            await tx[read]("accounts");
            tx.write("accounts", Account.toBatch([account(1, 5)]));
          },
          options: { isolation: "read-committed", onConflict },
        });
        assert.deepEqual(await allAccounts(stores), [account(1, 5)], onConflict);
      }
    }
  },

  "under read committed, no policy alters a whole write for a change that a read of rows has seen": async (
    stores,
  ) => {
    const replace = (tx: TransactionContext, n: number) =>
      tx.write("accounts", Account.toBatch([account(1, n)]));
    const appended = [account(1, 5), account(2), account(9)];
    const writes = [
      ["ignore", replace, [account(1, 5)]],
      ["append", replace, [account(1, 5)]],
      ["ignore", WRITES["append, table.upsert"]!, appended],
      ["ignore", WRITES["table.upsert, append"]!, appended],
    ] as const;
    for (const [i, [onConflict, write, expected]] of writes.entries()) {
      for (const read of [READS.get!, READS.page!]) {
        for (const [table, [prepare, change]] of Object.entries(TABLES)) {
          await run(stores, (tx) => tx.delete("accounts"));
          await openAccounts(stores);
          await run(stores, (tx) => prepare(tx, 0));
          await interleave(stores, {
            before: async (tx) => void (await read(tx, 0)),
            other: async (tx) => void (await change(tx, 1)),
            after: async (tx) => void (await write(tx, (await read(tx, 0)) + 4)),
            options: { isolation: "read-committed", onConflict },
          });
          assert.deepEqual(await allAccounts(stores), expected, `${read.name}, write ${i}, ${table}`);
        }
      }
    }
  },

  "under read committed, ignore keeps a row that was read again by another key column": async (stores) => {
    for (const first of [READS.get!, READS.read!, getByNote]) {
      for (const write of [upsertRow, WRITES["append, table.upsert"]!]) {
        await run(stores, (tx) => tx.write("accounts", Account.toBatch([account(1)])));
        await run(stores, (tx) => update(tx, 0));
        await interleave(stores, {
          before: async (tx) => void (await first(tx, 0)),
          other: async (tx) => void (await update(tx, 1)),
          after: async (tx) => void (await write(tx, (await getByNote(tx))!.n + 1)),
          options: { isolation: "read-committed", onConflict: "ignore" },
        });
        assert.equal((await allAccounts(stores))[0]!.n, 2, `${first.name}, ${write.name}`);
      }
    }
  },

  "under read committed, ignore keeps a row that was read after another transaction's ensure": async (
    stores,
  ) => {
    await openAccounts(stores);
    await interleave(stores, {
      before: async () => {},
      other: (tx) => tx.ensure("accounts"),
      after: async (tx) => void (await upsertRow(tx, (await READS.get!(tx, 0)) + 1)),
      options: { isolation: "read-committed", onConflict: "ignore" },
    });
    assert.deepEqual((await allAccounts(stores))[0], account(1, 1));
  },

  "read committed loses no update after a refused conditional write": async (stores) => {
    for (const write of [upsertRow, WRITES.write!]) {
      await openAccounts(stores);
      const tx = stores.first.begin({ isolation: "read-committed" });
      await stores.settle(Promise.resolve(READS.get!(tx, 0)));
      await run(stores, (other) => update(other, 1));
      const finish = async () => {
        // A cluster may report the mismatch only at the commit.
        await (async () => tx.write("accounts", Account.toBatch([]), { ifAbsent: true }))().catch(() => {});
        await write(tx, 5);
        await tx.commit();
      };
      await assert.rejects(stores.settle(finish()), { code: /WRITE_CONFLICT|VERSION_MISMATCH/ });
      assert.equal((await allAccounts(stores))[0]!.n, 1);
    }
  },

  "ignore does not drop an append after ensure": async (stores) => {
    await openAccounts(stores);
    const attempts = await interleave(stores, {
      before: async (tx) => void (await tx.ensure("accounts")),
      other: async (tx) => void (await update(tx, 1)),
      after: append,
      options: { isolation: "repeatable-read", onConflict: "ignore" },
    });
    assert.equal(attempts, 2);
  },

  "the last policy of a row applies": async (stores) => {
    await openAccounts(stores);
    const attempts = await interleave(stores, {
      before: async (tx) => void (await update(tx, 2)),
      other: async (tx) => void (await update(tx, 1)),
      after: (tx) => tx.table("accounts", Account, { onConflict: "replace" }).upsert(account(1, 3)),
      options: { isolation: "repeatable-read" },
    });
    assert.equal(attempts, 1);
    assert.deepEqual(await allAccounts(stores), [account(1, 3), account(2)]);
  },

  "under read committed, tx.upsert does not conflict with a change of another row": async (stores) => {
    await openAccounts(stores);
    const attempts = await interleave(stores, {
      before: async (tx) => void (await accountsOf(tx).get(1)),
      other: async (tx) => void (await accountsOf(tx).update(2, { n: 1 })),
      after: (tx) => upsertBatch(tx, 5),
      options: { isolation: "read-committed" },
    });
    assert.equal(attempts, 1);
    assert.deepEqual(await allAccounts(stores), [account(1, 5), account(2, 1)]);
  },

  "a commit that only ensures a key conflicts with an open writer, and not with a later one": async (
    stores,
  ) => {
    await setUp(stores, { a: 1 });
    const writer = stores.first.begin({ isolation: "repeatable-read" });
    await stores.settle(Promise.resolve(writer.read("a")));
    writer.write("a", one(2));
    await stores.settle(stores.second.transact((tx) => tx.ensure("a")));
    await rejectsWith(stores.settle(writer.commit()), "KHONSU_WRITE_CONFLICT");
    const later = stores.second.transact(async (tx) => tx.update("a", () => one(3)), { maxRetries: 0 });
    await stores.settle(later);
  },

  "ignore decides for each row of a table that was written whole": async (stores) => {
    const upsert = (tx: TransactionContext, ...rows: ReturnType<typeof account>[]) =>
      tx.upsert("accounts", Account.toBatch(rows));
    for (const start of [undefined, [account(1), account(2), account(3)]]) {
      await run(stores, (tx) => tx.delete("accounts"));
      if (start !== undefined) await run(stores, (tx) => tx.write("accounts", Account.toBatch(start)));
      const attempts = await interleave(stores, {
        before: async (tx) => void (await tx.has("accounts")),
        other: (tx) => upsert(tx, account(2, 20)),
        after: (tx) => upsert(tx, account(1, 10), account(2, 10), account(3, 10)),
        options: { isolation: "repeatable-read", onConflict: "ignore" },
      });
      assert.equal(attempts, 1);
      assert.deepEqual(await allAccounts(stores), [account(1, 10), account(2, 20), account(3, 10)]);
    }
  },
};
