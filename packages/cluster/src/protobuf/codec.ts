/**
 * Describes a message once, for both directions. `record` builds the codec of a type from its fields and
 * their numbers, `oneOf` builds that of a union from its cases. The bytes are those of protobuf
 * (`wire-writer.ts`).
 *
 * Reading is strict. An unknown field, a field that occurs twice and a missing field are errors, because a
 * replica that skips a part of a message forks the log (WIRE-11).
 */
import type { WireReader } from "./wire-reader.ts";
import type { WireWriter } from "./wire-writer.ts";

export interface Codec<T> {
  write(writer: WireWriter, value: T): void;
  read(reader: WireReader): T;
}

/** One property of a message. */
export interface Field<T> {
  /** In ascending order. A union has one number for each case, a constant has none. */
  readonly numbers: readonly number[];
  /** The value of a field that is absent. */
  readonly absent: T | undefined;
  /** Whether the field must be present. Default: false. */
  readonly isRequired?: boolean;
  /** Whether the field may occur several times. Default: false. */
  readonly isList?: boolean;
  /** Whether a decoded message lacks the property if the field is absent. Default: false. */
  readonly isOmitted?: boolean;
  write(writer: WireWriter, value: T): void;
  /**
   * @param before the items read so far, for lists
   * @param number the one of `numbers` that was found
   */
  read(reader: WireReader, before: T, number: number): T;
}

export type Fields<T> = { readonly [K in keyof T]-?: Field<T[K]> };

/**
 * The value of every absent list. `append` creates a new list from it. It is not frozen, since a loop that
 * meets a frozen list becomes slow for all lists.
 */
export const NO_ITEMS: readonly never[] = [];
export const NO_BYTES: Uint8Array = new Uint8Array();

/** Branded numbers such as `Slot` are plain numbers to a codec. */
export function uint<T extends number = number>(number: number): Field<T> {
  return {
    numbers: [number],
    absent: 0 as T,
    write: (writer, value) => writer.uint(number, value),
    read: (reader) => reader.uint() as T,
  };
}

/** A 32-bit integer. */
export function uint32(number: number): Field<number> {
  return { ...uint(number), read: (reader) => reader.uint32() };
}

/** An integer that is written even if it is 0, because its presence has a meaning. */
export function presentUint<T extends number = number>(number: number): Field<T> {
  return { ...required(uint<T>(number)), write: (writer, value) => writer.presentUint(number, value) };
}

export function fixed32(number: number): Field<number> {
  return {
    numbers: [number],
    absent: 0,
    write: (writer, value) => writer.fixed32(number, value),
    read: (reader) => reader.fixed32(),
  };
}

export function fixed64<T extends number = number>(number: number): Field<T> {
  return {
    numbers: [number],
    absent: 0 as T,
    write: (writer, value) => writer.fixed64(number, value),
    read: (reader) => reader.fixed64() as T,
  };
}

export function bool(number: number): Field<boolean> {
  return {
    numbers: [number],
    absent: false,
    write: (writer, value) => writer.bool(number, value),
    read: (reader) => reader.bool(),
  };
}

export function bytes(number: number): Field<Uint8Array> {
  return {
    numbers: [number],
    absent: NO_BYTES,
    write: (writer, value) => writer.bytes(number, value),
    read: (reader) => reader.bytes(),
  };
}

/** Bytes that are written even if empty, because their presence has a meaning. */
export function presentBytes(number: number): Field<Uint8Array> {
  return { ...required(bytes(number)), write: (writer, value) => writer.presentBytes(number, value) };
}

export function string(number: number): Field<string> {
  return {
    numbers: [number],
    absent: "",
    write: (writer, value) => writer.string(number, value),
    read: (reader) => reader.string(),
  };
}

/** A string that is written even if it is empty, because its presence has a meaning. */
export function presentString(number: number): Field<string> {
  return { ...required(string(number)), write: (writer, value) => writer.presentString(number, value) };
}

/** One of `values`, by its position. Position 0 means no value in protobuf and is left unused. */
export function enumeration<T extends string>(
  number: number,
  values: readonly [undefined, ...T[]],
): Field<T> {
  return {
    numbers: [number],
    absent: undefined,
    isRequired: true,
    write: (writer, value) => {
      const position = values.indexOf(value);
      if (position < 1) throw new Error(`Invariant: ${value} has a number in the protocol`);
      writer.uint(number, position);
    },
    read: (reader) => {
      const position = reader.uint();
      const value = values[position];
      if (value === undefined) throw reader.unsupported(`value ${position} of ${values.slice(1).join(", ")}`);
      return value;
    },
  };
}

