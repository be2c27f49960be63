/** A record of the journal is one write batch. `docs/internals/spec/storage-format.md` has the layouts. */
import type { BatchOperation } from "../write-batch.ts";

/** Where a record is expected. A record that was written anywhere else is not valid there. */
export interface RecordPosition {
  /** The offset in the file. */
  readonly at: number;
  readonly sequence: number;
  /** The salt of the file. */
  readonly salt: number;
  /** The sequence number of the file's first record. */
  readonly first: number;
}

/** The layout of records in one version of the journal. */
export interface RecordFormat {
  /** @param allocate returns a buffer of this size, with any contents */
  encode(
    operations: readonly BatchOperation[],
    position: RecordPosition,
    allocate: (size: number) => Buffer,
  ): Buffer;
  /** The end of the record; undefined unless it is complete. */
  endOf(file: Buffer, position: RecordPosition): number | undefined;
  /** The operations of the complete record at `at`. Views of `file`. */
  decode(file: Buffer, at: number): BatchOperation[];
  /** Whether a complete later record is anywhere after this position. */
  hasRecordAfter(file: Buffer, position: RecordPosition): boolean;
}

export const OPERATION_HEADER_BYTES = 8;

/** The size of the operations in a record of version 1, which limits count in every version. */
export function bytesOf(operations: readonly BatchOperation[]): number {
  let bytes = 0;
  for (const operation of operations)
    bytes += OPERATION_HEADER_BYTES + operation.key.byteLength + valueBytes(operation);
  return bytes;
}

export function valueBytes(operation: BatchOperation): number {
  return operation.type === "put" ? operation.value.byteLength : 0;
}

/** Writes a safe integer. */
export function writeUint64(target: Buffer, value: number, offset: number): void {
  target.writeUInt32LE(value % 2 ** 32, offset);
  target.writeUInt32LE(Math.floor(value / 2 ** 32), offset + 4);
}

export function readUint64(source: Buffer, offset: number): number {
  return source.readUInt32LE(offset) + source.readUInt32LE(offset + 4) * 2 ** 32;
}
