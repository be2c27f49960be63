/**
 * Builds the plain rows of one schema. A loop over the columns sees a different name and codec in each
 * iteration, so V8 has to look each of them up. Functions compiled for the schema avoid these lookups.
 */
import type { Data } from "apache-arrow";
import type { KeptRow } from "./kept-rows.ts";
import type { ColumnCodec } from "./value-codec.ts";

/** Returns the kept values of a row one at a time, in column order. */
export interface ValueSource {
  value(): unknown;
}

export interface RowMakers {
  fill(source: ValueSource): KeptRow;
  /** A copy of a caller's row, with the values that its columns would return. */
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
 * The same functions without loops; undefined where the platform forbids compiling source text, as under a
 * content security policy. The source contains only the positions of the columns. Their names are passed as
 * values.
 */
export function compiledMakers(
  names: readonly string[],
  codecs: readonly ColumnCodec[],
): RowMakers | undefined {
  // An assignment to an inherited name, such as `__proto__`, may not create a property.
  const isInherited = names.some((name) => name in Object.prototype);
  if (!mayCompile || isInherited || names.length > COLUMNS_MAX) return undefined;
  const each = (part: (i: number) => string) => names.map((_, i) => part(i)).join(", ");
  // V8 shares type feedback between functions with identical source, so each source gets a unique number.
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
