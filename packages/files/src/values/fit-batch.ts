/**
 * Converts rows to another schema, column by column. A value that the new type cannot represent without
 * change is rejected.
 */

import { isUtf8 } from "node:buffer";
import {
  type Data,
  type DataType,
  type Field,
  type RecordBatch,
  Schema,
  Type,
  DataType as Types,
} from "@khonsu/core/apache-arrow";
import { holdsUuidBytes, uncheckedBatch, uuidOfDigits } from "@khonsu/core/internal";
import { assertSchemaFits, narrowed, retypeBatch, widestSchema } from "@khonsu/core/values";
import { FileError } from "../file-error.ts";
import type { LocationOf } from "../text/row-lines.ts";
import type { PlainRow } from "./build-batch.ts";
import { buildColumn, CellError, isTextType } from "./build-column.ts";
import { ambiguityIn, withColumns, withMatchedNames } from "./column-names.ts";
import { withIndices } from "./dictionaries.ts";
import { fieldsOf } from "./map-columns.ts";
import { givenColumns } from "./omitted-columns.ts";
import type { Plain } from "./plain.ts";
import { columnReaders } from "./rows.ts";

export interface FitOptions {
  /** The name of the rows in messages. Default: "the rows". */
  readonly name?: string | undefined;
  /** Whether nullable columns may be missing. Default: true. */
  readonly isPartial?: boolean | undefined;
  /** The name of the schema in messages. Default: "the table". */
  readonly owner?: string | undefined;
  /**
   * Whether text for a column of bytes is base64, as in CSV and JSON, or stands for its UTF-8. Default: true.
   */
  readonly isBase64?: boolean | undefined;
  /** Default: a row is named by its number. @internal */
  readonly locationOf?: LocationOf | undefined;
}

/**
 * Converts the rows. Columns are matched by name, in any order and, where that is unambiguous, in any case.
 * Bytes become text only if they are UTF-8.
 *
 * @throws FileError `KHONSU_FILE_INVALID` for a column that the schema does not have, or for a value that
 *   does not fit, with its row
 */
export function fitBatch(
  rows: RecordBatch,
  schema: Schema,
  { name = "the rows", isPartial = true, owner = "the table", isBase64 = true, locationOf }: FitOptions = {},
): RecordBatch {
  const wanted = schema.fields.map((field) => field.name);
  const batch = withMatchedNames(rows, wanted);
  const names = batch.schema.fields.map((field) => field.name);
  const fault = (why: string) => new FileError("KHONSU_FILE_INVALID", `Cannot add ${name}: ${why}`);
  const known = new Set(wanted);
  const unknown = names.find((found) => !known.has(found));
  if (unknown !== undefined)
    throw fault(
      ambiguityIn(names, wanted, owner) ??
        withColumns(`${owner} has no column ${JSON.stringify(unknown)}`, names),
    );
  const isInOrder = names.every((found, i) => found === schema.fields[i]?.name);
  const repeated = isInOrder ? undefined : names.find((found, i) => names.indexOf(found) < i);
  if (repeated !== undefined) throw fault(`two columns are named ${JSON.stringify(repeated)}`);
  const given = givenColumns(schema, names);
  const children = given.fields.map((field, i) => {
    const at = names[i] === field.name ? i : names.indexOf(field.name);
    if (at < 0 && !(isPartial && field.nullable))
      throw fault(withColumns(`there is no column ${JSON.stringify(field.name)}, which ${owner} has`, names));
    try {
      return at < 0
        ? buildColumn(field, Array(batch.numRows).fill(null))
        : columnOf(batch, at, field, isBase64);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      const location = locationOf?.(error.row) ?? `${name}: row ${error.row + 1}`;
      throw new FileError("KHONSU_FILE_INVALID", `Cannot add ${location}, ${error.message}`);
    }
  });
  return uncheckedBatch(given, children, batch.numRows);
}

/** As `fitBatch`, for rows that are added to a key: dictionaries get wider indices if they need them. */
export function fitRows(batch: RecordBatch, schema: Schema, options?: FitOptions): RecordBatch {
  return narrowed(fitBatch(batch, widestSchema(schema), options));
}

