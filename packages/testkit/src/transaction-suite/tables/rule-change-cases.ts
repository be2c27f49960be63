/** Changes of rules, and rules under concurrent writers (TB-23, TB-25 and TB-26). */
import assert from "node:assert/strict";
import { optional, rowType, serial, type TransactionContext, withDefault } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { defineTables, internalsOf, verifyReferences } from "@khonsu/core/tables";
import { interleave } from "../interleave.ts";
import { type Cases, deleteAll, rejectsWith, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { codeOfCall, LEVELS, VIOLATED } from "./orders.ts";
import { openShows, PlainTicket, Show, showsOf, Ticket, ticketsOf, valuesIn } from "./shows.ts";

const MISMATCH = "KHONSU_SCHEMA_MISMATCH";
type Step = (tx: TransactionContext) => unknown;

/** The first step is verified before the other commits. Returns the attempts of the first, or its error. */
function race(
  stores: SuiteStores,
  isolation: (typeof LEVELS)[number],
  first: Step,
  other: Step,
  onConflict?: "replace",
) {
  const before = async (tx: TransactionContext) => {
    await first(tx);
    await verifyReferences(tx);
  };
  const plan = { before, other: async (tx: TransactionContext) => void (await other(tx)), after: () => {} };
  const options = { isolation, ...(onConflict && { onConflict }) };
  return interleave(stores, { ...plan, options, otherOptions: { isolation } }).catch(
    (error) => error.code ?? error,
  );
}

const book: Step = (tx) => ticketsOf(tx).insert({ show: 1, price: 1 });
const cancel: Step = (tx) => showsOf(tx).delete(1);
const rulesOf = async (stores: SuiteStores, table: string) =>
  (await run(stores, (tx) => tx.describeTable(table)))?.rules;

export const RULE_CHANGE_CASES: Cases = {
  "TB-23: a child and the deletion of its parent leave no orphan, at any level": async (stores) => {
    for (const level of LEVELS) {
      await openShows(stores);
      assert.equal(await race(stores, level, book, cancel), VIOLATED, level);
      await openShows(stores);
      assert.equal(await race(stores, level, cancel, book), VIOLATED, level);
      await openShows(stores, { onDelete: "cascade" });
      assert.equal(await race(stores, level, cancel, book), 2, level);
      assert.deepEqual(await valuesIn(stores, "tickets", "id"), []);
      await openShows(stores);
      assert.equal(
        await race(stores, level, book, (tx) => tx.write("shows", Show.toBatch([]))),
        VIOLATED,
        level,
      );
    }
  },

  "TB-23: a child conflicts neither with an update of its parent nor with another child": async (stores) => {
    await openShows(stores);
    const rename: Step = (tx) => showsOf(tx).update(1, { title: "New" });
    for (const level of LEVELS) {
      assert.equal(await race(stores, level, book, rename), 1, level);
      assert.equal(await race(stores, level, rename, book), 1, level);
      assert.equal(await race(stores, level, book, book), 1, level);
    }
  },

  "TB-25: two updates that each pass a check cannot break it together, whatever their policy": async (
    stores,
  ) => {
    const Span = rowType(
      { id: new Int32(), low: new Int32(), high: new Int32() },
      { key: "id", checks: { ordered: ["low", "<", { column: "high" }] } },
    );
    const set =
      (changes: object): Step =>
      (tx) =>
        tx.table("spans", Span).update(1, changes);
    for (const level of LEVELS) {
      await run(stores, (tx) => tx.table("spans", Span).upsert({ id: 1, low: 0, high: 10 }));
      assert.equal(await race(stores, level, set({ low: 7 }), set({ high: 3 }), "replace"), VIOLATED, level);
    }
  },

  "TB-26: a new rule holds against a concurrent writer, whichever commits first": async (stores) => {
    const rules = [
      { checks: { small: ["price", "<", 5] } },
      { references: { ofShow: { on: ["show"], table: "shows" } } },
    ] as const;
    const write: Step = (tx) => tx.table("tickets", PlainTicket).upsert({ id: 2, show: 9, price: 9 });
    for (const level of LEVELS)
      for (const rule of rules)
        for (const isWriteFirst of [true, false]) {
          await stores.settle(deleteAll(stores.first));
          await run(stores, async (tx) => {
            await showsOf(tx).insert({ id: 1, title: "" });
            await tx.table("tickets", PlainTicket).insert({ id: 1, show: 1, price: 1 });
            await tx.defineTable("tickets", PlainTicket);
          });
          const define: Step = (tx) => tx.defineTable("tickets", { key: "id", ...rule });
          const [first, other] = isWriteFirst ? [write, define] : [define, write];
          assert.equal(
            await race(stores, level, first, other, "replace"),
            VIOLATED,
            `${level} ${isWriteFirst}`,
          );
        }
  },

  "TB-26: defineTable verifies the rows, adds what is missing and removes nothing": async (stores) => {
    await openShows(stores);
    await run(stores, book);
    const version = await run(stores, (tx) => tx.version("tickets"));
    await run(stores, (tx) =>
      Promise.all([
        tx.defineTable("tickets", Ticket),
        tx.defineTable("tickets", PlainTicket),
        tx.defineTable("shows", Show),
      ]),
    );
    assert.equal(await run(stores, (tx) => tx.version("tickets")), version);
    assert.deepEqual((await rulesOf(stores, "shows"))?.referrers, ["tickets"]);
    await run(stores, async (tx) => {
      const add = (options: object) => codeOfCall(() => tx.defineTable("tickets", { key: "id", ...options }));
      assert.equal(await add({ checks: { dear: ["price", ">", 5] } }), VIOLATED);
      assert.equal(await add({ checks: { notFree: ["price", ">", -5] } }), MISMATCH);
      assert.equal(await add({ checks: { odd: ["price", "=", "many"] } }), MISMATCH);
      assert.equal(await add({ references: { other: { on: ["state"], table: "shows" } } }), MISMATCH);
      assert.equal(
        await add({ references: { other: { on: ["state"], table: "shows", to: ["title"] } } }),
        MISMATCH,
      );
      assert.equal(await add({ references: { other: { on: ["price"], table: "absent" } } }), MISMATCH);
      assert.equal(
        await add({ references: { other: { on: ["price"], table: "shows", onDelete: "set null" } } }),
        MISMATCH,
      );
      assert.equal(await add({ defaults: { state: { kind: "now" } } }), MISMATCH);
      assert.equal(await add({ references: { other: { on: ["price"], table: "shows" } } }), undefined);
    });
    const { references, checks } = (await rulesOf(stores, "tickets"))!;
    assert.deepEqual(
      [...references, ...checks].map(({ name }) => name),
      ["ofShow", "other", "notFree"],
    );
  },

  "TB-26: a new required column with a default fills the rows": async (stores) => {
    await openShows(stores);
    await run(stores, book);
    const Wider = rowType(
      { id: new Int32(), title: new Utf8(), hall: withDefault(new Utf8(), "main"), number: serial() },
      { key: "id" },
    );
    await run(stores, (tx) => tx.defineTable("shows", Wider));
    assert.deepEqual(await valuesIn(stores, "shows", "hall", "number"), [
      ["main", 1],
      ["main", 2],
      ["main", 3],
    ]);
    await rejectsWith(run(stores, cancel), VIOLATED);
  },

  "TB-26: rules follow renamed columns, indexes and tables, and keep what they need": async (stores) => {
    await openShows(stores, { onDelete: "cascade" });
    await run(stores, book);
    await run(stores, async (tx) => {
      assert.equal(await codeOfCall(() => tx.alterTable("tickets", { drop: ["price"] })), MISMATCH);
      await tx.alterTable("shows", { rename: { id: "number" } });
      await tx.alterTable("tickets", {
        rename: { id: "no", show: "of", price: "cost" },
        renameIndexes: { ofShow: "byShow" },
        drop: ["at"],
      });
      await tx.alterTable("tickets", { dropIndexes: ["byShow"] });
    });
    await run(stores, (tx) => internalsOf(tx).batchTable("shows").rename("events"));
    await run(stores, (tx) => internalsOf(tx).batchTable("tickets").rename("seats"));
    const insert = (row: Record<string, number>) =>
      codeOfCall(() => run(stores, (tx) => tx.table("seats").insert(row)));
    assert.deepEqual(
      [await insert({ of: 9, cost: 1 }), await insert({ of: 2, cost: 0 }), await insert({ of: 2, cost: 1 })],
      [VIOLATED, VIOLATED, undefined],
    );
    await run(stores, (tx) => tx.table("events").delete(1));
    assert.deepEqual(await valuesIn(stores, "seats", "of"), [2]);
    assert.ok(((await valuesIn(stores, "seats", "no"))[0] as number) > 1);
  },

  "TB-26: a dropped rule frees its parent, and defineTable does not bring it back unnoticed": async (
    stores,
  ) => {
    await openShows(stores);
    await run(stores, (tx) =>
      tx.alterTable("tickets", { dropRules: ["ofShow", "notFree"], dropDefaults: ["id", "state", "at"] }),
    );
    assert.deepEqual(
      [await rulesOf(stores, "shows"), await rulesOf(stores, "tickets")],
      [undefined, undefined],
    );
    assert.deepEqual((await run(stores, (tx) => tx.describeTable("tickets")))?.indexes, {});
    await rejectsWith(
      run(stores, (tx) => tx.defineTable("tickets", Ticket)),
      MISMATCH,
    );
    await run(stores, (tx) => tx.defineTable("tickets", Ticket, { reuseNames: true }));
    await run(stores, (tx) => [tx.delete("tickets"), tx.delete("shows")]);
    assert.equal(await run(stores, (tx) => tx.has("shows")), false);
  },

  "TB-26: tables that refer to each other are defined and filled in one transaction": async (stores) => {
    const referring = (table: string) =>
      rowType(
        { id: serial(), other: optional(new Int32()) },
        { key: "id", references: { toOther: { on: ["other"], table, onDelete: "cascade" } } },
      );
    await run(stores, async (tx) => {
      await defineTables(tx, [
        ["a", referring("b") as never],
        ["b", referring("a") as never],
      ]);
      await tx.table("a", referring("b")).insert({ id: 1, other: 1 });
      await tx.table("b", referring("a")).insert({ id: 1, other: 1 });
    });
    await run(stores, (tx) => tx.table("a").delete(1));
    assert.deepEqual(await valuesIn(stores, "b", "id"), []);
  },
};
