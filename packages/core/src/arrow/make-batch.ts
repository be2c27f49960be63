/**
 * Makes batches of checked columns without apache-arrow's constructor. The constructor copies the schema and
 * all fields for each batch. For a batch of a few rows that costs more than the rows, and each batch gets
 * another schema object.
 */
import { Data, type DataType, RecordBatch, type Schema, type Struct } from "apache-arrow";

/** Whether a batch of this version of apache-arrow has exactly the properties that `makeBatch` sets. */
function isAsKnown(batch: RecordBatch): boolean {
  return Object.keys(batch).join() === "schema,data,_metadata";
}

let isKnown = false;

/**
 * Set on a batch from `makeBatch`: whether it has passed `checkBatch`. A `WeakSet` of all batches would slow
 * garbage collection down.
 */
export const CHECKED = Symbol("khonsu/checked");

export type MadeBatch = RecordBatch & { [CHECKED]: boolean };

/** The shared empty list for columns without children or variadic buffers. */
const NONE: never[] = [];

/** A column without children. */
export function makeColumn(
  type: DataType,
  length: number,
  nullCount: number,
  buffers: readonly [offsets: unknown, values: unknown, validity: Uint8Array],
): Data {
  return new Data(type, 0, length, nullCount, buffers as never, NONE, undefined, NONE);
}

export function isMade(batch: RecordBatch): batch is MadeBatch {
  return (batch as Partial<MadeBatch>)[CHECKED] !== undefined;
}

/**
 * @param struct the type of a row of `schema`
 * @param columns one per field, of its type, each with `length` rows
 */
export function makeBatch(schema: Schema, struct: Struct, length: number, columns: Data[]): RecordBatch {
  const data = new Data(struct, 0, length, 0, undefined, columns, undefined, NONE);
  if (!isKnown) {
    const built = new RecordBatch(schema, data);
    if (!isAsKnown(built)) return built;
    isKnown = true;
  }
  const batch = Object.create(RecordBatch.prototype);
  batch.schema = schema;
  batch.data = data;
  batch._metadata = new Map();
  batch[CHECKED] = false;
  return batch as RecordBatch;
}
