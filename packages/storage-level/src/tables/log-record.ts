/** The value of a log record: the change records of one group of commits for one table. */
import { ByteReader, ByteWriter, decodeChanges, encodeChanges, type RowChange } from "@khonsu/core/internal";
import { Buffer } from "../buffer.ts";
import { CHECKSUM_BYTES } from "../record.ts";

/** The changes of one commit. */
export interface LogEntry {
  /** The id of the first inserted row. The others follow without a gap. */
  readonly addedFrom: number;
  readonly changes: readonly RowChange[];
}

const writer = new ByteWriter();

/** A log record without its checksum. */
export function encodeLog(timestamp: number, entries: readonly LogEntry[]): Uint8Array {
  writer.clear().cell(timestamp);
  for (const { addedFrom, changes } of entries) {
    writer.varint(addedFrom);
    encodeChanges(writer, changes);
  }
  const value = Buffer.allocUnsafe(CHECKSUM_BYTES + writer.length);
  value.set(writer.bytes.subarray(0, writer.length), CHECKSUM_BYTES);
  return value;
}

/** The timestamp of a log record with a valid checksum; undefined if it has none. */
export function timestampOfLog(value: Uint8Array): number | undefined {
  try {
    const timestamp = new ByteReader(value, CHECKSUM_BYTES).cell();
    return Number.isSafeInteger(timestamp) ? (timestamp as number) : undefined;
  } catch {
    return undefined;
  }
}

/** @throws RangeError if the record does not hold changes for this many columns */
export function decodeLog(value: Uint8Array, columns: number): LogEntry[] {
  const reader = new ByteReader(value, CHECKSUM_BYTES);
  reader.cell();
  const entries: LogEntry[] = [];
  while (!reader.isAtEnd)
    entries.push({ addedFrom: reader.varint(), changes: decodeChanges(reader, columns) });
  return entries;
}

/** Visits the changes in order, with the ids of their rows. Deletions of absent rows are left out. */
export function forEachChange(
  entries: readonly LogEntry[],
  visit: (rowId: number, change: RowChange) => void,
): void {
  for (const { addedFrom, changes } of entries) {
    let nextRowId = addedFrom;
    for (const change of changes) {
      if (change.rowId >= 0) visit(change.rowId, change);
      else if (change.cells !== undefined) visit(nextRowId++, change);
    }
  }
}
