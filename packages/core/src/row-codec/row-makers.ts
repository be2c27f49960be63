/**
 * Makes the plain rows of one schema. A loop over the columns meets another name and codec in each round, so
 * that V8 looks each of them up again. Functions that are compiled for the schema need no look-up.
 */
import type { Data } from "apache-arrow";
import type { KeptRow } from "./kept-rows.ts";
import type { ColumnCodec } from "./value-codec.ts";

/** Returns the kept values of a row one after the other, in the order of the columns. */
export interface ValueSource {
  value(): unknown;
}

export interface RowMakers {
  fill(source: ValueSource): KeptRow;
  /** A copy of a caller's row, with the values that its columns would give back. */
  keep(row: KeptRow): KeptRow;
  read(columns: readonly Data[], index: number): Record<string, unknown>;
  /** A copy of the named columns of a row that was kept. */
  copy(row: KeptRow): Record<string, unknown>;
}

export function loopingMakers(names: readonly string[], codecs: readonly ColumnCodec[]): RowMakers {
  // Copies of a row with all properties have one shape, which is faster than adding properties.
  const blank: KeptRow = Object.fromEntries(names.map((name) => [name, null]));
  return {
    fill: (source) => {
      const row = { ...blank };
      for (let i = 0; i < names.length; i++) row[names[i]!] = source.value();
      return row;
    },
    keep: (row) => {
      const kept = { ...blank };
      for (let i = 0; i < names.length; i++) kept[names[i]!] = codecs[i]!.keep(row[names[i]!]);
      return kept;
    },
    read: (columns, index) => {
      const row = { ...blank };
      for (let i = 0; i < names.length; i++) row[names[i]!] = codecs[i]!.read(columns[i]!, index);
      return row;
    },
    copy: (row) => {
      const copy = { ...blank };
      for (let i = 0; i < names.length; i++) copy[names[i]!] = row[names[i]!];
      return copy;
    },
  };
}

/** V8 keeps the properties of wider rows in a hash table, where compiled functions gain nothing. */
const COLUMNS_MAX = 120;

let mayCompile = true;
let compiled = 0;

/**
 * The same functions without loops; undefined where the platform compiles no text, as under a content
 * security policy. The text has only the positions of the columns. Their names are passed as values.
 */
export function compiledMakers(
  names: readonly string[],
  codecs: readonly ColumnCodec[],
): RowMakers | undefined {
  // An assignment to an inherited name, such as `__proto__`, need not make a property.
  const isInherited = names.some((name) => name in Object.prototype);
  if (!mayCompile || isInherited || names.length > COLUMNS_MAX) return undefined;
  const each = (part: (i: number) => string) => names.map((_, i) => part(i)).join(", ");
  // V8 shares what it has learned between functions of equal text, so each text has a number.
  const text = `"use strict"; // ${++compiled}
    const ${each((i) => `name${i} = names[${i}], codec${i} = codecs[${i}]`)};
    function Row(${each((i) => `value${i}`)}) { ${each((i) => `this[name${i}] = value${i}`)}; }
    Row.prototype = Object.prototype;
    return {
      fill: (source) => new Row(${each(() => "source.value()")}),
      keep: (row) => new Row(${each((i) => `codec${i}.keep(row[name${i}])`)}),
      read: (columns, index) => new Row(${each((i) => `codec${i}.read(columns[${i}], index)`)}),
      copy: (row) => new Row(${each((i) => `row[name${i}]`)}),
    };`;
  try {
    return new Function("names", "codecs", text)(names, codecs);
  } catch {
    mayCompile = false;
    return undefined;
  }
}
