/** Reads what a statement names as a table: the rows of one key, or of all keys with a prefix. */

import type { CommitTimestamp, MaybePromise } from "@khonsu/core";
import { uncheckedBatch } from "@khonsu/core/internal";
import { batchTableOf } from "@khonsu/core/tables";
import { sameSchema, toRecordBatch } from "@khonsu/core/values";
import {
  DataType,
  Dictionary,
  Field,
  Int32,
  makeData,
  type RecordBatch,
  Schema,
  TimeMicrosecond,
  TimestampMicrosecond,
  TimeUnit,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { SqlError } from "../sql-error.ts";
import { readCatalog } from "./catalog.ts";
import { columnsOf, sameSqlColumns } from "./columns.ts";
import { withCatalog } from "./listing.ts";
import type { TableRef } from "./names.ts";
import type { Snapshot } from "./snapshot.ts";

/** The column that holds the key of each row in a table of several keys. */
export const KEY_COLUMN = "_key";

export interface TableValue {
  readonly schema: Schema;
  readonly batches: readonly RecordBatch[];
  /** The same for the same rows; undefined if they are not committed. */
  readonly identity: string | undefined;
  /** Set if these are all committed rows of one key. */
  readonly of?: { readonly key: string; readonly version: number } | undefined;
}

export function identityOf(key: string, version: number): string {
  return JSON.stringify([key, version]);
}

export async function readValue(snapshot: Snapshot, ref: TableRef): Promise<TableValue | undefined> {
  snapshot.reads?.push(ref);
  if (ref.isList) {
    const rows = await withCatalog(snapshot, (tx) => readCatalog(tx, ref.view));
    return { schema: rows.schema, batches: [rows], identity: undefined };
  }
  return ref.prefix === undefined ? readKey(snapshot, ref.key) : readPrefix(snapshot, ref.prefix);
}

/**
 * A value with its version, which identifies it in the cache. Under read committed a commit can come between
 * two reads: the value is then read last, so that a write is certified against it, and has no version (SQ-3).
 */
async function versioned<T>(
  { tx, written }: Snapshot,
  key: string,
  read: () => MaybePromise<T>,
): Promise<readonly [value: T, version: CommitTimestamp | undefined]> {
  if (written.has(key) || batchTableOf(tx, key)?.isWritten) return [await read(), undefined];
  const version = await tx.version(key);
  const value = await read();
  return version === (await tx.version(key)) ? [value, version] : [await read(), undefined];
}

async function readKey(snapshot: Snapshot, key: string): Promise<TableValue | undefined> {
  const [table, version] = await versioned(snapshot, key, () => snapshot.tx.readTable(key));
  if (table === undefined) return undefined;
  // The store may have another copy of apache-arrow.
  const batches = (table.batches.length === 0 ? [table] : table.batches).map(toRecordBatch);
  return {
    schema: batches[0]!.schema,
    batches,
    identity: version === undefined ? undefined : identityOf(key, version),
    of: version === undefined ? undefined : { key, version },
  };
}

async function readPrefix(snapshot: Snapshot, prefix: string): Promise<TableValue | undefined> {
  const { tx } = snapshot;
  const keys: string[] = [];
  for await (const [key] of tx.scan({ prefix })) keys.push(key);
  const values = await Promise.all(keys.map((key) => versioned(snapshot, key, () => tx.read(key))));
  const found = values.flatMap(([batch, version], i) =>
    batch === undefined ? [] : [[keys[i]!, toRecordBatch(batch), version] as const],
  );
  const [first] = found;
  if (first === undefined) return undefined;
  const columns = columnsOf(first[1].schema);
  const other = found.find(
    ([, { schema }]) => !sameSchema(first[1].schema, schema) && !sameSqlColumns(columns, columnsOf(schema)),
  );
  if (other !== undefined) {
    const why = `${JSON.stringify(first[0])} and ${JSON.stringify(other[0])} have different columns`;
    throw new SqlError(
      "KHONSU_SQL_INVALID",
      `Cannot read all keys that begin with ${JSON.stringify(prefix)} as one table: ${why}`,
    );
  }
  const isCommitted = found.every(([, , version]) => version !== undefined);
  const versions = isCommitted ? found.map(([key, , version]) => [key, version]) : undefined;
  const batches = found.map(([key, batch]) => withKey(key, batch));
  return { schema: commonSchema(batches), batches, identity: versions && JSON.stringify(versions) };
}

/** Times whose unit differs between the batches count as microseconds, to which the engine converts them. */
function commonSchema(batches: readonly RecordBatch[]): Schema {
  const fields = batches[0]!.schema.fields.map((field, i) => {
    const { type } = field;
    if (!DataType.isTime(type) && !DataType.isTimestamp(type)) return field;
    if (batches.every(({ schema }) => schema.fields[i]!.type.unit === type.unit)) return field;
    if (DataType.isTime(type))
      return type.unit === TimeUnit.NANOSECOND ? field : field.clone({ type: new TimeMicrosecond() });
    return type.timezone ? field.clone({ type: new TimestampMicrosecond(type.timezone) }) : field;
  });
  return new Schema(fields);
}

/** A schema refuses two dictionaries with one id, and those of stored batches are numbered from 0. */
const KEY_TYPE = new Dictionary(new Utf8(), new Int32(), 2 ** 31 - 1);

/** The batch with a first column that has the key in each row. */
function withKey(key: string, batch: RecordBatch): RecordBatch {
  const field = new Field(KEY_COLUMN, KEY_TYPE, false);
  const schema = new Schema([field, ...batch.schema.fields]);
  const length = batch.numRows;
  const keys = makeData({
    type: KEY_TYPE,
    length,
    nullCount: 0,
    data: new Int32Array(length),
    dictionary: vectorFromArray([key], new Utf8()),
  });
  return uncheckedBatch(schema, [keys, ...batch.data.children], length);
}
