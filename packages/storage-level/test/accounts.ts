/** A table with every kind of index that is large enough for files, and random changes of it. */
import { createHash } from "node:crypto";
import { type Khonsu, optional, rowType, type Transaction } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { Float64, Int32, Utf8 } from "apache-arrow";

export const Account = rowType(
  {
    id: new Utf8(),
    code: new Int32(),
    region: new Int32(),
    balance: new Float64(),
    note: optional(new Utf8()),
  },
  { key: "id", indexes: { byCode: { on: ["code"], unique: true }, byRegion: { on: ["region", "balance"] } } },
);

export const idOf = (number: number) => `account ${Math.imul(number, 0x9e3779b1) >>> 0}`;

export function accountsFrom(first: number, count: number, balance = 0) {
  return Array.from({ length: count }, (_, i) => {
    const number = first + i;
    const note = number % 7 === 0 ? null : `note ${number}`.padEnd(60, ".");
    return { id: idOf(number), code: -number, region: number % 50, balance, note };
  });
}

export async function createAccounts(db: Khonsu, count: number): Promise<void> {
  await db.transact((tx) => addAccounts(tx, count));
}

function addAccounts(tx: Transaction, count: number): void {
  tx.defineTable("accounts", Account);
  tx.append("accounts", Account.toBatch(accountsFrom(0, count)));
}

/** The same endless commits in every process. */
export function* historyOfAccounts(): Generator<Change, undefined> {
  yield (tx) => addAccounts(tx, 20_000);
  const next = changesOfAccounts(new Prng(process.env.KHONSU_SEED ?? "accounts"), 20_000);
  for (;;) yield next();
}

export type Change = (tx: Transaction) => unknown;

/** Returns a function that makes the next change. Each of them changes some row. */
export function changesOfAccounts(random: Prng, count: number): () => Change {
  let next = count;
  let version = 0;
  const table = (tx: Transaction) => tx.table("accounts", Account);
  const added = (rows: number) => {
    next += rows;
    return accountsFrom(next - rows, rows);
  };
  return () => {
    const balance = ++version;
    const choice = random.integer(0, 100);
    const some = Array.from({ length: random.integer(1, 400) }, () => random.integer(0, next));
    const [row] = added(1);
    const rest = ((): Change => {
      if (choice < 45)
        return (tx) => some.map((n) => table(tx).get(idOf(n)) && table(tx).update(idOf(n), { balance }));
      if (choice < 60) return (tx) => some.map((n) => table(tx).delete(idOf(n)));
      if (choice < 65) return (tx) => table(tx).by("byCode").page({ limit: 1 });
      if (choice < 72) return (tx) => accountsFrom(some[0]!, 5000).map(({ id }) => table(tx).delete(id));
      if (choice < 80) {
        const rows = accountsFrom(Math.max(0, some[0]! - 900), Math.min(900, some[0]! + 1), balance);
        return (tx) => tx.upsert("accounts", Account.toBatch(rows), { keyColumn: "id" });
      }
      const rows = added(choice < 90 ? some.length : 16 * some.length);
      if (choice < 98) return (tx) => tx.append("accounts", Account.toBatch(rows));
      return (tx) => tx.write("accounts", Account.toBatch([...accountsFrom(0, 6000, balance), ...rows]));
    })();
    return (tx) => {
      rest(tx);
      table(tx).upsert(row!);
    };
  };
}

/** A hash of all rows in the order of their ids. */
export function digestOf(db: Khonsu): Promise<string> {
  return db.transact((tx) => {
    const hash = createHash("sha1");
    const rows = tx.read("accounts");
    for (const column of rows?.data.children ?? []) {
      const { values, valueOffsets, length } = column;
      const [from, to] = valueOffsets === undefined ? [0, length] : [valueOffsets[0], valueOffsets[length]];
      hash.update(values.subarray(from, to)).update(`${column.nullCount}`);
    }
    return `${rows?.numRows} rows, ${hash.digest("hex")}`;
  });
}
