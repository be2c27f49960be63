/** Defaults, checks and references for one writer (TB-19 to TB-24 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { optional, rowType, serial, type TransactionContext, uuid } from "@khonsu/core";
import { Int32, Int64, Utf8 } from "@khonsu/core/apache-arrow";
import { finish, internalsOf, verifyReferences } from "@khonsu/core/tables";
import { type Cases, rejectsWith, run } from "../steps.ts";
import { codeOfCall, VIOLATED } from "./orders.ts";
import { openShows, PlainTicket, Show, showsOf, ticketsOf, valuesIn } from "./shows.ts";

const Keyless = rowType({ show: optional(new Int32()), price: new Int32() }, { key: "price" });
const plain = (id: number, show: number | null, price = 10) => PlainTicket.toBatch([{ id, show, price }]);

const Node = rowType(
  { id: new Int32(), parent: optional(new Int32()) },
  { key: "id", references: { up: { on: ["parent"], table: "nodes", onDelete: "cascade" } } },
);

export const RULE_CASES: Cases = {
  "TB-20: an insert fills the columns that it omits, and returns a generated key": async (stores) => {
    await openShows(stores);
    const before = Date.now();
    const ids: number[] = await run(stores, async (tx) => [
      await ticketsOf(tx).insert({ show: 1, price: 10 }),
      await ticketsOf(tx).insert({ price: 10, state: "paid" }),
    ]);
    assert.deepEqual(ids, [1, 2]);
    assert.deepEqual(await valuesIn(stores, "tickets", "show", "state"), [
      [1, "held"],
      [null, "paid"],
    ]);
    const { at } = (await run(stores, (tx) => ticketsOf(tx).get(1)))!;
    assert.ok(at.getTime() >= before && at.getTime() <= Date.now());
  },

  "TB-20: every kind of write gets the defaults, and an upsert keeps stored values": async (stores) => {
    await openShows(stores);
    const writes: ((tx: TransactionContext) => unknown)[] = [
      (tx) => tx.write("tickets", plain(10, 1)),
      (tx) => ticketsOf(tx).update(10, { state: "paid" }),
      (tx) => tx.table("tickets", PlainTicket).upsert({ id: 10, show: 2, price: 1 }),
      (tx) => tx.upsert("tickets", PlainTicket.toBatch([10, 11].map((id) => ({ id, show: 3, price: 2 })))),
      (tx) => tx.table("tickets", PlainTicket).insert({ id: 12, show: 1, price: 3 }),
      (tx) => tx.table("tickets").insert({ id: 13, price: 4 }),
      (tx) =>
        tx.append(
          "tickets",
          Keyless.toBatch([
            { show: 1, price: 5 },
            { show: 1, price: 6 },
          ]),
        ),
    ];
    // This client has not seen the table, so its first write is blind.
    for (const write of writes) await stores.settle(stores.second.transact(write));
    assert.deepEqual(await valuesIn(stores, "tickets", "id", "price", "state"), [
      [10, 2, "paid"],
      [11, 2, "held"],
      [12, 3, "held"],
      [13, 4, "held"],
      [14, 5, "held"],
      [15, 6, "held"],
    ]);
  },

  "TB-20: a sequence passes loaded keys, and repeats no value of a deleted row": async (stores) => {
    await openShows(stores);
    await run(stores, (tx) =>
      tx.append("tickets", PlainTicket.toBatch([1, 2, 50].map((id) => ({ id, show: 1, price: 1 })))),
    );
    assert.equal(await run(stores, (tx) => ticketsOf(tx).insert({ price: 1 })), 51);
    await run(stores, (tx) => ticketsOf(tx).delete(51));
    assert.ok((await stores.settle(stores.second.transact((tx) => ticketsOf(tx).insert({ price: 1 })))) > 51);
    await run(stores, (tx) => tx.alterTable("tickets", { restartSequences: { id: 1000 } }));
    assert.equal(
      await stores.settle(stores.second.transact((tx) => ticketsOf(tx).insert({ price: 1 }))),
      1000,
    );
  },

  "TB-20: generated UUIDs are of version 7, and increase": async (stores) => {
    const Token = rowType({ id: uuid(), number: serial(new Int64()) }, { key: "id" });
    const ids = await run(stores, (tx) =>
      Promise.all([1, 2, 3].map(() => tx.table("tokens", Token).insert({}))),
    );
    for (const id of ids)
      assert.match(id, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    assert.deepEqual(
      await valuesIn(stores, "tokens", "id", "number"),
      ids.map((id, i) => [id, BigInt(i + 1)]),
    );
  },

  "TB-21, TB-22: every kind of write obeys checks and references, and the error names rule and row": async (
    stores,
  ) => {
    await openShows(stores);
    await run(stores, (tx) => ticketsOf(tx).insert({ show: 1, price: 10 }));
    for (const [rule, show, price] of [
      ["notFree", 1, 0],
      ["ofShow", 9, 1],
    ] as const) {
      const writes: ((tx: TransactionContext) => unknown)[] = [
        (tx) => tx.table("tickets", PlainTicket).upsert({ id: 1, show, price }),
        (tx) => tx.upsert("tickets", plain(1, show, price)),
        (tx) => tx.write("tickets", plain(1, show, price)),
        (tx) => ticketsOf(tx).update(1, { show, price }),
        (tx) => [ticketsOf(tx).delete(1), ticketsOf(tx).insert({ id: 1, show, price })],
        (tx) => [ticketsOf(tx).delete(1), tx.append("tickets", plain(1, show, price))],
      ];
      for (const write of writes) {
        const expected = {
          code: VIOLATED,
          table: "tickets",
          rule,
          row: "1",
          message: new RegExp(`row 1 .*"${rule}"`),
        };
        await assert.rejects(stores.settle(stores.second.transact(write)), expected, `${write}`);
      }
    }
    assert.deepEqual(await valuesIn(stores, "tickets", "show", "price"), [[1, 10]]);
  },

  "TB-22: references are verified at the commit, so the order of writes is free": async (stores) => {
    await openShows(stores);
    await run(stores, async (tx) => {
      await ticketsOf(tx).insert({ show: 4, price: 1 });
      await showsOf(tx).insert({ id: 4, title: "Late" });
    });
    await run(stores, async (tx) => {
      await showsOf(tx).delete(4);
      await ticketsOf(tx).update(1, { show: 1 });
    });
    const removals: ((tx: TransactionContext) => unknown)[] = [
      (tx) => showsOf(tx).delete(1),
      (tx) => showsOf(tx).deleteRange({}),
      (tx) => tx.write("shows", Show.toBatch([{ id: 2, title: "Only" }])),
      (tx) => tx.delete("shows"),
    ];
    for (const remove of removals)
      await assert.rejects(stores.settle(stores.second.transact(remove)), { code: VIOLATED, rule: "ofShow" });
    assert.deepEqual(await valuesIn(stores, "shows", "id"), [1, 2, 3]);
  },

  "TB-22: a rollback reopens what was verified after the savepoint": async (stores) => {
    await openShows(stores);
    const failing = run(stores, async (tx) => {
      await ticketsOf(tx).insert({ show: 4, price: 1 });
      tx.savepoint("before");
      await showsOf(tx).insert({ id: 4, title: "Undone" });
      await verifyReferences(tx);
      tx.rollbackTo("before");
    });
    await rejectsWith(failing, VIOLATED);
  },

  "TB-24: a deletion cascades or sets null in call order, and an upsert does neither": async (stores) => {
    for (const [onDelete, left] of [
      ["cascade", [3]],
      ["set null", [null, null, null, 3]],
    ] as const) {
      await openShows(stores, { onDelete });
      await run(stores, async (tx) => {
        for (const show of [1, 1, 2, 3]) await ticketsOf(tx).insert({ show, price: 1 });
      });
      await run(stores, (tx) => {
        void showsOf(tx).delete(1);
        void showsOf(tx).insert({ id: 1, title: "Again" });
        showsOf(tx).upsert({ id: 3, title: "Renamed" });
      });
      await run(stores, (tx) => tx.write("shows", Show.toBatch([{ id: 3, title: "Only" }])));
      assert.deepEqual(await valuesIn(stores, "tickets", "show"), left);
    }
  },

  "TB-24: a deletion sets only the listed columns to null, also after they are renamed": async (stores) => {
    const Member = rowType({ team: new Int32(), id: new Int32() }, { key: ["team", "id"] });
    const columns = { team: new Int32(), id: new Int32(), owner: optional(new Int32()) };
    const owned = { on: ["team", "owner"], table: "members", onDelete: "set null" } as const;
    const Task = rowType(columns, {
      key: ["team", "id"],
      references: { owned: { ...owned, setNull: ["owner"] } },
    });
    await run(stores, async (tx) => {
      await tx.defineTable("members", Member);
      await tx.defineTable("tasks", Task);
      for (const team of [1, 2, 3]) {
        await tx.table("members", Member).insert({ team, id: 7 });
        await tx.table("tasks", Task).insert({ team, id: 1, owner: 7 });
      }
    });
    await run(stores, (tx) => tx.table("members", Member).delete([1, 7]));
    await run(stores, (tx) => tx.alterTable("tasks", { rename: { owner: "assignee" } }));
    await run(stores, (tx) => tx.write("members", Member.toBatch([{ team: 2, id: 7 }])));
    assert.deepEqual(await valuesIn(stores, "tasks", "team", "assignee"), [
      [1, null],
      [2, 7],
      [3, null],
    ]);
    const described = await run(stores, (tx) => tx.describeTable("tasks"));
    assert.deepEqual(described?.rules?.references[0]?.setNull, ["assignee"]);
  },

  "TB-24: a cascade that fails changes nothing": async (stores) => {
    await openShows(stores, { onDelete: "set null" });
    await run(stores, async (tx) => {
      await tx.defineTable("tickets", {
        key: "id",
        checks: {
          hasShow: {
            or: [
              ["show", "is not null"],
              ["price", "<", 5],
            ],
          },
        },
      });
      for (const price of [1, 9]) await ticketsOf(tx).insert({ show: 1, price });
    });
    await run(stores, async (tx) => {
      assert.equal(await codeOfCall(() => showsOf(tx).delete(1)), VIOLATED);
      await showsOf(tx).delete(2);
    });
    assert.deepEqual(await valuesIn(stores, "tickets", "show"), [1, 1]);
    assert.deepEqual(await valuesIn(stores, "shows", "id"), [1, 3]);
  },

  "TB-24: a cycle of cascades ends, and a deep or wide one needs no stack": async (stores) => {
    const chain = Array.from({ length: 300 }, (_, id) => ({ id, parent: (id + 299) % 300 }));
    const leaves = Array.from({ length: 1200 }, (_, i) => ({ id: 1000 + i, parent: 7 }));
    await run(stores, (tx) => tx.defineTable("nodes", Node));
    await run(stores, (tx) =>
      tx.append("nodes", Node.toBatch([...chain, ...leaves, { id: -1, parent: null }])),
    );
    await run(stores, (tx) => tx.table("nodes", Node).delete(8));
    assert.deepEqual(await valuesIn(stores, "nodes", "id"), [-1]);
  },

  "TB-24: children follow a changed unique value, or else prevent the change": async (stores) => {
    const Code = rowType(
      { id: new Int32(), code: new Utf8() },
      { key: "id", indexes: { byCode: { on: ["code"], unique: true } } },
    );
    const userOf = (onUpdate: "cascade" | "restrict") =>
      rowType(
        { code: new Utf8() },
        { key: "code", references: { toCode: { on: ["code"], table: "codes", to: ["code"], onUpdate } } },
      );
    await run(stores, async (tx) => {
      for (const [id, code] of ["a", "b", "c"].entries()) await tx.table("codes", Code).insert({ id, code });
      for (const code of ["a", "b"]) await tx.table("moving", userOf("cascade")).insert({ code });
      await tx.table("fixed", userOf("restrict")).insert({ code: "c" });
    });
    await run(stores, (tx) => tx.table("codes", Code).update(0, { code: "z" }));
    await run(stores, (tx) => tx.upsert("codes", Code.toBatch([{ id: 1, code: "y" }])));
    await rejectsWith(
      run(stores, (tx) => tx.table("codes", Code).upsert({ id: 2, code: "x" })),
      VIOLATED,
    );
    assert.deepEqual(await valuesIn(stores, "moving", "code"), ["y", "z"]);
  },

  "TB-24: parents that a statement gives each other's keys keep their children": async (stores) => {
    await openShows(stores, { onDelete: "cascade", onUpdate: "cascade" });
    await run(stores, async (tx) => {
      for (const show of [1, 2, 3]) await ticketsOf(tx).insert({ show, price: 1 });
    });
    const shows = (...ids: number[]) => Show.toBatch(ids.map((id) => ({ id, title: "" })));
    await run(stores, async (tx) => {
      const table = internalsOf(tx).batchTable("shows");
      const control = {
        run: finish,
        apply: (_: unknown, write: () => Generator<void, void>) => finish(write()),
      };
      await table.replace((await table.metadata())!, "id", shows(1, 2, 3), shows(2, 1, 4), control);
    });
    assert.deepEqual(await valuesIn(stores, "tickets", "show"), [2, 1, 4]);
  },
};
