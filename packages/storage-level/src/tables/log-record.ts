/**
 * The value of a log record: what one group of commits has changed in one table. That is the change record of
 * each commit. Chunks in which many rows have changed are replaced as a whole instead.
 */
import { ByteReader, ByteWriter, decodeChanges, encodeChanges, type RowChange } from "@khonsu/core/internal";
import { Buffer } from "../buffer.ts";
import { CHECKSUM_BYTES, decodeJson, encodeJson } from "../record.ts";

/** The changes of one commit. */
export interface LogEntry {
  /** The id of the first inserted row. The others follow without a gap. */
  readonly addedFrom: number;
  readonly changes: readonly RowChange[];
}

/** Chunks as they are after the group. The changes of the entries to their rows do not apply. */
export interface ReplacedChunks {
  /** The numbers of those that have rows, ascending. */
  readonly chunks: readonly number[];
  /** `flatLocations` of their blocks. */
  readonly blocks: readonly number[];
  /** The numbers of those that have no row left. */
  readonly emptied: readonly number[];
  /** How many rows the group has changed in all of them. */
  readonly changedRows: number;
  readonly nextRowId: number;
  /** `Table.sizeBound`, if it was known. It spares the first write after opening a pass over all rows. */
  readonly sizeBound: number | undefined;
}

export interface LogContents {
  readonly entries: readonly LogEntry[];
  /** A record with these has a tag of its own. */
  readonly replaced?: ReplacedChunks | undefined;
}

const writer = new ByteWriter();

/** A log record without its checksum. */
export function encodeLog(timestamp: number, { entries, replaced }: LogContents): Uint8Array {
  writer.clear().cell(timestamp);
  if (replaced !== undefined) writer.blob(encodeJson(replaced));
  for (const { addedFrom, changes } of entries) {
    writer.varint(addedFrom);
    encodeChanges(writer, changes);
  }
  // Every record is longer than its checksum by at least four bytes, which `unseal` requires.
  if (entries.length === 0 && replaced === undefined) {
    writer.varint(0);
    encodeChanges(writer, []);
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
export function decodeLog(value: Uint8Array, columns: number, hasChunks: boolean): LogContents {
  const reader = new ByteReader(value, CHECKSUM_BYTES);
  reader.cell();
  const replaced = hasChunks ? decodeJson<ReplacedChunks>(reader.blob()) : undefined;
  const entries: LogEntry[] = [];
  while (!reader.isAtEnd)
    entries.push({ addedFrom: reader.varint(), changes: decodeChanges(reader, columns) });
  return { entries, replaced };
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
