/**
 * A cell is the value of one column in one row, with its exact bits, in a form that does not depend on the
 * column's encoding. Change records, undo records and indexes all hold cells.
 *
 * | Column                                   | Cell                                                      |
 * | ---------------------------------------- | --------------------------------------------------------- |
 * | integer, date, time, boolean, half float | the stored integer: a number if it is safe, or a bigint   |
 * | float                                    | a number; the bits of a NaN may be given as a bigint      |
 * | text, binary, decimal, interval          | a byte string: one character for each byte                |
 * | dictionary                               | the cell of its value                                     |
 * | list, map, struct                        | an array; the bytes of the items if they have fixed width |
 * | union                                    | the position of the member, and its cell                  |
 */

import { bytesKey } from "../arrow/key-value.ts";
import { shortText } from "../arrow/short-text.ts";
import { nativeText } from "./native-text.ts";

export type Cell = null | number | bigint | string | Uint8Array | readonly Cell[];

/** Cells by column position. Undefined: the column is not part of the change. */
export type Cells = readonly (Cell | undefined)[];

/** A complete row. */
export type CellRow = readonly Cell[];

/** From this size on, cells are worth keeping in their Arrow buffers. */
export const WIDE_BYTES_MIN = 48;

const encoder = new TextEncoder();
/** A byte order mark at the beginning of a value is part of it. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Up to this length a loop is faster than a call into the platform. */
const LOOP_LENGTH_MAX = 64;
/** The same for `nativeText`. */
const NATIVE_FROM_LENGTH = 33;
const NOT_ASCII = /[\u0080-\uffff]/;
/** Strings have more than four V8 maps, so `text.charCodeAt` would be looked up for each character. */
const { charCodeAt } = String.prototype;

/** The native methods throw for a range outside the array. */
function isNative(bytes: Uint8Array, from: number, to: number): boolean {
  return to - from >= NATIVE_FROM_LENGTH && nativeText !== undefined && from >= 0 && to <= bytes.length;
}

export function isAscii(text: string): boolean {
  const { length } = text;
  if (length > LOOP_LENGTH_MAX) return !NOT_ASCII.test(text);
  for (let i = 0; i < length; i++) if (charCodeAt.call(text, i) > 127) return false;
  return true;
}

export function byteString(bytes: Uint8Array, from: number, to: number): string {
  if (isNative(bytes, from, to)) return nativeText!.latin1Slice.call(bytes, from, to);
  if (to - from > LOOP_LENGTH_MAX) {
    const text = decoder.decode(bytes.subarray(from, to));
    if (isAscii(text)) return text;
  }
  return bytesKey(bytes, from, to);
}

const COPIED_STRING_MAX = 2 ** 16;

/** A copy of bytes. A string is cheaper than a small array, but its length is limited. */
export function cheapCopy(bytes: Uint8Array, from: number, to: number): string | Uint8Array {
  return to - from > COPIED_STRING_MAX ? bytes.slice(from, to) : byteString(bytes, from, to);
}

/** Negative if the bytes sort before the cell, and positive if after it. */
export function compareWithByteString(bytes: Uint8Array, from: number, to: number, cell: string): number {
  const { length } = cell;
  for (let i = 0; i < length && from + i < to; i++) {
    const difference = bytes[from + i]! - charCodeAt.call(cell, i);
    if (difference !== 0) return difference;
  }
  return to - from - length;
}

export function copyByteString(cell: string, target: Uint8Array, at: number): void {
  const { length } = cell;
  if (isNative(target, at, at + length)) nativeText!.latin1Write.call(target, cell, at, length);
  else if (length > LOOP_LENGTH_MAX && isAscii(cell)) encoder.encodeInto(cell, target.subarray(at));
  else for (let i = 0; i < length; i++) target[at + i] = charCodeAt.call(cell, i);
}

export function bytesOfCell(cell: string): Uint8Array {
  const bytes = new Uint8Array(cell.length);
  copyByteString(cell, bytes, 0);
  return bytes;
}

/** ASCII text is its own cell. Undefined if the text is not well-formed. @internal */
export function cellOfText(text: string): string | undefined {
  if (isAscii(text)) return text;
  if (!text.isWellFormed()) return undefined;
  const bytes = encoder.encode(text);
  return bytesKey(bytes, 0, bytes.length);
}

export function textOfCell(cell: string): string {
  return isAscii(cell) ? cell : decoder.decode(bytesOfCell(cell));
}

/** Like `textOfCell` of `byteString`, without the string in between. */
export function textOfBytes(bytes: Uint8Array, from: number, to: number): string {
  return shortText(bytes, from, to - from, 128) ?? longerText(bytes, from, to);
}

function longerText(bytes: Uint8Array, from: number, to: number): string {
  if (isNative(bytes, from, to)) return nativeText!.utf8Slice.call(bytes, from, to);
  let bits = to - from > LOOP_LENGTH_MAX ? 128 : 0;
  for (let i = from; i < to && bits < 128; i++) bits |= bytes[i]!;
  return bits < 128 ? bytesKey(bytes, from, to) : decoder.decode(bytes.subarray(from, to));
}

/** An upper bound on the bytes or items that a cell adds to any buffer with offsets. */
export function sizeOfCell(cell: Cell | undefined): number {
  if (typeof cell === "string") return cell.length;
  return typeof cell !== "object" || cell === null ? 0 : sizeOfItems(cell);
}

function sizeOfItems(cell: Uint8Array | readonly Cell[]): number {
  if (cell instanceof Uint8Array) return cell.length;
  let size = cell.length;
  for (let i = 0; i < cell.length; i++) size += sizeOfCell(cell[i]);
  return size;
}

/** Each position has a pointer, and a number with a fraction is an object with a header. */
const [POINTER_BYTES, HEADER_BYTES, ARRAY_BYTES] = [8, 16, 48];
const SAMPLED_ITEMS = 32;

/**
 * The memory that cells take in V8. A long list within them is judged by a sample.
 *
 * @param step counts only every so many
 */
export function estimatedHeapBytes(cells: Cells | undefined, step = 1): number {
  if (cells === undefined) return 0;
  let bytes = 0;
  for (let i = 0; i < cells.length; i += step) {
    const cell = cells[i];
    if (Array.isArray(cell))
      bytes += ARRAY_BYTES + estimatedHeapBytes(cell, Math.ceil(cell.length / SAMPLED_ITEMS));
    else if (cell !== undefined) bytes += HEADER_BYTES + sizeOfCell(cell);
  }
  return POINTER_BYTES * cells.length + step * bytes;
}

/** Whether two cells of one column have the same bits. */
export function isSameCell(a: Cell, b: Cell): boolean {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return Object.is(a, b);
  return a.length === b.length && a.every((item, i) => isSameCell(item, b[i]!));
}

/** `cells`, with those that it lacks taken from `others`. */
export function withMissingCells(cells: Cells, others: Cells): Cells {
  return cells.map((cell, i) => (cell === undefined ? others[i] : cell));
}
