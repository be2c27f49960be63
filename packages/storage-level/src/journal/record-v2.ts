/**
 * Journal records of version 2: checksum, the file's salt, and the operations, with varints for all lengths.
 * A record's number follows from its order. After damage, a search for the salt finds the later records.
 */
import { crc32 } from "node:zlib";
import { varintSize, writeVarint } from "@khonsu/core/internal";
import { VarintReader } from "../varint-reader.ts";
import type { BatchOperation } from "../write-batch.ts";
import { type RecordFormat, type RecordPosition, valueBytes } from "./journal-record.ts";

const SALT_AT = 4;
const LENGTH_AT = 8;

export const RECORD_V2: RecordFormat = {
  encode(operations, position, allocate) {
    let bytes = 0;
    for (const operation of operations) {
      const { length } = operation.key;
      bytes += varintSize(length) + varintSize(valueCode(operation)) + length + valueBytes(operation);
    }
    const record = allocate(LENGTH_AT + varintSize(bytes) + bytes);
    record.writeUInt32LE(position.salt, SALT_AT);
    let at = writeVarint(record, LENGTH_AT, bytes);
    for (const operation of operations) {
      at = writeVarint(record, at, operation.key.length);
      at = writeVarint(record, at, valueCode(operation));
      record.set(operation.key, at);
      at += operation.key.length;
      if (operation.type === "put") record.set(operation.value, at);
      at += valueBytes(operation);
    }
    record.writeUInt32LE(checksum(record.subarray(SALT_AT), position), 0);
    return record;
  },

  endOf(file, position) {
    const { at, salt } = position;
    const reader = new VarintReader(file, at + LENGTH_AT);
    const end = reader.next() + reader.position;
    if (end > file.length || file.readUInt32LE(at + SALT_AT) !== salt) return undefined;
    return file.readUInt32LE(at) === checksum(file.subarray(at + SALT_AT, end), position) ? end : undefined;
  },

  decode(file, at) {
    const operations: BatchOperation[] = [];
    const reader = new VarintReader(file, at + LENGTH_AT);
    const end = reader.next() + reader.position;
    while (reader.position < end) {
      const keyBytes = reader.next();
      const code = reader.next();
      const key = reader.take(keyBytes);
      operations.push(code === 0 ? { type: "del", key } : { type: "put", key, value: reader.take(code - 1) });
    }
    return operations;
  },

  hasRecordAfter(file, position) {
    const salt = Buffer.alloc(4);
    salt.writeUInt32LE(position.salt);
    const candidateAfter = (at: number) => file.indexOf(salt, at + SALT_AT + 1) - SALT_AT;
    for (let at = candidateAfter(position.at); at >= 0; at = candidateAfter(at))
      if (this.endOf(file, { ...position, at }) !== undefined) return true;
    return false;
  },
};

/** 0 for a deletion, otherwise one more than the length of the value. */
function valueCode(operation: BatchOperation): number {
  return operation.type === "put" ? operation.value.length + 1 : 0;
}

/** The seed rules out a copy of a record, and one from an earlier use of the file that had the same salt. */
function checksum(bytes: Buffer, { at, first }: RecordPosition): number {
  return crc32(bytes, (first + at) >>> 0);
}
