/**
 * Writes RecordBatches as Arrow IPC, as a file with a footer or as a stream. The buffers can be compressed.
 */
import { setImmediate } from "node:timers/promises";
import { zstdCompressSync } from "node:zlib";
import {
  CompressionType,
  type DataType,
  type RecordBatch,
  RecordBatchFileWriter,
  RecordBatchStreamWriter,
  type RecordBatchWriter,
  DataType as Types,
} from "@khonsu/core/apache-arrow";
import { batchForIpc } from "@khonsu/core/internal";
import { concatWidening, retypeBatch } from "@khonsu/core/values";
import { compressLz4 } from "./lz4-frame.ts";

export type ArrowKind = "file" | "stream";
export type ArrowCompression = "lz4" | "zstd";

/** In place of a buffer's length, this marks the buffer as not compressed. */
const NOT_COMPRESSED = -1n;

/**
 * The bytes of the batches, which must have the same schema. A file can hold only one dictionary per column,
 * so batches with dictionaries are combined first.
 */
export async function* arrowBytes(
  batches: AsyncIterable<RecordBatch>,
  kind: ArrowKind,
  compression?: ArrowCompression,
): AsyncGenerator<Uint8Array, void, undefined> {
  const writer = arrowWriter(kind, compression);
  const output = writer[Symbol.asyncIterator]();
  let next = output.next();
  let model: Pick<RecordBatch, "schema"> | undefined;
  for await (const batch of combined(batches)) {
    model ??= { schema: batch.schema };
    // The writer would end the file silently at an equal type of another class, such as Int for Int32.
    writer.write(batchForIpc(retypeBatch(batch, model)));
    // The writer's output for one batch is passed on before the next batch is requested.
    for (;;) {
      const made = await Promise.race([next, setImmediate(undefined)]);
      if (made === undefined || made.done) break;
      yield made.value;
      next = output.next();
    }
  }
  writer.finish();
  for (let made = await next; !made.done; made = await output.next()) yield made.value;
}

/** An apache-arrow 21 writer with workarounds for two of its bugs. */
export function arrowWriter(kind: ArrowKind, compression?: ArrowCompression): RecordBatchWriter {
  const compressionType =
    compression === undefined
      ? null
      : compression === "lz4"
        ? CompressionType.LZ4_FRAME
        : CompressionType.ZSTD;
  const options = { compressionType };
  const writer = kind === "file" ? new RecordBatchFileWriter(options) : new RecordBatchStreamWriter(options);
  const compress = compression === "lz4" ? compressLz4 : zstdCompressSync;
  const assemble = (writer as unknown as Assembler)._assembleRecordBatch.bind(writer);
  return Object.assign(writer, {
    // apache-arrow writes the length after compression before each buffer. The format requires the length
    // before compression.
    _compressBodyBuffers: (buffers: readonly ArrayBufferView[]) => compressed(buffers, compress),
    // apache-arrow does not count the nulls of a nested column that has only nulls.
    _assembleRecordBatch: (batch: unknown) => {
      const assembled = assemble(batch);
      const nodes = assembled.nodes.map((node) =>
        node.nullCount < 0 ? { length: node.length, nullCount: node.length } : node,
      );
      return { ...assembled, nodes };
    },
  });
}

interface Assembler {
  _assembleRecordBatch(batch: unknown): {
    readonly nodes: readonly { readonly length: number; readonly nullCount: number }[];
  };
}

/**
 * Compresses each buffer into two pieces, its length and its bytes, and records their positions. Buffers
 * begin at multiples of 8.
 */
function compressed(buffers: readonly ArrayBufferView[], compress: (bytes: Uint8Array) => Uint8Array) {
  const pieces: Uint8Array[] = [];
  const bufferRegions: { readonly offset: number; readonly length: number }[] = [];
  let end = 0;
  for (const buffer of buffers) {
    const bytes = new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
    if (bytes.length === 0) {
      pieces.push(bytes, bytes);
      bufferRegions.push({ offset: end, length: 0 });
      continue;
    }
    const smaller = compress(bytes);
    const isSmaller = smaller.length < bytes.length;
    const content = isSmaller ? smaller : bytes;
    pieces.push(
      new Uint8Array(BigInt64Array.of(isSmaller ? BigInt(bytes.length) : NOT_COMPRESSED).buffer),
      content,
    );
    bufferRegions.push({ offset: end, length: 8 + content.length });
    end = Math.ceil((end + 8 + content.length) / 8) * 8;
  }
  return { byteLength: end, bufferRegions, buffers: pieces };
}

async function* combined(batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch> {
  const gathered: RecordBatch[] = [];
  for await (const batch of batches) {
    if (batch.schema.fields.some(({ type }) => hasDictionary(type))) gathered.push(batch);
    else yield batch;
  }
  if (gathered.length > 0) yield concatWidening(gathered);
}

function hasDictionary(type: DataType): boolean {
  if (Types.isDictionary(type)) return true;
  return ((type.children ?? []) as { readonly type: DataType }[]).some((child) => hasDictionary(child.type));
}