/** @throws CellError */
function columnOf(batch: RecordBatch, at: number, field: Field, isBase64: boolean): Data {
  const found = batch.data.children[at]!;
  const isBoth = Types.isDictionary(found.type) && Types.isDictionary(field.type);
  const data = isBoth ? withIndices(found, field.type.indices) : found;
  const own = new Schema([field.clone({ type: data.type, nullable: data.nullCount > 0 })]);
  const column = uncheckedBatch(own, [data], batch.numRows);
  const schema = new Schema([field]);
  if (fits(own, schema)) return retypeBatch(column, { schema }).data.children[0]!;
  const read = columnReaders(column)[0]!;
  const recode = recoderOf(batch.schema.fields[at]!, field, isBase64);
  const values = Array.from({ length: batch.numRows }, (_, row) => {
    try {
      return recode === undefined ? read(row) : recode(read(row));
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new CellError(row, `column ${JSON.stringify(field.name)}: ${error.message}`);
    }
  });
  return buildColumn(field, values);
}

function fits(found: Schema, wanted: Schema): boolean {
  try {
    assertSchemaFits(wanted, found, "");
    return true;
  } catch {
    return false;
  }
}

/** @throws RangeError */
type Recoder = (value: Plain) => Plain;

/** Converts between text and bytes at any depth, since plain values have bytes in base64. */
function recoderOf(source: Field, target: Field, isBase64: boolean): Recoder | undefined {
  const valuesOf = ({ type }: Field): DataType => (Types.isDictionary(type) ? type.dictionary : type);
  const [from, to] = [valuesOf(source), valuesOf(target)];
  // The builder takes the text of a UUID as it is.
  if (isTextType(from) && holdsUuidBytes(target)) return undefined;
  const recode = isBytesType(from)
    ? fromBytes(to, holdsUuidBytes(source))
    : (fromText(from, to, isBase64) ?? nested(from, to, isBase64));
  return recode && ((value) => (value === null ? null : recode(value)));
}

function fromBytes(to: DataType, isUuid: boolean): Recoder | undefined {
  if (isBytesType(to)) return undefined;
  return (value) => {
    const bytes = Buffer.from(value as string, "base64");
    if (isUuid) return uuidOfDigits(bytes.toString("hex"));
    if (!isUtf8(bytes)) throw new RangeError("its bytes are not valid UTF-8");
    return bytes.toString();
  };
}

function fromText(from: DataType, to: DataType, isBase64: boolean): Recoder | undefined {
  if (isBase64 || !isTextType(from) || !isBytesType(to)) return undefined;
  return (value) => Buffer.from(value as string).toString("base64");
}

function nested(from: DataType, to: DataType, isBase64: boolean): Recoder | undefined {
  if (Types.isStruct(from) !== Types.isStruct(to) || Types.isMap(from) !== Types.isMap(to)) return undefined;
  const isMap = Types.isMap(from);
  const [sources, targets] = [from, to].map((type) => fieldsOf(isMap ? fieldsOf(type)[0]!.type : type));
  const parts = sources!.map((source, i) => {
    const target = Types.isStruct(from) ? targets!.find(({ name }) => name === source.name) : targets![i];
    return target && recoderOf(source, target, isBase64);
  });
  if (parts.every((part) => part === undefined)) return undefined;
  const part = (value: Plain, i: number): Plain => (parts[i] === undefined ? value : parts[i](value));
  if (Types.isStruct(from)) {
    const partsOf = (value: Plain) =>
      sources!.map(({ name }, i) => [name, part((value as PlainRow)[name]!, i)]);
    return (value) => Object.fromEntries(partsOf(value));
  }
  return (value) =>
    (value as readonly Plain[]).map((item) => (isMap ? (item as readonly Plain[]).map(part) : part(item, 0)));
}

export function isBytesType({ typeId }: DataType): boolean {
  return [Type.Binary, Type.LargeBinary, Type.BinaryView, Type.FixedSizeBinary].includes(typeId);
}
