/** The page of the suite `live`: one table in Khonsu and in Dexie, on IndexedDB with strict durability. */
/// <reference lib="dom" />
import { Khonsu, rowType } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { Dexie } from "dexie";

const Account = rowType({ id: new Int32(), owner: new Utf8(), balance: new Float64() }, { key: "id" });

type Change = (id: number, balance: number) => Promise<unknown>;

const accounts = (count: number) =>
  Array.from({ length: count }, (_, id) => ({ id, owner: `owner ${id}`, balance: 0 }));

const OPEN = {
  async khonsu(count: number): Promise<Change> {
    const db = await Khonsu.open({ storage: await LevelStorage.open("bench") });
    await db.transact((tx) => {
      tx.defineTable("accounts", Account);
      for (const row of accounts(count)) tx.table("accounts", Account).upsert(row);
    });
    return (id, balance) => db.transact((tx) => tx.table("accounts", Account).update(id, { balance }));
  },
  async dexie(count: number): Promise<Change> {
    const db = new Dexie("bench", { chromeTransactionDurability: "strict" });
    db.version(1).stores({ accounts: "id" });
    await db.table("accounts").bulkAdd(accounts(count));
    return (id, balance) => db.table("accounts").update(id, { balance });
  },
};

export type Library = keyof typeof OPEN;

let change: Change;
let rows = 0;
let done = 0;

export async function open(library: Library, count: number): Promise<void> {
  rows = count;
  change = await OPEN[library](count);
}

/** Changes scattered rows one after the other, and returns the time of each change in microseconds. */
export async function run(operations: number): Promise<number[]> {
  const latencies: number[] = [];
  for (let i = 0; i < operations; i++) {
    const started = performance.now();
    await change((++done * 7919) % rows, done);
    latencies.push((performance.now() - started) * 1000);
  }
  return latencies;
}
