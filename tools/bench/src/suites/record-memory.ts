/** The memory of a small record, as a row of one table and under a key of its own. */
import { Khonsu, RowCodec, rowType, type Transaction } from "@khonsu/core";
import { Field, Float64, Int32, Schema } from "apache-arrow";
import type { Detail } from "../report/row.ts";
import { usedBytes } from "../used-bytes.ts";

const Account = rowType({ id: new Int32(), balance: new Float64() }, { key: "id" });
const CODEC = new RowCodec(new Schema([new Field("id", new Int32()), new Field("balance", new Float64())]));

type Write = (tx: Transaction, id: number) => void;

const LAYOUTS: Readonly<Record<string, Write>> = {
  "a row of one table": (tx, id) => tx.table("accounts", Account).upsert({ id, balance: id }),
  "a key of its own": (tx, id) => tx.write(`accounts/${id}`, CODEC.toBatch([{ id, balance: id }])),
};

export async function recordMemory(records: number): Promise<Detail[]> {
  const details: Detail[] = [];
  for (const [layout, write] of Object.entries(LAYOUTS)) {
    const bytes = Math.round((await bytesOf(write, records)) / records);
    details.push({ "a record of 12 bytes as": layout, records, "bytes each": bytes });
  }
  return details;
}

async function bytesOf(write: Write, records: number): Promise<number> {
  await using db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => tx.defineTable("accounts", Account));
  const before = await usedBytes();
  for (let id = 0; id < records; id++) await db.transact((tx) => write(tx, id));
  return (await usedBytes()) - before;
}
