/** Several operations of one transaction on one table. None may weaken what another one guarantees. */
import assert from "node:assert/strict";
import { list, optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { Account, account, accountsOf, allAccounts, openAccounts } from "./accounts.ts";
import { one } from "./batches.ts";
import { interleave } from "./interleave.ts";
import { type Cases, rejectsWith, run, setUp } from "./steps.ts";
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

const ROW_WRITES: Readonly<Record<string, Step>> = {
  update: increment(2),
  delete: (tx) => accountsOf(tx).delete(2),
  upsert: (tx) => tx.upsert("accounts", Account.toBatch([account(2, 5)])),
  append: (tx) => tx.append("accounts", Account.toBatch([account(3)])),
};

async function openDeclared(stores: SuiteStores): Promise<void> {
  await openAccounts(stores);
  await run(stores, declare);
}

export const MIXED_WRITE_CASES: Cases = {
  "ensure protects all rows of a table, also if the transaction writes one (RW-4, RW-5)": async (stores) => {
    const writer = inOrder(increment(1));
    for (const [name, write] of Object.entries(ROW_WRITES)) {
      for (const protector of [inOrder(ensure, write), inOrder(write, ensure)]) {
        for (const open of [openAccounts, openDeclared]) {
          for (const isLast of [true, false]) {
            for (const isolation of ["repeatable-read", "read-committed"] as const) {
              // Under read committed, an append to an unread key follows any commit.
              if (isolation === "read-committed" && name === "append") continue;
              const options = { isolation };
              await open(stores);
              const [before, other] = isLast ? [protector, writer] : [writer, protector];
              const attempts = await interleave(stores, { before, other, after: nothing, options });
              assert.equal(attempts, 2, `${name}, ${open.name}, ${isolation}, commits last: ${isLast}`);
            }
          }
        }
      }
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
      before: inOrder((tx) => accountsOf(tx).get(2), ROW_WRITES.append!, ROW_WRITES.delete!),
      other: inOrder(increment(1)),
      after: nothing,
      options: { isolation: "repeatable-read", onConflict: "replace" },
    });
    assert.deepEqual(await allAccounts(stores), [account(1, 1), account(3)]);
  },

  "a row that is deleted and upserted again needs its required columns (TB-3)": async (stores) => {
    await openDeclared(stores);
    const onlyKey = rowType({ id: new Int32() }, { key: "id" }).toBatch([{ id: 2 }]);
    const body = inOrder(ROW_WRITES.delete!, (tx) => tx.upsert("accounts", onlyKey));
    await rejectsWith(run(stores, body), "KHONSU_SCHEMA_MISMATCH");
    assert.deepEqual(await allAccounts(stores), [account(1), account(2)]);
  },

  "deleting an absent row by another key conflicts with its insert (RW-9)": async (stores) => {
    const ByN = rowType({ n: new Int32() }, { key: "n" });
    await run(stores, (tx) => accountsOf(tx).insert(account(1)));
    await setUp(stores, { x: 0 });
    const attempts = await interleave(stores, {
      before: inOrder(
        (tx) => tx.read("x"),
        (tx) => accountsOf(tx).insert(account(5, 5)),
      ),
      other: inOrder(
        (tx) => tx.table("accounts", ByN).delete(5),
        (tx) => tx.write("x", one(1)),
      ),
      after: nothing,
    });
    assert.equal(attempts, 2);
  },

  "ignore keeps a row with a list that no other transaction has changed": async (stores) => {
    const Tagged = rowType({ id: new Int32(), tags: list(new Int32()) }, { key: "id" });
    const tagged = (tx: TransactionContext) => tx.table("tagged", Tagged);
    await run(stores, (tx) => tx.write("tagged", Tagged.toBatch([1, 2].map((id) => ({ id, tags: [0] })))));
    await interleave(stores, {
      before: inOrder(
        ...[1, 2].map(
          (id): Step =>
            (tx) =>
              tagged(tx).update(id, { tags: [9] }),
        ),
      ),
      other: inOrder((tx) => tagged(tx).update(1, { tags: [1] })),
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
    const index =
      (name: string): Step =>
      (tx) =>
        tx.defineTable("accounts", { key: "id", indexes: { [name]: { on: ["n"] } } });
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
