/**
 * Writes and reads the values of text and binary columns. Arrow stores their bytes contiguously in one
 * buffer, and the offset of each value in another.
 */

import { type Data, type DataType, Type } from "apache-arrow";
import { joinBytes } from "../arrow/build-column.ts";
import { bytesAt } from "../arrow/read-column.ts";
import { shortText } from "../arrow/short-text.ts";
import { isUint8Array } from "../value-kinds.ts";
import type { ValueCodec } from "./value-codec.ts";

const encoder = new TextEncoder();
/** A byte order mark at the beginning of a value is part of it. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function bytesCodec(type: DataType): ValueCodec {
  const isText = type.typeId === Type.Utf8 || type.typeId === Type.LargeUtf8;
  return {
    name: isText ? "well-formed strings" : "Uint8Arrays",
    accepts: isText ? (value) => typeof value === "string" && value.isWellFormed() : isUint8Array,
    keep: isText ? (value) => value : (value) => new Uint8Array(value as Uint8Array),
    fill: (values) => {
      const pieces = values.map((value) => (typeof value === "string" ? utf8(value) : value)) as (
        | Uint8Array
        | undefined
      )[];
      return joinBytes(type, pieces, isText);
    },
    read: isText ? textAt : bytesAt,
    // U+FFFD may stand for bytes that are not UTF-8.
    isExact: (value) => typeof value !== "string" || !value.includes("\ufffd"),
  };
}

function textAt(column: Data, row: number): string {
  const from = Number(column.valueOffsets[row]);
  const length = Number(column.valueOffsets[row + 1]) - from;
  return shortText(column.values, from, length, 128) ?? decoder.decode(bytesAt(column, row));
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
