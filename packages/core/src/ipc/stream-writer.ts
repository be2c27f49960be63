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
import { typeWith } from "../arrow/layout.ts";

const BYTE_ORDER_MARK = "\ufeff";

/** @internal */
export class StreamWriter extends RecordBatchStreamWriter {
  protected override _writeSchema({ fields, metadata, dictionaries, metadataVersion }: Schema): this {
    return super._writeSchema(new Schema(fields.map(escapedField), metadata, dictionaries, metadataVersion));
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
  const writer = new StreamWriter().reset(sink, schema);
  for (const batch of batches) writer.write(batch);
  writer.finish();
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
