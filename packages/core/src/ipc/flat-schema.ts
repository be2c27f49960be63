/**
 * Flat schemas: all columns have a fixed width, or are bits, text or bytes, without nesting and dictionaries.
 * Most schemas in practice are flat. The metadata of their batches differ only in a few numbers. So the
 * schema message, and a template of a batch's metadata, are computed once for each schema.
 */
import { Data, type DataType, type Schema, Struct } from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { checkType } from "../arrow/checks/check-type.ts";
import { bufferLayoutOf, hasLargeOffsets } from "../arrow/layout.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { BatchMetadata } from "./batch-metadata.ts";
import { writeStream } from "./stream-writer.ts";

export type FlatLayout = "bits" | "fixed" | "bytes" | "large-bytes";

export interface FlatSchema {
  readonly schema: Schema;
  /** The type of a row. */
  readonly struct: Struct;
  readonly layouts: readonly FlatLayout[];
  /** The IPC message of the schema, which begins every stream of it. */
  readonly message: Uint8Array;
  readonly metadata: BatchMetadata;
}

const known = new WeakMap<Schema, FlatSchema | "not flat">();
/**
 * The most recently used schemas, newest first. They are compared with new schema objects, which may be equal
 * to them.
 */
const recent: FlatSchema[] = [];
const RECENT_MAX = 8;
/** The largest number of elements in one row of a column. Wider columns gain nothing from a template. */
const WIDTH_MAX = 2 ** 16;

/** The messages of `schema`; undefined unless all its columns are flat. */
export function flatSchemaOf(schema: Schema): FlatSchema | undefined {
  const found = known.get(schema);
  if (found !== undefined) return found === "not flat" ? undefined : found;
  const at = recent.findIndex((each) => sameSchema(each.schema, schema));
  const flat = at < 0 ? create(ownSchema(schema)) : recent.splice(at, 1)[0]!;
  if (flat !== undefined) {
    recent.unshift(flat);
    recent.length = Math.min(recent.length, RECENT_MAX);
  }
  known.set(schema, flat ?? "not flat");
  return flat;
}

/** The layout of a column; undefined if it is not flat. */
export function flatLayoutOf(type: DataType): FlatLayout | undefined {
  const layout = bufferLayoutOf(type);
  if (layout === "bits" || layout === "fixed") return layout;
  if (layout !== "bytes") return undefined;
  return hasLargeOffsets(type) ? "large-bytes" : "bytes";
}

/** The number of buffers of a column in a message: validity, offsets if it has any, and values. */
export function bufferCount(layout: FlatLayout): number {
  return layout === "bytes" || layout === "large-bytes" ? 3 : 2;
}

function create(schema: Schema): FlatSchema | undefined {
  const layouts: FlatLayout[] = [];
  for (const { type } of schema.fields) {
    checkType(type);
    const layout = flatLayoutOf(type);
    if (layout === undefined || (layout === "fixed" && widthOf(type) > WIDTH_MAX)) return undefined;
    layouts.push(layout);
  }
  if (layouts.length === 0) return undefined;
  const struct = new Struct(schema.fields);
  const { message, metadata } = messagesOf(schema, struct);
  const buffers = layouts.reduce((sum, layout) => sum + bufferCount(layout), 0);
  const template = BatchMetadata.of(metadata, layouts.length, buffers);
  return template && { schema, struct, layouts, message, metadata: template };
}

/** The messages that apache-arrow writes for a batch of one row. */
function messagesOf(schema: Schema, struct: Struct): { message: Uint8Array; metadata: Uint8Array } {
  const columns = schema.fields.map(({ type }) => zeroRow(type));
  const row = makeBatch(schema, struct, 1, columns);
  const stream = writeStream([row]);
  const view = new DataView(stream.buffer, stream.byteOffset, stream.byteLength);
  const first = 8 + view.getInt32(4, true);
  const second = first + 8 + view.getInt32(first + 4, true);
  return { message: stream.slice(0, first), metadata: stream.slice(first, second) };
}

function zeroRow(type: DataType): Data {
  const { valueOffsets, values } = nullColumn(type, 1);
  return new Data(type, 0, 1, 0, [valueOffsets, values] as never);
}

function widthOf(type: DataType): number {
  return new Data(type, 0, 0, 0).stride;
}
