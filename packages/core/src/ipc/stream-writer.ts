/**
 * apache-arrow's stream writer, for bytes that apache-arrow reads again. Its reader drops a byte order mark
 * at the start of a name, so this writer adds a second one there. The reader stays as it is, because stored
 * tables and log entries refer to their columns by the names that it gives them.
 */
import {
  AsyncByteQueue,
  DataType,
  Field,
  type RecordBatch,
  RecordBatchStreamWriter,
  Schema,
} from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { checkType } from "../arrow/checks/check-type.ts";
import { typeWith } from "../arrow/layout.ts";
import { ownBatch } from "../arrow/retype.ts";

const BYTE_ORDER_MARK = "\ufeff";

/** @internal */
export class StreamWriter extends RecordBatchStreamWriter {
  /** @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that no reader would accept (AV-26) */
  protected override _writeSchema(schema: Schema): this {
    for (const { type } of schema.fields) checkType(type);
    const { fields, metadata, dictionaries, metadataVersion } = ownSchema(schema);
    return super._writeSchema(new Schema(fields.map(escapedField), metadata, dictionaries, metadataVersion));
  }

  /** Unlike `write`, it never ends the stream silently because a schema has objects of other classes. */
  writeBatches(batches: readonly RecordBatch[]): this {
    for (const batch of batches) this._writeRecordBatch(batch);
    return this;
  }

  protected override _writeRecordBatch(batch: RecordBatch): this {
    return super._writeRecordBatch(ownBatch(batch));
  }
}

/** Collects the parts of a stream, so that they are copied only once. */
class PartList extends AsyncByteQueue {
  readonly parts: Uint8Array[] = [];

  override write(part: Uint8Array): void {
    this.parts.push(part);
  }
}

/** A stream of the batches, which must be results of `batchForIpc` with one schema. @internal */
export function writeStream(batches: readonly RecordBatch[], schema = batches[0]!.schema): Uint8Array {
  return joinParts(streamParts(batches, schema));
}

/** Like `writeStream`. The parts share the buffers of the batches. */
export function streamParts(batches: readonly RecordBatch[], schema = batches[0]!.schema): Uint8Array[] {
  const sink = new PartList();
  new StreamWriter().reset(sink, schema).writeBatches(batches).finish();
  return sink.parts;
}

/** @param allocate returns an array of at least that size */
export function joinParts(
  parts: readonly Uint8Array[],
  allocate = (bytes: number): Uint8Array => new Uint8Array(bytes),
): Uint8Array {
  const stream = allocate(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    stream.set(part, at);
    at += part.length;
  }
  return stream;
}

function escapedField({ name, type, nullable, metadata }: Field): Field {
  return new Field(escaped(name), escapedType(type), nullable, metadata);
}

function escapedType(type: DataType): DataType {
  if (DataType.isDictionary(type)) return typeWith(type, { dictionary: escapedType(type.dictionary) });
  if (DataType.isTimestamp(type)) return typeWith(type, { timezone: escaped(type.timezone) });
  return type.children ? typeWith(type, { children: type.children.map(escapedField) }) : type;
}

function escaped<Text extends string | null | undefined>(text: Text): Text | string {
  return text?.[0] === BYTE_ORDER_MARK ? BYTE_ORDER_MARK + text : text;
}
