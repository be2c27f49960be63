/**
 * Encodes and decodes the rows that are read by key (`RowsRead` of proto/khonsu/shard/v1/transaction.proto).
 */
import type { KeyValue } from "@khonsu/core/values";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import type { RowsRead } from "../shard/transaction.ts";
import {
  type Codec,
  checked,
  type Field,
  list,
  optional,
  presentBytes,
  presentUint,
  record,
  uint,
} from "./codec.ts";
import { assertWellFormed, flag, key, malformed, text } from "./fields.ts";
import type { WireReader } from "./wire-reader.ts";
import type { WireWriter } from "./wire-writer.ts";

/** Hand-written, because every row read has one. Each key has exactly one encoding. */
const rowKey: Codec<KeyValue> = {
  write: (writer, value) => {
    if (typeof value === "string") {
      assertWellFormed(value);
      writer.presentString(1, value);
    } else if (typeof value === "boolean") writer.presentUint(6, value ? 1 : 0);
    else if (typeof value === "bigint") writer.presentString(5, String(value));
    else if (!Number.isSafeInteger(value)) writer.presentBytes(4, toFloatBytes(value));
    else if (value < 0) writer.presentUint(3, -value);
    else writer.presentUint(2, value);
  },
  read: (reader) => {
    const value = readRowKey(reader, reader.field());
    if (reader.field() !== 0) throw reader.malformed("a row has two keys");
    return value;
  },
};

function readRowKey(reader: WireReader, field: number): KeyValue {
  switch (field) {
    case 1:
      return reader.string();
    case 2:
      return reader.uint();
    case 3:
      return canonical(-reader.uint(), (value) => value < 0);
    case 4:
      return canonical(fromFloatBytes(reader.bytes()), (value) => !Number.isSafeInteger(value));
    case 5:
      return toBigint(reader.string());
    case 6:
      return reader.bool();
    default:
      throw reader.unsupported(`a row key has field ${field}`);
  }
}

function canonical<T extends KeyValue>(value: T, isRight: (value: T) => boolean): T {
  if (!isRight(value)) throw malformed(`a row key is ${value}`);
  return value;
}

function toBigint(digits: string): bigint {
  if (!/^-?[1-9]\d{0,80}$/.test(digits)) throw malformed("a row key is not an integer");
  return canonical(BigInt(digits), (value) => !Number.isSafeInteger(Number(value)));
}

function toFloatBytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, value, true);
  return bytes;
}

function fromFloatBytes(bytes: Uint8Array): number {
  if (bytes.length !== 8) throw malformed(`a row key has ${bytes.length} bytes`);
  return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0, true);
}

export const rowsRead: Codec<RowsRead> = checked(
  record<RowsRead>("rows that were read", {
    key: key(1),
    keyColumn: text(2),
    rows: list(3, rowKey),
    query: optional(text(4)),
    isCountOnly: flag(5),
    changedSince: optional(presentUint(6)),
  }),
  (value) => {
    if (value.rows.length === 0 && value.query === undefined) throw malformed("no rows were read");
    return value;
  },
);

export const foundRows: Codec<FoundRows> = record<FoundRows>("rows that were found", {
  key: key(1),
  version: uint(2),
  since: uint(3),
  found: optional(presentBytes(4)),
  definition: optional(text(5)),
  keyColumn: optional(text(6)),
  count: optional(presentUint(7)),
  positions: optional(text(8)),
});

/** A list that is undefined if it has no items. */
export function some<T>(field: Field<readonly T[]>): Field<readonly T[] | undefined> {
  return {
    ...field,
    absent: undefined,
    write: (writer: WireWriter, values) => {
      if (values !== undefined) field.write(writer, values);
    },
    read: (reader, before, number) => field.read(reader, before ?? field.absent!, number),
  };
}
