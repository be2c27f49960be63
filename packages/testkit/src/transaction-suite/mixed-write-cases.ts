/** Several operations of one transaction on one table. None may weaken what another one guarantees. */
import assert from "node:assert/strict";
import { type IsolationLevel, list, optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { Account, account, accountsOf, allAccounts, openAccounts } from "./accounts.ts";
import { interleave } from "./interleave.ts";
import { type Case, type Cases, rejectsWith, run } from "./steps.ts";
import type { SuiteStores } from "./store.ts";

type Step = (tx: TransactionContext) => unknown;

const inOrder =
  (...steps: Step[]) =>
  async (tx: TransactionContext): Promise<void> => {
    for (const step of steps) await step(tx);
  };

const nothing = inOrder();
const ensure: Step = (tx) => tx.ensure("accounts");
const declare: Step = (tx) => tx.defineTable("accounts", Account);
const increment =
  (id: number): Step =>
  async (tx) =>
    accountsOf(tx).update(id, { n: (await accountsOf(tx).get(id))!.n + 1 });

const deleteRow: Step = (tx) => accountsOf(tx).delete(2);
const upsert: Step = (tx) => tx.upsert("accounts", Account.toBatch([account(2, 5)]));
const append: Step = (tx) => tx.append("accounts", Account.toBatch([account(3)]));
const index =
  (name: string): Step =>
  (tx) =>
    tx.defineTable("accounts", { key: "id", indexes: { [name]: { on: ["n"] } } });

/** RW-4, RW-5: a writer of another row conflicts, in each order of the operations and of the commits. */
async function checkEnsure(
  stores: SuiteStores,
  open: Case,
  write: Step,
  isolation: IsolationLevel,
): Promise<void> {
  const writer = inOrder(increment(1));
  for (const protector of [inOrder(ensure, write), inOrder(write, ensure)]) {
    for (const [before, other] of [
      [protector, writer],
      [writer, protector],
    ] as const) {
      await open(stores);
      const attempts = await interleave(stores, { before, other, after: nothing, options: { isolation } });
      assert.equal(attempts, 2, `${isolation}, ${write}`);
    }
  }
}

async function openDeclared(stores: SuiteStores): Promise<void> {
  await openAccounts(stores);
  await run(stores, declare);
}

export const MIXED_WRITE_CASES: Cases = {
  "ensure protects all rows of a declared table, also beside a write of one": async (stores) => {
    for (const write of [increment(2), deleteRow, upsert, append])
      await checkEnsure(stores, openDeclared, write, "repeatable-read");
  },

  "so it does under read committed, and in a table that its first write has declared": async (stores) => {
    for (const write of [increment(2), deleteRow, upsert])
      await checkEnsure(stores, openDeclared, write, "read-committed");
    for (const write of [increment(2), upsert, append])
      await checkEnsure(stores, openAccounts, write, "repeatable-read");
  },

  "IS-5: a write stays read back when a later write, through which it was read, is undone": async (
    stores,
  ) => {
    const ignoring = { onConflict: "ignore" } as const;
    const Note = rowType({ id: new Int32(), note: optional(new Utf8()) }, { key: "id" });
    const writeRow: Step = (tx) => tx.table("accounts", Account, ignoring).upsert(account(1, 7));
    const writeAll: Step = (tx) => tx.write("accounts", Account.toBatch([account(1, 7)]), ignoring);
    const writeNote: Step = (tx) => tx.table("accounts", Note, ignoring).upsert({ id: 1, note: "later" });
    const writeBatch: Step = (tx) => tx.upsert("accounts", Account.toBatch([account(1, 7)]), ignoring);
    const writeOther: Step = (tx) => tx.table("accounts", Account, ignoring).upsert(account(5));
    const getRow: Step = (tx) => accountsOf(tx).get(1);
    const readAll: Step = (tx) => tx.read("accounts");
    for (const [first, later, read, isReadBack] of [
      [writeRow, writeNote, getRow, true],
      [writeBatch, writeOther, getRow, true],
      [writeAll, append, readAll, true],
      [writeAll, writeNote, getRow, true],
      // These replace all of the first write.
      [writeRow, writeRow, getRow, false],
      [writeAll, writeAll, readAll, false],
    ] as const) {
      const before = inOrder(
        // A key in the shard of the table, whose later commits are then rivals (TX-60).
        (tx) => tx.has("accounts/other"),
        first,
        (tx) => tx.savepoint("s"),
        later,
        read,
        (tx) => tx.rollbackTo("s"),
      );
      await openDeclared(stores);
      const attempts = await interleave(stores, { before, other: inOrder(increment(1)), after: nothing });
      const outcome = [attempts, (await allAccounts(stores))[0]!.n];
      assert.deepEqual(outcome, isReadBack ? [2, 7] : [1, 1], `${first}, ${later}`);
    }
  },

  "the policy of a row does not resolve the conflict of an ensure": async (stores) => {
    for (const onConflict of ["ignore", "replace"] as const) {
      const write: Step = (tx) => tx.table("accounts", Account, { onConflict }).upsert(account(8));
      await checkEnsure(stores, openDeclared, write, "repeatable-read");
    }
  },

  "ensure protects a table beside a change of its definition": async (stores) => {
    for (const level of ["repeatable-read", "read-committed"] as const)
      await checkEnsure(stores, openDeclared, index("mine"), level);
  },

  "ensure leaves a table the key of its row writes (TX-44)": async (stores) => {
    const ByN = rowType({ id: new Int32(), n: new Int32() }, { key: "n" });
    const table = (tx: TransactionContext) => tx.table("accounts", ByN);
    await run(
      stores,
      inOrder(
        ensure,
        ...[1, 2].map(
          (n): Step =>
            (tx) =>
              table(tx).upsert({ id: n, n }),
        ),
      ),
    );
    await run(
      stores,
      inOrder(ensure, (tx) => table(tx).delete(1)),
    );
    await run(stores, (tx) => tx.upsert("accounts", ByN.toBatch([{ id: 2, n: 3 }])));
    assert.equal(await run(stores, (tx) => table(tx).count()), 2);
  },

  "no resolution drops a new index or an insert": async (stores) => {
    const rows = Account.toBatch([account(3)]);
    const race = async (...steps: Step[]) => {
      await openDeclared(stores);
      const options = { isolation: "repeatable-read" } as const;
      await interleave(stores, {
        before: inOrder(...steps),
        other: inOrder(increment(1)),
        after: nothing,
        options,
      });
      return (await run(stores, (tx) => tx.describeTable("accounts")))!;
    };
    for (const onConflict of ["ignore", "append", () => rows] as const) {
      for (const method of ["write", "append"] as const) {
        const { indexes } = await race(index("mine"), (tx) => tx[method]("accounts", rows, { onConflict }));
        assert.deepEqual(Object.keys(indexes), ["mine"], `${method}, ${onConflict}`);
      }
      const { rowCount } = await race(
        (tx) => tx.table("accounts", Account, { onConflict: "replace" }).insert(account(4)),
        (tx) => tx.append("accounts", rows, { onConflict }),
      );
      assert.equal(rowCount, 4, `insert, ${onConflict}`);
    }
  },

  "an ensure that is rolled back leaves the conflicts of a row as they were": async (stores) => {
    await openDeclared(stores);
    const undone: Step = (tx) =>
      assert.rejects(async () => tx.nested(inOrder(ensure, () => assert.fail("undo"))), /undo/);
    const attempts = await interleave(stores, {
      before: inOrder(increment(2), undone),
      other: inOrder(increment(1)),
      after: nothing,
      options: { isolation: "repeatable-read" },
    });
    assert.equal(attempts, 1);
  },

  "the policy of a later batch does not resolve the conflict of an earlier update": async (stores) => {
    const many = Account.toBatch(Array.from({ length: 4100 }, (_, i) => account(10 + i)));
    for (const onConflict of ["append", "ignore"] as const) {
      for (const method of ["append", "upsert"] as const) {
        await openDeclared(stores);
        await interleave(stores, {
          before: inOrder(increment(1), (tx) => tx[method]("accounts", many, { onConflict })),
          other: inOrder(increment(1)),
          after: nothing,
          options: { isolation: "repeatable-read" },
        });
        assert.equal((await run(stores, (tx) => accountsOf(tx).get(1)))!.n, 2, `${method}, ${onConflict}`);
      }
    }
  },

  "an append and a deletion with replace keep the rows of another transaction": async (stores) => {
    await openDeclared(stores);
    await interleave(stores, {
      before: inOrder((tx) => accountsOf(tx).get(2), append, deleteRow),
      other: inOrder(increment(1)),
      after: nothing,
      options: { isolation: "repeatable-read", onConflict: "replace" },
    });
    assert.deepEqual(await allAccounts(stores), [account(1, 1), account(3)]);
  },

  "a row that is deleted and upserted again needs its required columns (TB-3)": async (stores) => {
    await openDeclared(stores);
    const onlyKey = rowType({ id: new Int32() }, { key: "id" }).toBatch([{ id: 2 }]);
    const body = inOrder(deleteRow, (tx) => tx.upsert("accounts", onlyKey));
    await rejectsWith(run(stores, body), "KHONSU_SCHEMA_MISMATCH");
    assert.deepEqual(await allAccounts(stores), [account(1), account(2)]);
  },

  "ignore keeps a row with a list that no other transaction has changed": async (stores) => {
    const Tagged = rowType({ id: new Int32(), tags: list(new Int32()) }, { key: "id" });
    const tagged = (tx: TransactionContext) => tx.table("tagged", Tagged);
    const tag =
      (id: number, value: number): Step =>
      (tx) =>
        tx.upsert("tagged", Tagged.toBatch([{ id, tags: [value] }]));
    await run(stores, (tx) => tx.write("tagged", Tagged.toBatch([1, 2].map((id) => ({ id, tags: [0] })))));
    await interleave(stores, {
      before: inOrder((tx) => tx.has("tagged/other"), tag(1, 9), tag(2, 9)),
      other: inOrder(tag(1, 1)),
      after: nothing,
      options: { isolation: "repeatable-read", onConflict: "ignore" },
    });
    const rows = await run(stores, (tx) => tagged(tx).rows());
    assert.deepEqual(
      Array.from(rows, ({ tags }) => tags[0]),
      [1, 9],
    );
  },

  "a write with a new index keeps the columns and indexes that were added meanwhile": async (stores) => {
    const Wider = rowType({ id: new Int32(), theirs: optional(new Int32()) }, { key: "id" });
    const widen: Step = (tx) => tx.defineTable("accounts", Wider);
    const write: Step = (tx) => tx.write("accounts", Account.toBatch([account(1)]));
    for (const before of [inOrder(index("mine"), write), inOrder(write, index("mine"))]) {
      for (const other of [inOrder(index("theirs")), inOrder(widen)]) {
        for (const isolation of ["read-committed", "repeatable-read"] as const) {
          await openDeclared(stores);
          await interleave(stores, {
            before,
            other,
            after: nothing,
            options: { isolation, onConflict: "replace" },
          });
          const { columns, indexes } = (await run(stores, (tx) => tx.describeTable("accounts")))!;
          const names = [...columns.map(({ name }) => name), ...Object.keys(indexes)];
          assert.deepEqual(names.sort(), ["id", "mine", "n", "note", "theirs"], isolation);
        }
      }
    }
  },
};
