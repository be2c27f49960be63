/**
 * Reads Parquet as RecordBatches. This module reads the footer and checks the pages. parquet-wasm then
 * decodes each row group as a small file of its own, whose footer avoids the library's known bugs.
 */

import {
  type Data,
  type RecordBatch,
  RecordBatchReader,
  Schema,
  DataType as Types,
} from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { checkRows, emptyBatch, nameFields, toRecordBatch } from "@khonsu/core/values";
import type { PlainFile } from "../source/plain-file.ts";
import { fieldsOf, type Mapping, mapColumns } from "../values/map-columns.ts";
import { markExtensions } from "./extension-types.ts";
import {
  countOf,
  ELEMENT,
  FILE,
  GROUP,
  MAGIC,
  metadataOf,
  readFooter,
  type TopColumn,
  topColumns,
  withMetadata,
} from "./footer.ts";
import { encodeGroupFooter, GroupReader } from "./group-reader.ts";
import { asBytes, exceedsNanoseconds, fromInt96, fromInterval, isInt96, isInterval } from "./legacy-types.ts";
import { withLibrary } from "./library.ts";
import {
  ARROW_SCHEMA,
  CREATED_BY,
  decodeNote,
  encodeNote,
  OWN_SCHEMA,
  schemaOf,
  withoutNotes,
} from "./noted-schema.ts";
import { decodableSchema, fromStored } from "./parquet-types.ts";
import { ThriftStruct, thrift } from "./thrift.ts";

export interface ParquetReadOptions {
  /** The maximum number of rows in a batch. With 0 only the schema is read. Default: 65,536. */
  readonly rowsPerBatch?: number | undefined;
  /** Receives the number of bytes that have been read. */
  readonly onRead?: ((bytes: number) => void) | undefined;
}

/** Each batch is copied from the memory of WebAssembly to that of JavaScript. */
const ROWS_MAX = 2 ** 17;
/** A larger row group is decoded in several steps. */
const STEP_BYTES = 2 ** 26;

/**
 * @returns at least one batch; it is empty if there are no rows
 * @throws Error that describes the problem
 */
export async function* parquetBatches(
  file: PlainFile,
  { rowsPerBatch = 65_536, onRead }: ParquetReadOptions = {},
): AsyncGenerator<RecordBatch, void, undefined> {
  const footer = await readFooter(file);
  const columns = topColumns(footer);
  const notes = metadataOf(footer);
  const isOwn = footer.text(FILE.createdBy) === CREATED_BY;
  const stored = decodeNote(notes.get(ARROW_SCHEMA));
  const noted = isOwn ? decodeNote(notes.get(OWN_SCHEMA)) : stored;
  const metadata = withoutNotes([...notes, ...(stored?.metadata ?? [])]);
  const leaves = columns.flatMap((column) => column.leaves.map(({ element }) => element));
  const far = noted === undefined ? await findFarTimes(file, footer, columns) : new Set();
  const hint = stored && encodeNote(decodableSchema(stored));
  const batchSize = Math.min(rowsPerBatch, ROWS_MAX);
  for await (const batch of decode(file, footer, columns, { hint, batchSize, onRead })) {
    markExtensions(batch.schema, leaves);
    const converted = mapLeaves(batch, leaves, noted, (data, model, element) => {
      if (isInt96(element)) return fromInt96(data, model, far.has(element));
      return isInterval(element) ? fromInterval(data, model) : data;
    });
    const { schema, data, numRows } = noted === undefined ? converted : fromStored(converted, noted, isOwn);
    const rows = toRecordBatch(uncheckedBatch(new Schema(schema.fields, metadata), data.children, numRows));
    if (numRows > 0) checkRows(rows);
    yield rows;
  }
  onRead?.(file.size);
}

/**
 * The INT96 leaves that need microseconds. All batches get one type, so these columns are read in advance.
 */
async function findFarTimes(
  file: PlainFile,
  footer: ThriftStruct,
  all: readonly TopColumn[],
): Promise<ReadonlySet<ThriftStruct>> {
  const far = new Set<ThriftStruct>();
  const columns = all.filter(({ leaves }) => leaves.some(({ element }) => isInt96(element)));
  if (columns.length === 0) return far;
  const leaves = columns.flatMap((column) => column.leaves.map(({ element }) => element));
  for await (const batch of decode(file, footer, columns, { batchSize: ROWS_MAX })) {
    mapLeaves(batch, leaves, undefined, (data, _, element) => {
      if (isInt96(element) && exceedsNanoseconds(data)) far.add(element);
      return data;
    });
  }
  return far;
}