/** A nested message that must be present. */
export function nested<T>(number: number, codec: Codec<T>): Field<T> {
  return {
    numbers: [number],
    absent: undefined,
    isRequired: true,
    write: (writer, value) => writeNested(writer, number, codec, value),
    read: (reader) => reader.nested(codec.read),
  };
}

export function writeNested<T>(writer: WireWriter, number: number, codec: Codec<T>, value: T): void {
  const start = writer.begin(number);
  codec.write(writer, value);
  writer.end(start);
}

/** The longest message whose length takes two bytes. */
const WITH_ROWS_BYTES = 0x3fff;

/**
 * Like `writeNested`, for a message that usually has rows. They need not be moved to make room for its
 * length.
 */
export function writeWithRows<T>(writer: WireWriter, number: number, codec: Codec<T>, value: T): void {
  const start = writer.begin(number, WITH_ROWS_BYTES);
  codec.write(writer, value);
  writer.end(start, WITH_ROWS_BYTES);
}

/** `field`, or nothing for undefined. */
export function optional<T>(field: Field<T>): Field<T | undefined> {
  return {
    ...field,
    absent: undefined,
    isRequired: false,
    write: (writer, value) => {
      if (value !== undefined) field.write(writer, value);
    },
    read: (reader, before, number) => field.read(reader, before as T, number),
  };
}

export function required<T>(field: Field<T>): Field<T> {
  return { ...field, absent: undefined, isRequired: true };
}

/**
 * `field` any number of times. Each item is written even if it is 0 or empty, so `field` must be one of the
 * `present` kinds.
 */
export function repeated<T>(field: Field<T>): Field<readonly T[]> {
  const [number] = field.numbers as [number];
  return {
    numbers: [number],
    absent: NO_ITEMS,
    isList: true,
    write: (writer, values) => {
      for (const value of values) field.write(writer, value);
    },
    read: (reader, before) => append(before, field.read(reader, undefined as T, number)),
  };
}

/** A list of nested messages. */
export function list<T>(number: number, codec: Codec<T>): Field<readonly T[]> {
  return repeated(nested(number, codec));
}

/** A packed list of varints. */
export function uints<T extends number>(number: number): Field<readonly T[]> {
  return packed(
    number,
    (writer, value) => writer.uintItem(value),
    (reader, into) => reader.uints(into),
  );
}

/** A packed list of 32-bit integers. */
export function uint32s(number: number): Field<readonly number[]> {
  return packed(
    number,
    (writer, value) => writer.uintItem(value),
    (reader, into) => reader.uint32s(into),
  );
}

/** A packed list of fixed 64-bit integers. */
export function fixed64s<T extends number>(number: number): Field<readonly T[]> {
  return packed(
    number,
    (writer, value) => writer.fixed64Item(value),
    (reader, into) => reader.fixed64s(into),
  );
}

function packed<T extends number>(
  number: number,
  writeItem: (writer: WireWriter, value: number) => void,
  readItems: (reader: WireReader, into: number[]) => void,
): Field<readonly T[]> {
  return {
    numbers: [number],
    absent: NO_ITEMS,
    isList: true,
    write: (writer, values) => {
      if (values.length === 0) return;
      const start = writer.begin(number);
      for (const value of values) writeItem(writer, value);
      writer.end(start);
    },
    read: (reader, before) => {
      const items = before === NO_ITEMS ? [] : (before as T[]);
      readItems(reader, items);
      return items;
    },
  };
}

/** Adds an item to a list that is being read. A first `push` would allocate room for 17. */
export function append<T>(before: readonly T[], item: T): readonly T[] {
  if (before === NO_ITEMS) return [item];
  // The list was created by the line above, so no other code references it yet.
  (before as T[]).push(item);
  return before;
}

/** A property with one possible value, such as the `kind` of a case. It takes no bytes. */
export function constant<T>(value: T): Field<T> {
  return { numbers: [], absent: value, write: () => {}, read: () => value };
}

export type Tagged<T, K extends string, P extends string> = { readonly kind: K } & { readonly [key in P]: T };

