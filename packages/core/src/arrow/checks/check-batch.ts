/**
 * Checks that a batch agrees with its schema and its number of rows. It compares the sizes of buffers, in
 * O(columns), and does not read offsets or indices in the middle of a buffer. apache-arrow does not check
 * them at all, so a buffer that is too short would only show up much later, as undefined or null values.
 */

import type { Data, DataType, Dictionary, RecordBatch, Schema } from "apache-arrow";
import { KhonsuError } from "../../errors.ts";
import { bufferLayoutOf, childTypes, strideOf } from "../layout.ts";
import { CHECKED, isMade, type MadeBatch } from "../make-batch.ts";
import { storedName } from "../schema.ts";
import { typeText } from "../type-text.ts";
import { checkType } from "./check-type.ts";

/** The batches that have passed the check. Batches from `makeBatch` record this in a field instead. */
const checked = new WeakSet<RecordBatch>();

/** Whether the batch has passed `checkBatch`. */
export function isChecked(batch: unknown): boolean {
  return (batch as Partial<MadeBatch> | undefined)?.[CHECKED] ?? checked.has(batch as RecordBatch);
}

/** Marks a batch as checked. For batches that were built from checked columns. */
export function assertChecked(batch: RecordBatch): void {
  if (isMade(batch)) batch[CHECKED] = true;
  else checked.add(batch);
}

/**
 * Checks a batch. A batch that has passed is not checked again.
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if it has no columns, duplicate column names, a column whose
 * length or type differs from the batch's, or a buffer too short for its rows; `KHONSU_UNSUPPORTED_TYPE` if a
 * type is not a valid Arrow type
 */
export function checkBatch(batch: RecordBatch): void {
  if (isChecked(batch)) return;
  const { fields } = batch.schema;
  const columns = batch.data.children;
  const names = labelsOf(batch);
  if (columns.length !== fields.length) throw invalid(`it has ${columns.length} of ${fields.length} columns`);
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    const column = columns[i]!;
    const name = names[i]!;
    if (column.length !== batch.numRows) {
      throw invalid(`${name} has ${column.length} rows and the batch has ${batch.numRows}`);
    }
    if (column.type.typeId !== field.type.typeId)
      throw invalid(`${name} is ${typeText(column.type, true)} instead of ${typeText(field.type, true)}`);
    checkData(column, field.type, name);
  }
  assertChecked(batch);
}

/** Checks the names and types of the columns. @throws KhonsuError as `checkBatch` */
export function checkSchema({ fields }: Schema): void {
  if (fields.length === 0) throw invalid("it has no columns");
  const names = new Set<string>();
  for (const field of fields) {
    const name = storedName(field);
    if (names.has(name)) throw invalid(`two columns are named ${JSON.stringify(name)}`);
    names.add(name);
    checkType(field.type);
  }
}

const labelsOfSchema = new WeakMap<Schema, readonly string[]>();

/** Checks the schema, once. Returns the column labels for error messages. */
function labelsOf(batch: RecordBatch): readonly string[] {
  const { schema } = batch;
  const known = labelsOfSchema.get(schema);
  if (known !== undefined) return known;
  checkSchema(schema);
  const labels = schema.fields.map(({ name }) => `column ${JSON.stringify(name)}`);
  // apache-arrow gives each of its batches a separate schema object, which is not worth caching.
  if (isMade(batch)) labelsOfSchema.set(schema, labels);
  return labels;
}

function checkData(data: Data, type: DataType, name: string): void {
  const { length, offset } = data;
  const layout = bufferLayoutOf(type);
  if (length === 0 || layout === "null") return;
  const atLeast = (have: number | undefined, need: number, what: string) => {
    if ((have ?? 0) < need)
      throw invalid(`${name} has ${have ?? 0} ${what} and needs ${need} for ${length} rows`);
  };
  const bitmap = data.nullBitmap as Uint8Array | undefined;
  if (bitmap !== undefined && bitmap.length > 0) atLeast(bitmap.length * 8, offset + length, "validity bits");
  switch (layout) {
    case "bits":
      atLeast(8 * ((data.values as Uint8Array | undefined)?.length ?? 0), offset + length, "bits");
      break;
    case "fixed":
    case "view":
      atLeast(data.values?.length, length * data.stride, "values");
      break;
    case "bytes":
      atLeast(data.valueOffsets?.length, length + 1, "offsets");
      checkOffsets(data, data.values?.length ?? 0, name);
      break;
    case "list":
      atLeast(data.valueOffsets?.length, length + 1, "offsets");
      checkOffsets(data, data.children[0]?.length ?? 0, name);
      break;
    case "fixed-size-list":
      atLeast(data.children[0]?.length, length * strideOf(type, data), "items");
      break;
    case "struct":
      for (const child of childrenOf(data, type, name)) atLeast(child.length, length, "rows in a child");
      break;
    case "sparse-union":
      atLeast(data.typeIds?.length, length, "type ids");
      for (const child of childrenOf(data, type, name)) atLeast(child.length, length, "rows in a child");
      break;
    case "dense-union":
      atLeast(data.typeIds?.length, length, "type ids");
      atLeast(data.valueOffsets?.length, length, "offsets");
      break;
    case "dictionary":
      atLeast(data.values?.length, length, "indices");
      if (data.dictionary === undefined) throw invalid(`${name} has no dictionary`);
      for (const chunk of data.dictionary.data) checkData(chunk, (type as Dictionary).dictionary, name);
      break;
  }
  const types = childTypes(type);
  for (let i = 0; i < types.length; i++) checkData(childrenOf(data, type, name)[i]!, types[i]!, name);
}

function checkOffsets(data: Data, available: number, name: string): void {
  const first = Number(data.valueOffsets[0]);
  const last = Number(data.valueOffsets[data.length]);
  if (first >= 0 && first <= last && last <= available) return;
  throw invalid(`the offsets of ${name} run from ${first} to ${last} over ${available} bytes or items`);
}

function childrenOf(data: Data, type: DataType, name: string): readonly Data[] {
  const wanted = childTypes(type).length;
  if (data.children.length >= wanted && data.children.every((child) => child !== undefined))
    return data.children;
  throw invalid(`${name} has ${data.children.length} of ${wanted} children`);
}

export function invalid(reason: string, cause?: unknown): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_BATCH", `Cannot take the batch: ${reason}`, { cause });
}
