/** What generated keys, references and checks cost an insert, and whether they make it retry. */
import { DatabaseSync } from "node:sqlite";
import { Khonsu, type MaybePromise, rowType, serial, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { connectCluster } from "@khonsu/transport-connect";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { startCluster } from "../cluster/test-cluster.ts";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import { concurrently } from "../concurrently.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const ACCOUNTS = 1000;
const CALLERS = 64;

const Account = rowType({ id: new Int32(), visits: new Int32() }, { key: "id" });
const Entry = rowType(
  { id: serial(), account: new Int32(), cents: new Int32(), note: new Utf8() },
  {
    key: "id",
    references: { ofAccount: { on: ["account"], table: "accounts" } },
    checks: { notZero: ["cents", "<>", 0] },
  },
);

interface Store {
  transact<T>(body: (tx: TransactionContext) => MaybePromise<T>): Promise<T>;
}

async function fill(store: Store): Promise<void> {
  await store.transact(async (tx) => {
    await tx.defineTable("accounts", Account);
    await tx.defineTable("entries", Entry);
    for (let id = 0; id < ACCOUNTS; id++) tx.table("accounts", Account).upsert({ id, visits: 0 });
  });
}

const accountOf = (count: number) => (count * 7919) % ACCOUNTS;

const khonsu: Subject = {
  name: "khonsu serializable",
  async prepare() {
    const db = await Khonsu.open();
    await fill(db);
    let count = 0;
    const insert = (tx: TransactionContext) =>
      tx.table("entries", Entry).insert({ account: accountOf(count++), cents: 250, note: "ticket" });
    async function run(operations: number): Promise<void> {
      for (let i = 0; i < operations; i++) await db.transact(insert);
    }
    return { run, close: () => db.close() };
  },
};

/** `AUTOINCREMENT` never reuses a key, and the index is the one that a reference gets in Khonsu. */
const SQLITE_TABLES = `
  PRAGMA foreign_keys = ON;
  CREATE TABLE accounts (id INTEGER PRIMARY KEY, visits INTEGER NOT NULL);
  CREATE TABLE entries (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    account INTEGER NOT NULL REFERENCES accounts,
    cents INTEGER NOT NULL CHECK (cents <> 0),
    note TEXT NOT NULL
  );
  CREATE INDEX ofAccount ON entries (account);
`;

const sqlite: Subject = {
  name: "node:sqlite in memory",
  async prepare() {
    const db = new DatabaseSync(":memory:");
    db.exec(SQLITE_TABLES);
    for (let id = 0; id < ACCOUNTS; id++) db.exec(`INSERT INTO accounts VALUES (${id}, 0)`);
    const insert = db.prepare("INSERT INTO entries (account, cents, note) VALUES (?, ?, ?)");
    let count = 0;
    function run(operations: number): void {
      for (let i = 0; i < operations; i++) insert.run(accountOf(count++), 250, "ticket");
    }
    return { run, close: () => db.close() };
  },
};

export function insertCase(operations: number): BenchCase {
  const name = "insert with a generated key, a reference and a check, in memory";
  return { name, operations, subjects: [khonsu, sqlite] };
}

/** Each transaction yields before it commits, so that those of an embedded store overlap too. */
export async function childrenOfBusyParent(where: string, store: Store, inserts: number): Promise<Detail> {
  await fill(store);
  const count = { inserts: 0, updates: 0, attempts: 0 };
  const commit = async (kind: "inserts" | "updates", write: (tx: TransactionContext) => unknown) => {
    await store.transact(async (tx) => {
      count.attempts++;
      await write(tx);
    });
    count[kind]++;
  };
  const insert = (tx: TransactionContext) =>
    tx.table("entries", Entry).insert({ account: 0, cents: 250, note: "ticket" });
  const update = (tx: TransactionContext) =>
    tx.table("accounts", Account).update(0, { visits: count.updates });
  let isOver = false;
  async function keepUpdating(): Promise<void> {
    while (!isOver) await commit("updates", update);
  }
  const started = performance.now();
  const inserting = Promise.resolve(concurrently(CALLERS, () => commit("inserts", insert))(inserts, []));
  await Promise.all([keepUpdating(), inserting.finally(() => (isOver = true))]);
  const seconds = (performance.now() - started) / 1000;
  const stored = await store.transact((tx) => tx.table("entries", Entry).count());
  if (stored !== inserts) throw new Error(`${inserts} inserts have left ${stored} rows`);
  return {
    case: `${CALLERS} callers insert children of a parent that another keeps updating, ${where}`,
    "inserts a second": Math.round(inserts / seconds),
    "updates a second": Math.round(count.updates / seconds),
    retries: count.attempts - count.inserts - count.updates,
  };
}

async function onNode(inserts: number): Promise<Detail> {
  const node = await startCluster((directory) => khonsuCluster(directory, 1));
  try {
    await using client = await connectCluster({ addresses: [...node.addresses] });
    return await childrenOfBusyParent("on a node", client, inserts);
  } finally {
    await node.close();
  }
}

export async function rules({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const operations = quick ? 50_000 : 100_000;
  const rows = await compare([insertCase(operations)], { suite: "rules", rounds: quick ? 5 : 9, progress });
  await using db = await Khonsu.open();
  const details = [await childrenOfBusyParent("embedded", db, operations), await onNode(operations / 5)];
  return { rows, details };
}
