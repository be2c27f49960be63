/**
 * Writes RecordBatches as a Parquet file. parquet-wasm encodes each row group as a file of its own. This
 * module joins their column chunks and writes the footer.
 */

import { type Data, type Dictionary, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { batchForIpc, RowStore } from "@khonsu/core/internal";
import { concatWidening } from "@khonsu/core/values";
import { arrowWriter } from "../arrow/arrow-write.ts";
import { FileError } from "../file-error.ts";
import { leafFields } from "../values/map-columns.ts";
import { dictionaryChunk, hasCategories } from "./dictionary-chunk.ts";
import { withLogicalType } from "./extension-types.ts";
import {
  type Chunk,
  COLUMN,
  chunkAt,
  ELEMENT,
  encodeFooter,
  FILE,
  groupAt,
  INTERVAL,
  isLeaf,
  MAGIC,
  metadataOf,
  OPTIONAL,
  type RandomAccess,
  readFooter,
  topColumns,
  withMetadata,
} from "./footer.ts";
import { isMonthDayNano } from "./legacy-types.ts";
import { withLibrary } from "./library.ts";
import { CREATED_BY, encodeNote, OWN_SCHEMA, withoutNotes } from "./noted-schema.ts";
import { checkStorable, toStored } from "./parquet-types.ts";
import { type ThriftStruct, thrift } from "./thrift.ts";

export type ParquetCompression = "snappy" | "zstd" | "gzip" | "lz4" | "none";

const CODECS = {
  snappy: "SNAPPY",
  zstd: "ZSTD",
  gzip: "GZIP",
  lz4: "LZ4_RAW",
  none: "UNCOMPRESSED",
} as const;
/** The same size as in DuckDB. Parallel readers each get a part. */
const GROUP_ROWS = 122_880;
/** Wide rows make shorter groups, since a group is encoded in memory. */
const GROUP_BYTES = 2 ** 26;

/**
 * The bytes of the batches, which must have the same schema.
 *
 * @param batches at least one
 * @throws FileError `KHONSU_FILE_INVALID` for a type that Parquet does not have
 */
export async function* parquetBytes(
  batches: AsyncIterable<RecordBatch>,
  compression: ParquetCompression = "snappy",
): AsyncGenerator<Uint8Array, void, undefined> {
  const groups: ThriftStruct[] = [];
  let head: ThriftStruct | undefined;
  let position = MAGIC.length;
  let rows = 0;
  for await (const batch of rowGroups(batches)) {
    checkStorable(batch.schema);
    const stored = batchForIpc(toStored(batchForIpc(batch)));
    const file = encodeValues(stored, compression);
    const footer = await readFooter(file);
    const intervals = batch.schema.fields.flatMap(leafFields).map(({ type }) => isMonthDayNano(type));
    if (head === undefined) yield MAGIC;
    head ??= headOf(footer, batch.schema);
    if (batch.numRows === 0) continue;
    const chunks = await chunksOf(file, footer, stored, intervals);
    groups.push(
      groupAt(
        position,
        batch.numRows,
        chunks.map(({ column }) => column),
      ),
    );
    rows += batch.numRows;
    for (const { bytes } of chunks) {
      position += bytes.length;
      yield bytes;
    }
  }
  if (head !== undefined)
    yield encodeFooter(head.with({ [FILE.rows]: thrift.i64(rows), [FILE.groups]: thrift.structs(groups) }));
}

/** The rows of each group. Batches without rows give one empty group, for their schema. */
async function* rowGroups(batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch> {
  let gathered: RecordBatch[] = [];
  let isFirst = true;

  let [rows, bytes] = [0, 0];
  for await (const batch of batches) {
    if (isFirst && batch.numRows === 0) gathered.push(batch);
    isFirst = false;
    const rowBytes = batch.numRows === 0 ? 0 : batch.data.byteLength / batch.numRows;
    for (let at = 0; at < batch.numRows;) {
      const room = Math.min(GROUP_ROWS - rows, Math.max(1024, Math.ceil((GROUP_BYTES - bytes) / rowBytes)));
      const slice = batch.slice(at, Math.min(batch.numRows, at + room));
      gathered.push(slice);
      at += slice.numRows;
      rows += slice.numRows;
      bytes += slice.numRows * rowBytes;
      if (rows < GROUP_ROWS && bytes < GROUP_BYTES) continue;
      yield concatWidening(gathered);
      [gathered, rows, bytes] = [[], 0, 0];
    }
  }
  if (gathered.length > 0) yield concatWidening(gathered);
}

/** The library also checks the bytes under a null, which Arrow leaves open. A copy by row has none. */
function encodeValues(batch: RecordBatch, compression: ParquetCompression): RandomAccess {
  try {
    return encode(batch, compression);
  } catch {
    return encode(batchForIpc(RowStore.over(batch).batchFrom(0)), compression);
  }
}

function encode(batch: RecordBatch, compression: ParquetCompression): RandomAccess {
  const writer = arrowWriter("stream");
  writer.write(batch);
  const stream = writer.finish().toUint8Array(true);
  try {
    const bytes = withLibrary(
      ({ Compression, EnabledStatistics, Table, WriterPropertiesBuilder, writeParquet }) => {
        const properties = new WriterPropertiesBuilder()
          .setCompression(Compression[CODECS[compression]])
          .setMaxRowGroupSize(GROUP_ROWS)
          .setStatisticsEnabled(EnabledStatistics.Chunk)
          .setCreatedBy(CREATED_BY);
        return writeParquet(Table.fromIPCStream(stream), properties.build());
      },
    );
    return { size: bytes.length, read: async (at, length) => bytes.subarray(at, at + length) };
  } catch (error) {
    const message = `Cannot write the table as Parquet: ${messageOf(error)}. Write Arrow instead`;
    throw new FileError("KHONSU_FILE_INVALID", message, error);
  }
}

/** Adds the types that the library does not write. It got intervals as bytes. */
function headOf(footer: ThriftStruct, schema: Schema): ThriftStruct {
  const fields = schema.fields.flatMap(leafFields);
  let leaf = 0;
  const elements = footer.structs(FILE.schema).map((element) => {
    const field = isLeaf(element) ? fields[leaf++] : undefined;
    if (field === undefined) return element;
    return isMonthDayNano(field.type)
      ? element.with({ [ELEMENT.convertedType]: thrift.i32(INTERVAL) })
      : withLogicalType(element, field);
  });
  const metadata = new Map([...withoutNotes(schema.metadata), ...metadataOf(footer)]);
  metadata.set(OWN_SCHEMA, encodeNote(new Schema(schema.fields)));
  return withMetadata(footer.with({ [FILE.schema]: thrift.structs(elements) }), metadata);
}

async function chunksOf(
  file: RandomAccess,
  footer: ThriftStruct,
  batch: RecordBatch,
  intervals: readonly boolean[],
): Promise<Chunk[]> {
  const chunks: Chunk[] = [];
  for (const [i, { leaves }] of topColumns(footer).entries()) {
    const data = batch.data.children[i]!;
    for (const { element, index } of leaves) {
      const { column, start, length } = chunkAt(footer.struct(FILE.groups, 0)!, index, file.size);
      const bytes = await file.read(start, length);
      const isOptional = element.number(ELEMENT.repetition) === OPTIONAL;
      if (hasCategories(data)) chunks.push(dictionaryChunk(data as Data<Dictionary>, isOptional, column));
      // Intervals have no order, and so no minimum or maximum.
      else
        chunks.push({
          column: intervals[index] ? column.with({ [COLUMN.statistics]: undefined }) : column,
          bytes,
        });
    }
  }
  return chunks;
}
