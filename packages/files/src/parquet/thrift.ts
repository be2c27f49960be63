/**
 * Reads and writes Thrift's compact protocol, in which Parquet stores its footer and its page headers. Fields
 * keep their wire types, so a struct can be changed and rewritten without knowing its other fields.
 */

const [TRUE, FALSE, BYTE, I16, I32, I64, DOUBLE, BINARY, LIST, SET, STRUCT] = [
  1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12,
];
/** Parquet's deepest struct has fewer than ten levels. */
const DEPTH_MAX = 32;

export interface ThriftValue {
  readonly type: number;
  /** Bytes and doubles stay encoded. A boolean is encoded in its type. */
  readonly value: number | bigint | Uint8Array | ThriftList | ThriftStruct;
}

interface ThriftList {
  readonly itemType: number;
  readonly items: readonly ThriftValue[];
}

type Fields = Readonly<Record<number, ThriftValue | undefined>>;

export class ThriftStruct {
  readonly fields: Fields;

  constructor(fields: Fields) {
    this.fields = fields;
  }

  /** A copy with other fields; undefined removes a field. */
  with(changes: Fields): ThriftStruct {
    return new ThriftStruct({ ...this.fields, ...changes });
  }

  number(id: number): number | undefined {
    const value = this.fields[id]?.value;
    return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
  }

  text(id: number): string | undefined {
    const value = this.fields[id]?.value;
    return value instanceof Uint8Array ? Buffer.from(value).toString() : undefined;
  }

  /** @param index selects an item if the field is a list */
  struct(id: number, index?: number): ThriftStruct | undefined {
    const field = this.fields[id];
    const items = field?.type === LIST ? (field.value as ThriftList).items : [];
    const value = (index === undefined ? field : items[index])?.value;
    return value instanceof ThriftStruct ? value : undefined;
  }

  /** The structs of a list; none if the field is absent or has another type. */
  structs(id: number): readonly ThriftStruct[] {
    const field = this.fields[id];
    const list = field?.type === LIST ? (field.value as ThriftList) : undefined;
    return list?.itemType === STRUCT ? list.items.map(({ value }) => value as ThriftStruct) : [];
  }
}

/** Constructors of values. */
export const thrift = {
  i32: (value: number): ThriftValue => ({ type: I32, value }),
  i64: (value: number): ThriftValue => ({ type: I64, value }),
  text: (value: string): ThriftValue => ({ type: BINARY, value: Buffer.from(value) }),
  struct: (value: ThriftStruct): ThriftValue => ({ type: STRUCT, value }),
  i32s: (values: readonly number[]): ThriftValue => ({
    type: LIST,
    value: { itemType: I32, items: values.map(thrift.i32) },
  }),
  structs: (values: readonly ThriftStruct[]): ThriftValue => ({
    type: LIST,
    value: { itemType: STRUCT, items: values.map(thrift.struct) },
  }),
};

export class ThriftReader {
  /** The position of the next byte. */
  at = 0;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** @throws RangeError if the bytes are not a struct */
  struct(depth = 0): ThriftStruct {
    const fields: Record<number, ThriftValue> = {};
    for (let id = 0, head = this.#byte(); head !== 0; head = this.#byte()) {
      id = head >> 4 === 0 ? Number(this.#integer()) : id + (head >> 4);
      if (!(id > 0 && id < 2 ** 15)) throw damaged();
      const type = head & 15;
      fields[id] = { type, value: type === TRUE || type === FALSE ? type : this.#value(type, depth) };
    }
    return new ThriftStruct(fields);
  }

  #value(type: number, depth: number): ThriftValue["value"] {
    if (depth > DEPTH_MAX) throw damaged();
    if (type === I16 || type === I32 || type === I64) return this.#integer();
    if (type === TRUE || type === FALSE || type === BYTE) return this.#byte();
    if (type === BINARY || type === DOUBLE) return this.#take(type === DOUBLE ? 8 : Number(this.#varint()));
    if (type === STRUCT) return this.struct(depth + 1);
    if (type !== LIST && type !== SET) throw damaged();
    const head = this.#byte();
    const length = head >> 4 === 15 ? Number(this.#varint()) : head >> 4;
    if (length > this.#bytes.length - this.at) throw damaged();
    const itemType = head & 15;
    const item = (): ThriftValue => ({ type: itemType, value: this.#value(itemType, depth + 1) });
    return { itemType, items: Array.from({ length }, item) };
  }

  #byte(): number {
    const byte = this.#bytes[this.at++];
    if (byte === undefined) throw damaged();
    return byte;
  }

  #take(length: number): Uint8Array {
    if (length > this.#bytes.length - this.at) throw damaged();
    this.at += length;
    return this.#bytes.subarray(this.at - length, this.at);
  }

  #varint(): bigint {
    let value = 0n;
    for (let bit = 0n; bit < 70n; bit += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 127) << bit;
      if (byte < 128) return value;
    }
    throw damaged();
  }

  #integer(): bigint {
    const zigzag = this.#varint();
    return (zigzag >> 1n) ^ -(zigzag & 1n);
  }
}

function damaged(): RangeError {
  return new RangeError("its metadata is damaged");
}

export function encodeStruct(struct: ThriftStruct): Uint8Array {
  const output: number[] = [];
  writeValue(output, thrift.struct(struct));
  return Uint8Array.from(output);
}

export function writeVarint(output: number[], value: number | bigint): void {
  let rest = BigInt(value);
  for (; rest > 127n; rest >>= 7n) output.push(Number(rest & 127n) | 128);
  output.push(Number(rest));
}

function writeValue(output: number[], { type, value }: ThriftValue): void {
  if (value instanceof ThriftStruct) writeFields(output, value);
  else if (value instanceof Uint8Array) {
    if (type === BINARY) writeVarint(output, value.length);
    for (const byte of value) output.push(byte);
  } else if (typeof value === "object") {
    const { itemType, items } = value;
    output.push((Math.min(items.length, 15) << 4) | itemType);
    if (items.length >= 15) writeVarint(output, items.length);
    for (const item of items) writeValue(output, item);
  } else if (type <= BYTE) output.push(Number(value));
  else writeVarint(output, value < 0 ? -2n * BigInt(value) - 1n : 2n * BigInt(value));
}

function writeFields(output: number[], { fields }: ThriftStruct): void {
  let last = 0;
  // Integer keys come in ascending order.
  for (const [key, field] of Object.entries(fields)) {
    if (field === undefined) continue;
    const id = Number(key);
    if (id - last <= 15) output.push(((id - last) << 4) | field.type);
    else {
      output.push(field.type);
      writeVarint(output, 2 * id);
    }
    if (field.type > FALSE) writeValue(output, field);
    last = id;
  }
  output.push(0);
}