/** The leaves of a batch are in the order of those in the file's schema. */
function mapLeaves(
  batch: RecordBatch,
  leaves: readonly ThriftStruct[],
  noted: Schema | undefined,
  mapping: (data: Data, model: Parameters<Mapping>[1], element: ThriftStruct) => Data,
): RecordBatch {
  let next = 0;
  const mapLeaf: Mapping = (data, model, { name }) => {
    if (Types.isDictionary(data.type) || Types.isStruct(data.type) || fieldsOf(data.type).length > 0)
      return data;
    try {
      return mapping(data, model, leaves[next++]!);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new Error(`column ${JSON.stringify(name)}: ${error.message}`, { cause: error });
    }
  };
  return mapColumns(batch, mapLeaf, noted);
}

interface Decoding extends Pick<ParquetReadOptions, "onRead"> {
  /** The Arrow types that the library should decode to. */
  readonly hint?: string | undefined;
  readonly batchSize: number;
}

/** At least one batch of these columns. */
async function* decode(
  file: PlainFile,
  footer: ThriftStruct,
  columns: readonly TopColumn[],
  { hint, batchSize, onRead }: Decoding,
): AsyncGenerator<RecordBatch, void, undefined> {
  const root = footer.struct(FILE.schema, 0)!.with({ [ELEMENT.children]: thrift.i32(columns.length) });
  const schema = thrift.structs([root, ...columns.flatMap(({ elements }) => elements.map(asBytes))]);
  const head = withMetadata(
    new ThriftStruct({ [FILE.version]: thrift.i32(1), [FILE.schema]: schema }),
    new Map(hint === undefined ? [] : [[ARROW_SCHEMA, hint]]),
  );
  // The row groups are authoritative: some writers leave the file's total row count at zero.
  const groups = footer.structs(FILE.groups).filter((group) => countOf(group, GROUP.rows) > 0);
  const total = groups.reduce((sum, group) => sum + countOf(group, GROUP.rows), 0);
  if (total < countOf(footer, FILE.rows))
    throw new Error("its row groups have fewer rows than its footer declares");
  if (total === 0 || batchSize === 0) {
    const empty = Buffer.concat([MAGIC, encodeGroupFooter(head, 0, [])]);
    yield emptyBatch(schemaOf(withLibrary(({ readSchema }) => readSchema(empty).intoIPCStream())));
    return;
  }
  const reader = new GroupReader(file, head, columns);
  let read = 0;
  for (const group of groups) {
    const rows = countOf(group, GROUP.rows);
    const bytes = await reader.read(group);
    read += bytes.length;
    onRead?.(Math.min(read, file.size));
    yield* decodeGroup(bytes, rows, rowsPerStep(group, bytes.length), batchSize);
  }
}

/** Each step copies the whole group into the library, so a step decodes at least as many bytes as that. */
function rowsPerStep(group: ThriftStruct, fileBytes: number): number {
  const rows = countOf(group, GROUP.rows);
  const decoded = Math.max(group.number(GROUP.bytes) ?? 0, 8 * rows * group.structs(GROUP.chunks).length, 1);
  return Math.min(rows, Math.max(1024, Math.ceil((rows * Math.max(STEP_BYTES, fileBytes)) / decoded)));
}

function* decodeGroup(
  bytes: Uint8Array,
  rows: number,
  step: number,
  batchSize: number,
): Generator<RecordBatch> {
  for (let offset = 0; offset < rows; offset += step) {
    const limit = Math.min(step, rows - offset);
    const streams = withLibrary(({ readParquet }) => {
      const table = readParquet(bytes, limit === rows ? { batchSize } : { batchSize, offset, limit });
      const copies = table.recordBatches().map((batch) => batch.intoIPCStream());
      table.free();
      return copies;
    });
    const batches = streams.flatMap((stream) => [...RecordBatchReader.from(stream)]);
    const found = batches.reduce((sum, { numRows }) => sum + numRows, 0);
    if (found !== limit)
      throw new Error(`it is damaged: a row group has ${offset + found} rows instead of ${rows}`);
    for (const batch of batches) {
      nameFields(batch.schema);
      yield batch;
    }
  }
}
