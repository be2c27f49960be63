/** Makes one table of the rows of several keys. */

import {
  type Data,
  DataType,
  Dictionary,
  DurationMicrosecond,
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
} from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { areInterchangeable } from "@khonsu/core/tables";
import { concatWidening, sameSchema } from "@khonsu/core/values";
import { SqlError } from "../sql-error.ts";
import { columnsOf, sameSqlColumns } from "./columns.ts";
import { slicesOf } from "./many-keys.ts";

/** The column that holds the key of each row. */
export const KEY_COLUMN = "_key";
/** The engine takes over a millisecond to load a batch, far longer than it takes to copy this many bytes. */
const COPIED_BYTES_MAX = 2 ** 15;

export interface KeyRows {
  readonly key: string;
  readonly batch: RecordBatch;
}

/**
 * @param keys at least one
 * @throws SqlError `KHONSU_SQL_INVALID` if they have different columns
 */
export async function combineKeys(
  prefix: string,
  keys: readonly KeyRows[],
): Promise<{ schema: Schema; batches: RecordBatch[] }> {
  const batches: RecordBatch[] = [];
  for await (const some of slicesOf(keys)) {
    for (const each of some) checkColumns(prefix, keys[0]!, each);
    batches.push(...groupsOf(some).map(batchOf));
  }
  return { schema: commonSchema(batches), batches };
}

/** Groups consecutive small values that have the same Arrow types. */
function groupsOf(keys: readonly KeyRows[]): KeyRows[][] {
  const groups: KeyRows[][] = [];
  let open: Schema | undefined;
  for (const each of keys) {
    const { data, schema } = each.batch;
    const isSmall = data.byteLength + dictionaryBytes(data) <= COPIED_BYTES_MAX;
    if (isSmall && open !== undefined && areInterchangeable(open, schema)) groups.at(-1)!.push(each);
    else groups.push([each]);
    open = isSmall ? schema : undefined;
  }
  return groups;
}

/** `byteLength` leaves these out. */
function dictionaryBytes({ children, dictionary }: Data): number {
  return children.reduce((sum, child) => sum + dictionaryBytes(child), dictionary?.byteLength ?? 0);
}

function checkColumns(prefix: string, first: KeyRows, other: KeyRows): void {
  const [a, b] = [first.batch.schema, other.batch.schema];
  if (sameSchema(a, b) || sameSqlColumns(columnsOf(a), columnsOf(b))) return;
  const why = `${JSON.stringify(first.key)} and ${JSON.stringify(other.key)} have different columns`;
  throw new SqlError(
    "KHONSU_SQL_INVALID",
    `Cannot read all keys that begin with ${JSON.stringify(prefix)} as one table: ${why}`,
  );
}

/** Times whose unit differs between the batches count as microseconds, to which the engine converts them. */
function commonSchema(batches: readonly RecordBatch[]): Schema {
  const fields = batches[0]!.schema.fields.map((field, i) => {
    const { type } = field;
    if (!DataType.isTime(type) && !DataType.isTimestamp(type) && !DataType.isDuration(type)) return field;
    if (batches.every(({ schema }) => schema.fields[i]!.type.unit === type.unit)) return field;
    if (DataType.isDuration(type)) return field.clone({ type: new DurationMicrosecond() });
    if (DataType.isTime(type))
      return type.unit === TimeUnit.NANOSECOND ? field : field.clone({ type: new TimeMicrosecond() });
    return type.timezone ? field.clone({ type: new TimestampMicrosecond(type.timezone) }) : field;
  });
  return new Schema(fields);
}

/** A schema refuses two dictionaries with one id, and those of stored batches are numbered from 0. */
const KEY_TYPE = new Dictionary(new Utf8(), new Int32(), 2 ** 31 - 1);

/** The rows of a group, with a first column that has the key of each row. */
function batchOf(group: readonly KeyRows[]): RecordBatch {
  const rows = concatWidening(group.map(({ batch }) => batch));
  const length = group.reduce((sum, { batch }) => sum + batch.numRows, 0);
  const data = new Int32Array(length);
  let start = 0;
  for (const [i, { batch }] of group.entries()) {
    data.fill(i, start, start + batch.numRows);
    start += batch.numRows;
  }
  const names = group.map(({ key }) => key);
  const dictionary = vectorFromArray(names, new Utf8());
  const keys = makeData({ type: KEY_TYPE, length, nullCount: 0, data, dictionary });
  const schema = new Schema([new Field(KEY_COLUMN, KEY_TYPE, false), ...rows.schema.fields]);
  return uncheckedBatch(schema, [keys, ...rows.data.children], length);
}
