/**
 * Writes and reads the values of text and binary columns. Arrow stores their bytes contiguously in one
 * buffer, and the offset of each value in another.
 */

import { type Data, type DataType, Type } from "apache-arrow";
import { joinBytes } from "../arrow/build-column.ts";
import { bytesAt } from "../arrow/read-column.ts";
import type { ValueCodec } from "./value-codec.ts";

const encoder = new TextEncoder();
/** A byte order mark at the beginning of a value is part of it. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function bytesCodec(type: DataType): ValueCodec {
  const isText = type.typeId === Type.Utf8 || type.typeId === Type.LargeUtf8;
  return {
    name: isText ? "well-formed strings" : "Uint8Arrays",
    accepts: isText
      ? (value) => typeof value === "string" && value.isWellFormed()
      : (value) => value instanceof Uint8Array,
    keep: isText ? (value) => value : (value) => new Uint8Array(value as Uint8Array),
    fill: (values) => {
      const pieces = values.map((value) => (typeof value === "string" ? utf8(value) : value)) as (
        | Uint8Array
        | undefined
      )[];
      return joinBytes(type, pieces, isText);
    },
    read: isText ? (column, row) => textAt(column, row) ?? decoder.decode(bytesAt(column, row)) : bytesAt,
    // U+FFFD may stand for bytes that are not UTF-8.
    isExact: (value) => typeof value !== "string" || !value.includes("\ufffd"),
  };
}

/** Up to this length a loop over the bytes is faster than the platform's decoder. */
const SHORT_TEXT_MAX = 24;
/** A reusable array for each length, for the character codes of the string being read. */
const CODES = Array.from({ length: SHORT_TEXT_MAX + 1 }, (_, length) => Array.from({ length }, () => 0));

/** Decodes a short ASCII string; undefined for any other string. */
function textAt({ values, valueOffsets }: Data, row: number): string | undefined {
  const from = Number(valueOffsets[row]);
  const to = Number(valueOffsets[row + 1]);
  const codes = CODES[to - from];
  if (codes === undefined) return undefined;
  for (let i = 0; i < codes.length; i++) {
    const code = values[from + i];
    if (code > 0x7f) return undefined;
    codes[i] = code;
  }
  return String.fromCharCode.apply(null, codes);
}

/** Up to this length a loop over the characters is faster than the platform's encoder. */
const LOOP_MAX = 48;

export function utf8(text: string): Uint8Array {
  if (text.length > LOOP_MAX) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit > 0x7f) return encoder.encode(text);
    bytes[i] = unit;
  }
  return bytes;
}
