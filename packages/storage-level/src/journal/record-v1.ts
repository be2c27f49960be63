/**
 * Journal records of version 1: checksum, length and sequence number, the operations, and padding. An
 * acceptor log has these records, since their numbers reveal a cut file (AL-8). A store has them only up to
 * the batch that gives it its current format.
 */
import { crc32 } from "node:zlib";
import type { BatchOperation } from "../write-batch.ts";
import {
  bytesOf,
  OPERATION_HEADER_BYTES,
  type RecordFormat,
  readUint64,
  valueBytes,
  writeUint64,
} from "./journal-record.ts";

const HEADER_BYTES = 16;
/** Records begin at multiples of this. */
const ALIGNMENT = 8;
const NO_VALUE = 0xffff_ffff;
/** An upper bound on the number of records in a file. */
const RECORDS_MAX = 2 ** 20;

export const RECORD_V1: RecordFormat = {
  encode(operations, { sequence, salt }, allocate) {
    const bytes = bytesOf(operations);
    const record = allocate(alignedUp(HEADER_BYTES + bytes));
    record.writeUInt32LE(bytes, 4);
    writeUint64(record, sequence, 8);
    let at = HEADER_BYTES;
    for (const operation of operations) {
      record.writeUInt32LE(operation.key.byteLength, at);
      record.writeUInt32LE(operation.type === "put" ? operation.value.byteLength : NO_VALUE, at + 4);
      at += OPERATION_HEADER_BYTES;
      record.set(operation.key, at);
      at += operation.key.byteLength;
      if (operation.type === "put") record.set(operation.value, at);
      at += valueBytes(operation);
    }
    record.fill(0, at);
    record.writeUInt32LE(checksum(record, 0, bytes, salt), 0);
    return record;
  },

  endOf(file, { at, sequence, salt }) {
    const begin = at + HEADER_BYTES;
    if (begin > file.byteLength || readUint64(file, at + 8) !== sequence) return undefined;
    const bytes = file.readUInt32LE(at + 4);
    if (begin + bytes > file.byteLength) return undefined;
    return file.readUInt32LE(at) === checksum(file, at, bytes, salt) ? alignedUp(begin + bytes) : undefined;
  },

  decode(file, at) {
    const operations: BatchOperation[] = [];
    const end = at + HEADER_BYTES + file.readUInt32LE(at + 4);
    for (let from = at + HEADER_BYTES; from < end;) {
      const keyAt = from + OPERATION_HEADER_BYTES;
      const valueAt = keyAt + file.readUInt32LE(from);
      const length = file.readUInt32LE(from + 4);
      const key = file.subarray(keyAt, valueAt);
      from = length === NO_VALUE ? valueAt : valueAt + length;
      if (length === NO_VALUE) operations.push({ type: "del", key });
      else operations.push({ type: "put", key, value: file.subarray(valueAt, from) });
    }
    return operations;
  },

  hasRecordAfter(file, position) {
    for (let at = position.at + ALIGNMENT; at + HEADER_BYTES <= file.byteLength; at += ALIGNMENT) {
      const sequence = readUint64(file, at + 8);
      if (sequence <= position.sequence || sequence > position.sequence + RECORDS_MAX) continue;
      if (this.endOf(file, { ...position, at, sequence }) !== undefined) return true;
    }
    return false;
  },
};

/** Whether `bytes` begin with the header of this record, or are too few to tell. */
export function mayBeginRecord(bytes: Buffer, sequence: number): boolean {
  return bytes.byteLength < HEADER_BYTES || readUint64(bytes, 8) === sequence;
}

function alignedUp(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT) * ALIGNMENT;
}

function checksum(file: Buffer, at: number, bytes: number, salt: number): number {
  return crc32(file.subarray(at + 4, at + HEADER_BYTES + bytes), salt);
}
