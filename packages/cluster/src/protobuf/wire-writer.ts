/**
 * Writes protobuf's wire format directly into one growing buffer. Generated code is slower, because it
 * represents 64-bit integers as bigints and builds a message object first. The bytes are the same: fields are
 * ordered by number, and zero values are omitted. Integers must be safe integers.
 */
import { varintSize, writeVarint } from "@khonsu/core/internal";

export const VARINT = 0;
export const FIXED64 = 1;
export const LENGTH_DELIMITED = 2;
export const FIXED32 = 5;

const TWO_32 = 0x1_0000_0000;
/** Up to this length, ASCII text is written faster character by character than by the encoder. */
const SHORT = 32;
const encoder = new TextEncoder();

export class WireWriter {
  #buffer: Uint8Array;
  #length = 0;

  constructor(capacity = 256) {
    this.#buffer = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  get capacity(): number {
    return this.#buffer.length;
  }

  /** Restarts in the same buffer, which overwrites the views that were handed out. */
  reset(): void {
    this.#length = 0;
  }

  /** The written bytes, as a view. Only `reset` may be called afterwards. */
  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  /** The written bytes, in a separate buffer. */
  copy(): Uint8Array {
    return this.#buffer.slice(0, this.#length);
  }

  /** A varint field; nothing for 0. */
  uint(field: number, value: number): void {
    if (value !== 0) this.presentUint(field, value);
  }

  /** A varint field that is written even for 0, for lists and for fields whose presence has a meaning. */
  presentUint(field: number, value: number): void {
    this.#reserve(16);
    this.#tag(field, VARINT);
    this.#varint(value);
  }

  bool(field: number, value: boolean): void {
    if (value) this.uint(field, 1);
  }

  fixed32(field: number, value: number): void {
    if (value === 0) return;
    this.#reserve(16);
    this.#tag(field, FIXED32);
    this.#fixed32(value);
  }

  fixed64(field: number, value: number): void {
    if (value === 0) return;
    this.#reserve(16);
    this.#tag(field, FIXED64);
    this.fixed64Item(value);
  }

  /** A floating-point field. It is written even for 0. */
  presentDouble(field: number, value: number): void {
    this.#reserve(16);
    this.#tag(field, FIXED64);
    new DataView(this.#buffer.buffer).setFloat64(this.#length, value, true);
    this.#length += 8;
  }

  /** An item of a packed list. */
  fixed64Item(value: number): void {
    this.#reserve(8);
    this.#fixed32(value);
    this.#fixed32(value / TWO_32);
  }

  /** An item of a packed list. */
  uintItem(value: number): void {
    this.#reserve(10);
    this.#varint(value);
  }

  bytes(field: number, value: Uint8Array): void {
    if (value.length > 0) this.presentBytes(field, value);
  }

  /** Bytes that are written even if empty. */
  presentBytes(field: number, value: Uint8Array): void {
    this.#reserve(16 + value.length);
    this.#tag(field, LENGTH_DELIMITED);
    this.#varint(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  string(field: number, value: string): void {
    if (value.length > 0) this.presentString(field, value);
  }

  /** Text that is written even if it is empty. */
  presentString(field: number, value: string): void {
    this.#reserve(16 + 3 * value.length);
    if (value.length <= SHORT && this.#shortAscii(field, value)) return;
    const start = this.begin(field, value.length);
    const { written } = encoder.encodeInto(value, this.#buffer.subarray(start));
    this.#length += written;
    this.end(start, value.length);
  }

  /** Writes the text and returns true if all its characters are ASCII. */
  #shortAscii(field: number, value: string): boolean {
    const buffer = this.#buffer;
    const before = this.#length;
    this.#tag(field, LENGTH_DELIMITED);
    let at = this.#length;
    buffer[at++] = value.length;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) {
        this.#length = before;
        return false;
      }
      buffer[at++] = code;
    }
    this.#length = at;
    return true;
  }

  /** Bytes without a field around them. */
  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  /** Begins a part that is prefixed with its length as 32 bits, little-endian. `endPrefixed` ends it. */
  beginPrefixed(): number {
    this.#reserve(4);
    this.#length += 4;
    return this.#length;
  }

  /** @param start the result of `beginPrefixed` */
  endPrefixed(start: number): void {
    const end = this.#length;
    this.#length = start - 4;
    this.#fixed32(end - start);
    this.#length = end;
  }

  /**
   * Begins a nested message or a packed list. `end` ends it.
   *
   * @param lengthMax an estimate of its size, which determines how many bytes are reserved for its length. It
   * is not a limit: if the length needs more or fewer bytes, `end` moves the content.
   * @returns the first argument of `end`
   */
  begin(field: number, lengthMax = 127): number {
    this.#reserve(16);
    this.#tag(field, LENGTH_DELIMITED);
    this.#length += varintSize(lengthMax);
    return this.#length;
  }

  /**
   * @param start the result of `begin`
   * @param lengthMax the value that was passed to `begin`
   */
  end(start: number, lengthMax = 127): void {
    const length = this.#length - start;
    const room = varintSize(lengthMax);
    const needed = varintSize(length);
    if (needed !== room) {
      this.#reserve(needed);
      this.#buffer.copyWithin(start + needed - room, start, this.#length);
    }
    this.#length = start - room;
    this.#varint(length);
    this.#length += length;
  }

  #tag(field: number, type: number): void {
    const tag = (field << 3) | type;
    if (tag < 0x80) this.#buffer[this.#length++] = tag;
    else this.#varint(tag);
  }

  #varint(value: number): void {
    this.#length = writeVarint(this.#buffer, this.#length, value);
  }

  #fixed32(value: number): void {
    const buffer = this.#buffer;
    const at = this.#length;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
    this.#length = at + 4;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    // A little room after a large value keeps the fields that follow it from doubling the buffer.
    const grown = new Uint8Array(Math.max(2 * this.#buffer.length, this.#length + bytes + (bytes >>> 9)));
    grown.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = grown;
  }
}