/** A case that has one property besides its kind. The field of the property is the field of the case. */
export function single<K extends string, P extends string, T>(
  kind: K,
  property: P,
  field: Field<T>,
): Field<Tagged<T, K, P>> {
  type Case = Tagged<T, K, P>;
  return {
    numbers: field.numbers,
    absent: undefined,
    isRequired: true,
    write: (writer, value) => field.write(writer, value[property]),
    read: (reader, _, number) =>
      ({ kind, [property]: field.read(reader, undefined as T, number) }) as unknown as Case,
  };
}

/** A case without properties. */
export function empty<K extends string>(number: number, kind: K): Field<{ readonly kind: K }> {
  return nested(number, record(kind, { kind: constant(kind) }));
}

/**
 * One of several cases, distinguished by `kind`. Each case has its own field number, in the order of `cases`.
 */
export function union<T extends { readonly kind: string }>(
  cases: Readonly<Record<T["kind"], Field<T>>>,
): Field<T> {
  const byNumber: Field<T>[] = [];
  for (const field of Object.values<Field<T>>(cases)) {
    for (const number of field.numbers) byNumber[number] = field;
  }
  return {
    numbers: Object.keys(byNumber).map(Number),
    absent: undefined,
    isRequired: true,
    write: (writer, value) => cases[value.kind as T["kind"]].write(writer, value),
    read: (reader, before, number) => byNumber[number]!.read(reader, before, number),
  };
}

/**
 * The codec of a message that is one of several cases and nothing else.
 *
 * @param name the name of the message, for errors
 */
export function oneOf<T extends { readonly kind: string }>(
  name: string,
  cases: Readonly<Record<T["kind"], Field<T>>>,
): Codec<T> {
  const field = union(cases);
  const isKnown: boolean[] = [];
  for (const number of field.numbers) isKnown[number] = true;
  return {
    write: field.write,
    read: (reader) => {
      const number = reader.field();
      if (number === 0) throw reader.malformed(`${name} is empty`);
      if (isKnown[number] !== true) throw reader.unsupported(`${name} has field ${number}`);
      const value = field.read(reader, undefined as unknown as T, number);
      if (reader.field() !== 0) throw reader.malformed(`${name} has two kinds`);
      return value;
    },
  };
}

/** @param name the name of the message, for errors */
export function record<T extends object>(name: string, fields: Fields<T>): Codec<T> {
  const keys = (Object.keys(fields) as (keyof T & string)[]).sort(
    (a, b) => (fields[a].numbers[0] ?? 0) - (fields[b].numbers[0] ?? 0),
  );
  const all = keys.map((key) => fields[key]) as Field<T[keyof T & string]>[];
  const positions: number[] = [];
  let mandatory = 0;
  for (const [position, { numbers, isRequired }] of all.entries()) {
    for (const number of numbers) positions[number] = position;
    if (isRequired === true) mandatory |= 1 << position;
  }
  const listed = keys.filter((key) => fields[key].isOmitted !== true);
  const blank = Object.fromEntries(listed.map((key) => [key, fields[key].absent])) as T;
  return {
    write: (writer, value) => {
      for (let i = 0; i < all.length; i++) all[i]!.write(writer, value[keys[i]!]);
    },
    read: (reader) => {
      const value = { ...blank };
      let seen = 0;
      for (let number = reader.field(); number !== 0; number = reader.field()) {
        const position = positions[number];
        if (position === undefined) throw reader.unsupported(`${name} has field ${number}`);
        const field = all[position]!;
        const key = keys[position]!;
        const bit = 1 << position;
        if ((seen & bit) !== 0 && field.isList !== true) throw reader.malformed(`${name} has ${key} twice`);
        seen |= bit;
        value[key] = field.read(reader, value[key], number);
      }
      if ((seen & mandatory) !== mandatory) {
        const missing = keys.filter((_, i) => (mandatory & ~seen & (1 << i)) !== 0);
        throw reader.malformed(`${name} has no ${missing.join(", ")}`);
      }
      return value;
    },
  };
}

/** `codec` with `check` called on each message that was read. It returns the message, or throws. */
export function checked<T>(codec: Codec<T>, check: (value: T) => T): Codec<T> {
  return { write: codec.write, read: (reader) => check(codec.read(reader)) };
}

/** The codec of a type whose message has another shape. */
export function mapped<T, M>(codec: Codec<M>, toMessage: (value: T) => M, from: (message: M) => T): Codec<T> {
  return {
    write: (writer, value) => codec.write(writer, toMessage(value)),
    read: (reader) => from(codec.read(reader)),
  };
}
