/** The stores of the suite `threads`, as one thread uses them. Each transaction reads two rows. */
import { DatabaseSync } from "node:sqlite";
import { Khonsu, rowType } from "@khonsu/core";
import { type SharedHandle, SharedKhonsu } from "@khonsu/threads";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { open } from "lmdb";

export type StoreKind = "shared" | "embedded" | "sqlite" | "lmdb";

export interface StoreOrder {
  readonly kind: StoreKind;
  readonly rows: number;
  readonly hasText: boolean;
  readonly directory: string;
  /** Whether this thread creates the data. Each embedded store has its own. */
  readonly isFirst: boolean;
  readonly handle: SharedHandle | undefined;
}

/** Computes the amount to transfer from a balance. */
export type Compute = (balance: number) => number;

export interface Accounts {
  readonly handle?: SharedHandle;
  transfer(from: number, to: number, isWrite: boolean, compute: Compute): Promise<void> | void;
  total(): Promise<number> | number;
  close(): Promise<void> | void;
}

export const BALANCE = 100;

const columns = { id: new Int32(), balance: new Float64() };
const Plain = rowType(columns, { key: "id" });
const Named = rowType({ ...columns, name: new Utf8() }, { key: "id" });

const nameOf = (id: number) => `account ${id % 9973}`;

export function openAccounts(order: StoreOrder): Promise<Accounts> | Accounts {
  if (order.kind === "sqlite") return sqliteAccounts(order);
  return order.kind === "lmdb" ? lmdbAccounts(order) : khonsuAccounts(order);
}

async function khonsuAccounts({ kind, rows, hasText, handle }: StoreOrder): Promise<Accounts> {
  const type = (hasText ? Named : Plain) as typeof Plain;
  const opening = kind === "shared" ? SharedKhonsu : Khonsu;
  const db = await (handle === undefined ? opening.open({ detectLeaks: false }) : SharedKhonsu.join(handle));
  if (handle === undefined) {
    const rowOf = (id: number) => ({ id, balance: BALANCE, ...(hasText && { name: nameOf(id) }) });
    const all = Array.from({ length: rows }, (_, id) => rowOf(id));
    await db.transact((tx) => tx.write("accounts", type.toBatch(all)));
    await db.transact((tx) => tx.table("accounts", type).upsert(rowOf(0)));
  }
  return {
    ...(db instanceof SharedKhonsu && { handle: db.handle }),
    transfer: (from, to, isWrite, compute) =>
      db.transact((tx) => {
        const accounts = tx.table("accounts", type);
        const one = accounts.get(from)!;
        const other = accounts.get(to)!;
        const amount = compute(one.balance);
        if (!isWrite) return;
        one.balance -= amount;
        other.balance += amount;
        accounts.upsert(one);
        accounts.upsert(other);
      }),
    total: () =>
      db.transact((tx) => {
        const balances: Float64Array = tx.read("accounts")!.getChild("balance")!.toArray();
        return balances.reduce((sum, balance) => sum + balance);
      }),
    close: () => db.close(),
  };
}

/** Threads cannot share a database in memory, so it is a mapped file with a write-ahead log. */
function sqliteAccounts({ rows, hasText, directory, isFirst }: StoreOrder): Accounts {
  const db = new DatabaseSync(`${directory}/sqlite`, { timeout: 60_000 });
  db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA mmap_size = 1000000000");
  if (isFirst) {
    db.exec(`CREATE TABLE account (id INTEGER PRIMARY KEY, balance REAL${hasText ? ", name TEXT" : ""});
      WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT ${rows})
      INSERT INTO account SELECT i, ${BALANCE}${hasText ? ", 'account ' || (i % 9973)" : ""} FROM n`);
  }
  const get = db.prepare("SELECT * FROM account WHERE id = ?");
  const put = db.prepare("UPDATE account SET balance = ? WHERE id = ?");
  const [begin, beginWrite, commit] = [
    db.prepare("BEGIN"),
    db.prepare("BEGIN IMMEDIATE"),
    db.prepare("COMMIT"),
  ];
  return {
    transfer: (from, to, isWrite, compute) => {
      (isWrite ? beginWrite : begin).run();
      const one = get.get(from)!.balance as number;
      const other = get.get(to)!.balance as number;
      const amount = compute(one);
      if (isWrite) {
        put.run(one - amount, from);
        put.run(other + amount, to);
      }
      commit.run();
    },
    total: () => db.prepare("SELECT sum(balance) AS total FROM account").get()!.total as number,
    close: () => db.close(),
  };
}

/** A transaction that only reads uses lmdb's cached read snapshot, which may be slightly stale. */
function lmdbAccounts({ rows, hasText, directory, isFirst }: StoreOrder): Accounts {
  type Value = number | [balance: number, name: string];
  const db = open<Value, number>({ path: `${directory}/lmdb`, noSync: true, keyEncoding: "uint32" });
  const balanceOf = (value: Value) => (typeof value === "number" ? value : value[0]);
  const plus = (value: Value, amount: number): Value =>
    typeof value === "number" ? value + amount : [value[0] + amount, value[1]];
  if (isFirst) {
    db.transactionSync(() => {
      for (let id = 0; id < rows; id++) db.putSync(id, hasText ? [BALANCE, nameOf(id)] : BALANCE);
    });
  }
  const body: Accounts["transfer"] = (from, to, isWrite, compute) => {
    const one = db.get(from)!;
    const other = db.get(to)!;
    const amount = compute(balanceOf(one));
    if (!isWrite) return;
    db.putSync(from, plus(one, -amount));
    db.putSync(to, plus(other, amount));
  };
  return {
    transfer: (from, to, isWrite, compute) =>
      isWrite ? db.transactionSync(() => body(from, to, true, compute)) : body(from, to, false, compute),
    total: () =>
      db.transactionSync(() => [...db.getRange()].reduce((sum, { value }) => sum + balanceOf(value), 0)),
    close: () => db.close(),
  };
}
