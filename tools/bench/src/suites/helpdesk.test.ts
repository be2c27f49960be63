/** Khonsu and SQLite do the same work in the suite `helpdesk`, and its checks find wrong data. */
import { Khonsu, type TransactionContext } from "@khonsu/core";
import { expect, onTestFinished, test } from "vitest";
import { audit } from "../helpdesk/audit.ts";
import { type Database, drive, execute } from "../helpdesk/desk.ts";
import { embeddedDatabase } from "../helpdesk/khonsu/databases.ts";
import { sqliteDatabase } from "../helpdesk/peers/sqlite.ts";
import { type DeskRequest, KINDS } from "../helpdesk/requests.ts";
import { CUSTOMERS, REQUESTS, withoutTimes } from "../helpdesk/sample.ts";
import { TABLES } from "../helpdesk/schema.ts";

const RUN = { customers: CUSTOMERS, seconds: 0.1, callers: 2, seed: 1, isWatched: true };

async function loaded(database: Database): Promise<Database> {
  onTestFinished(() => database.close());
  await database.load(CUSTOMERS);
  return database;
}

test("the transactions have equal results on Khonsu and SQLite, and both enforce the rules", async () => {
  const databases = [await loaded(embeddedDatabase(await Khonsu.open())), await loaded(sqliteDatabase())];
  const [khonsu, sqlite] = await Promise.all(databases.map((each) => execute(each, REQUESTS)));
  expect(withoutTimes(sqlite)).toEqual(withoutTimes(khonsu));
  expect(new Set(REQUESTS.map(({ kind }) => kind))).toEqual(new Set(KINDS));
  const ticket = "customer-1/1";
  const refused: DeskRequest[] = [
    { kind: "reply", input: { ticket, author: "agent-1", body: "" } },
    { kind: "triage", input: { ticket, agent: "nobody", status: "solved", tag: "" } },
    {
      kind: "openTicket",
      input: { subject: "", description: "", customer: "customer-1", agent: "agent-1", priority: 5 },
    },
  ];
  for (const database of databases)
    for (const request of refused)
      await expect(database.call(request)).rejects.toThrow(/constraint|check|refer/i);
});

test("the audit finds a wrong counter and a lost transaction", async () => {
  const db = await Khonsu.open();
  const database = await loaded(embeddedDatabase(db));
  const before = await database.contents();
  const { acknowledged, updates } = await drive(database, RUN);
  expect(updates).toBeGreaterThan(0);
  const contents = await database.contents();
  audit(contents, before, acknowledged);
  for (const kind of ["reply", "openTicket", "triage"] as const) {
    const more = { ...acknowledged, [kind]: acknowledged[kind] + 1 };
    expect(() => audit(contents, before, more)).toThrow("against those acknowledged");
  }
  // The audit names only the first violation, so each damage is to something that it checks earlier.
  const damages: [string, (tx: TransactionContext) => unknown][] = [
    ["the comments of", (tx) => tx.table("comments", TABLES.comments).delete(["customer-9/1", 1])],
    ["the tickets of", (tx) => tx.table("customers", TABLES.customers).update("customer-9", { tickets: 0 })],
    ["the open tickets", (tx) => tx.table("agents", TABLES.agents).update("agent-1", { open_tickets: 1e6 })],
  ];
  for (const [violation, damage] of damages) {
    await db.transact(damage);
    const damaged = await database.contents();
    expect(() => audit(damaged, before, acknowledged)).toThrow(violation);
  }
});

test("a subscription whose tables disagree fails the run", async () => {
  const db = await Khonsu.open();
  const database = await loaded(embeddedDatabase(db));
  await db.transact((tx) => tx.table("comments", TABLES.comments).delete(["customer-1/1", 3]));
  await expect(drive(database, RUN)).rejects.toThrow("the latest comment of the watched customer-1/1");
});
