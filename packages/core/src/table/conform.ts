/**
 * Converts incoming rows to the schema of a table (TB-3). Columns match by name, and a column fits if its
 * values fit, regardless of its nullable flag or encoding.
 */

import { type Data, DataType, type Field, type RecordBatch, type Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { gatherColumns } from "../arrow/gather.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { columnMismatch, doRowsFit } from "../arrow/schema.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { hasForbiddenNull, haveSameValues, recode } from "../row-codec/recode.ts";

/** The rows that incoming rows replace. They supply the values of columns that the incoming rows lack. */
export interface Replaced {
  readonly rows: RecordBatch;
  /** For each incoming row its position in `rows`, or -1 if it is new. */
  readonly positions: readonly number[];
}

/** Undefined if the column has no default. */
export type DefaultOf = (field: Field, rows: number) => Data | undefined;

export interface ConformOptions {
  /** Whether the rows may lack columns of the table, and may have other columns that hold only null. */
  readonly isPartial: boolean;
  /** Default: all rows are new. */
  readonly replaced?: (() => Replaced) | undefined;
  /** The values of a column in new rows that lack it, which they may even if they are not partial. */
  readonly defaultOf?: DefaultOf | undefined;
}

/**
 * The batch itself if it fits, otherwise a copy that does.
 *
 * @param key the key of the table, for messages
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, naming the column
 */
export function conformBatch(
  schema: Schema,
  batch: RecordBatch,
  key: string,
  options: ConformOptions,
): RecordBatch {
  if (doRowsFit(schema, batch.schema)) return batch;
  checkRows(batch);
  const { fields } = batch.schema;
  const { numRows } = batch;
  for (const [i, field] of fields.entries()) {
    if (schema.fields.some(({ name }) => name === field.name)) continue;
    const isEmpty = options.isPartial && field.nullable && batch.data.children[i]!.nullCount >= numRows;
    if (!isEmpty) throw columnMismatch(key, undefined, field);
  }
  let replaced: Replaced | undefined;
  const columns = schema.fields.map((field, position) => {
    const at = fields.findIndex(({ name }) => name === field.name);
    if (at >= 0) return conformColumn(field, fields[at]!, batch.data.children[at]!, key);
    const defaultOf = options.defaultOf?.(field, 0) && options.defaultOf;
    if (!options.isPartial && defaultOf === undefined) throw columnMismatch(key, field, undefined);
    replaced ??= options.replaced?.();
    return keptColumn(field, position, numRows, replaced, key, defaultOf);
  });
  const ranges = numRows === 0 ? [] : [{ source: 0, start: 0, length: numRows }];
  const sources = columns.map((column) => (numRows === 0 ? [] : [column]));
  return batchOfColumns(schema, gatherColumns(schema.fields, sources, ranges, "used").columns);
}

/** The column in a layout from which `gatherColumns` makes one of `field`. */
export function conformColumn(field: Field, incoming: Field, column: Data, key: string): Data {
  const isOnlyNull = column.length > 0 && column.nullCount >= column.length && field.nullable;
  if (!haveSameValues(field.type, incoming.type)) {
    if (isOnlyNull && DataType.isNull(incoming.type)) return nullColumn(field.type, column.length);
    throw columnMismatch(key, field, incoming);
  }
  const recoded = recode(column, field);
  if (recoded === undefined)
    throw refusal(key, field, `its values would change as ${typeText(field.type, true)}`);
  if (hasForbiddenNull(recoded, field))
    throw refusal(key, field, "it is not nullable, and the rows have a null");
  return recoded;
}

function keptColumn(
  field: Field,
  position: number,
  rows: number,
  replaced: Replaced | undefined,
  key: string,
  defaultOf: DefaultOf | undefined,
): Data {
  const ofNewRows = (count: number) => defaultOf?.(field, count) ?? nullColumn(field.type, count);
  const hasNewRows = rows > 0 && (replaced === undefined || replaced.positions.includes(-1));
  if (hasNewRows && !field.nullable && defaultOf === undefined) throw columnMismatch(key, field, undefined);
  if (replaced === undefined || replaced.rows.numRows === 0) return ofNewRows(rows);
  const ranges: RowRange[] = [];
  for (const at of replaced.positions) pushRange(ranges, at < 0 ? 1 : 0, Math.max(at, 0), 1);
  const sources = [replaced.rows.data.children[position]!, ofNewRows(1)];
  return gatherColumns([field], [sources], ranges, "used").columns[0]!;
}

function refusal(key: string, { name }: Field, why: string): KhonsuError {
  const message = `Cannot add rows to the column ${JSON.stringify(name)} of ${JSON.stringify(key)}: ${why}`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", message);
}

/**
 * Whether rows that follow others in a transaction have to be kept apart from them until the table is known.
 * Otherwise they are combined immediately, which rejects them if their columns differ.
 *
 * @internal
 */
export function isOwnStep(former: Schema, rows: Schema, isDeclared: boolean): boolean {
  if (doRowsFit(former, rows)) return false;
  const isAmongFormer = ({ name, type }: Field) =>
    former.fields.some((field) => field.name === name && haveSameValues(field.type, type));
  return isDeclared || (former.fields.length === rows.fields.length && rows.fields.every(isAmongFormer));
}

/** The rows with exactly the columns of a declared table, to replace all its rows. @internal */
export function conformWhole(
  tableSchema: Schema,
  rows: RecordBatch,
  key: string,
  defaultOf: DefaultOf | undefined,
): RecordBatch {
  const schema = declaredSchema(tableSchema);
  const fitting = conformBatch(schema, rows, key, { isPartial: true, defaultOf });
  return fitting.schema === schema ? fitting : batchOfColumns(schema, fitting.data.children);
}
