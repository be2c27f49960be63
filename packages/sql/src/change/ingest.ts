/** Stores a stream of rows as a table, in one transaction. */
import type { TransactionContext } from "@khonsu/core";
import { stageRows, transferOf } from "@khonsu/core/tables";
import { ownSchema, toRecordBatch } from "@khonsu/core/values";
import type { RecordBatch, Schema } from "apache-arrow";
import { SqlError } from "../sql-error.ts";
import { keyOf } from "../tables/names.ts";
import type { SqlCall, Work } from "../work.ts";
import { fitted } from "./fitted.ts";

/** The table to write, and what to do if it exists or does not exist. */
export interface IngestTarget {
  readonly schema?: string | undefined;
  readonly table: string;
  readonly ifAbsent: "create" | "fail";
  /** "replace" replaces the rows and the definition (TB-2). */
  readonly ifPresent: "append" | "replace" | "fail";
}

/** @returns the number of rows */
export async function ingest(
  work: Work,
  target: IngestTarget,
  batches: AsyncIterable<RecordBatch>,
  call: SqlCall,
): Promise<number> {
  const key = keyOf({ schema: target.schema, name: target.table });
  const isShared = call.transaction !== undefined || call.tx !== undefined;
  const check = async (tx: TransactionContext): Promise<Schema | undefined> => {
    // `listTables` avoids fetching the rows, but would miss earlier writes of the caller's transaction.
    const table = isShared ? await tx.readTable(key) : (await transferOf(tx).listTables({ key }))[0];
    if (table === undefined && target.ifAbsent === "fail") {
      throw new SqlError("KHONSU_TABLE_ABSENT", `There is no table ${JSON.stringify(key)}`);
    }
    if (table !== undefined && target.ifPresent === "fail") {
      throw new SqlError("KHONSU_TABLE_PRESENT", `There is a table ${JSON.stringify(key)} already`);
    }
    return table && ownSchema(table.schema);
  };
  const before = await work.read(call, ({ tx }) => check(tx));
  async function* converted(): AsyncGenerator<RecordBatch, void, undefined> {
    for await (const batch of batches) {
      const rows = toRecordBatch(batch);
      yield before !== undefined && target.ifPresent === "append" ? fitted(rows, before) : rows;
    }
  }
  // Later statements of a transaction have to see the rows, so they stay in memory until its commit.
  const rows = await stageRows(isShared ? {} : work.store, key, converted(), call.signal);
  try {
    await work.write(call, async ({ tx, written }) => {
      const isAbsent = (await check(tx)) === undefined;
      rows.writeIn(tx, { mode: isAbsent ? "write" : target.ifPresent === "append" ? "append" : "replace" });
      written.add(key);
    });
    return rows.numRows;
  } finally {
    await rows.drop();
  }
}
