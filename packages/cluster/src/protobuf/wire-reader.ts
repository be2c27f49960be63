/**
 * Reads protobuf's wire format from untrusted bytes. It never reads beyond the end, and rejects integers that
 * are not safe and fields of an unexpected type. Byte strings are views of the input and not copies. The
 * caller provides the errors.
 */
import { FIXED32, FIXED64, LENGTH_DELIMITED, VARINT } from "./wire-writer.ts";

const TWO_21 = 0x20_0000;
const TWO_32 = 0x1_0000_0000;
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Up to this length, ASCII text is read faster byte by byte than by the decoder. */
const SHORT = 32;
/** One list for each length, for the characters of the text that is being read. */
const CODES = Array.from({ length: SHORT + 1 }, (_, length) => Array.from({ length }, () => 0));

/** Creates the error for malformed bytes. */
export type OnMalformed = (what: string, cause?: unknown) => Error;

export class WireReader {
  readonly #bytes: Uint8Array;
  readonly #malformed: OnMalformed;
  readonly #unsupported: OnMalformed;
  #at = 0;
  #end: number;
  #type = VARINT;

  /**
   * @param malformed creates the errors of this reader
   * @param unsupported creates the error for content that only a later version can read. Default: `malformed`
   */
  constructor(bytes: Uint8Array, malformed: OnMalformed, unsupported = malformed) {
    this.#bytes = bytes;
    this.#malformed = malformed;
    this.#unsupported = unsupported;
    this.#end = bytes.length;
  }

  /** The error for a malformed message. */
  malformed(what: string): Error {
    return this.#malformed(what);
  }

  /** The error for a message that a later version may have sent. */
  unsupported(what: string): Error {
    return this.#unsupported(`${what}, which this version does not know`);
  }

  /** The number of the next field; 0 at the end of the message. */
  field(): number {
    if (this.#at >= this.#end) return 0;
    const first = this.#bytes[this.#at]!;
    if (first >= 8 && first < 0x80) {
      this.#at++;
      this.#type = first & 7;
      return first >> 3;
    }
    const tag = this.#varint();
    const field = Math.floor(tag / 8);
    if (field === 0) throw this.#malformed("a field has no number");
    this.#type = tag % 8;
    return field;
  }

  uint(): number {
    this.#expect(VARINT);
    return this.#varint();
  }

  /** A 32-bit integer. */
  uint32(): number {
    const value = this.uint();
    if (value >= TWO_32) throw this.#malformed("an integer has more than 32 bits");
    return value;
  }

  bool(): boolean {
    return this.uint() !== 0;
  }

  fixed32(): number {
    this.#expect(FIXED32);
    return this.#fixed32();
  }

  fixed64(): number {
    this.#expect(FIXED64);
    return this.#fixed64();
  }

  double(): number {
    this.#expect(FIXED64);
    const words = Uint32Array.of(this.#fixed32(), this.#fixed32());
    return new DataView(words.buffer).getFloat64(0, true);
  }

  bytes(): Uint8Array {
    const end = this.#delimited();
    const value = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return value;
  }

  /** Like `bytes`, but a copy. A retained view would retain the whole message. */
  ownBytes(): Uint8Array {
    const end = this.#delimited();
    const value = Uint8Array.prototype.slice.call(this.#bytes, this.#at, end);
    this.#at = end;
    return value;
  }

  string(): string {
    const start = this.#at;
    const end = this.#delimited();
    const ascii = end - this.#at <= SHORT ? shortAscii(this.#bytes, this.#at, end) : undefined;
    if (ascii !== undefined) {
      this.#at = end;
      return ascii;
    }
    this.#at = start;
    try {
      return decoder.decode(this.bytes());
    } catch (cause) {
      throw this.#malformed("a string is not valid UTF-8", cause);
    }
  }

  /** Reads a nested message. `read` gets this reader, which ends with the message. */
  nested<T>(read: (reader: WireReader) => T): T {
    const end = this.#delimited();
    const outer = this.#end;
    this.#end = end;
    const value = read(this);
    if (this.#at !== end) throw this.#malformed("a nested message goes beyond its end");
    this.#end = outer;
    return value;
  }

  /** Skips a field of any type, for protocols that later versions may extend. */
  skip(): void {
    switch (this.#type) {
      case VARINT:
        while (this.#byte() >= 0x80);
        return;
      case LENGTH_DELIMITED:
        this.#at = this.#delimited();
        return;
      case FIXED64:
        this.#fixed32();
        this.#fixed32();
        return;
      case FIXED32:
        this.#fixed32();
        return;
      default:
        throw this.#malformed(`a field has the invalid wire type ${this.#type}`);
    }
  }

  /** Reads a packed list, or one item of a list that is not packed. */
  uints(into: number[]): void {
    if (this.#type === VARINT) into.push(this.#varint());
    else this.nested(() => this.#all(into, () => this.#varint()));
  }

  /** Like `uints`, for 32-bit integers. */
  uint32s(into: number[]): void {
    const start = into.length;
    this.uints(into);
    for (let i = start; i < into.length; i++) {
      if (into[i]! >= TWO_32) throw this.#malformed("an integer has more than 32 bits");
    }
  }

  /** Reads a packed list, or one item of a list that is not packed. */
  fixed64s(into: number[]): void {
    if (this.#type === FIXED64) into.push(this.#fixed64());
    else this.nested(() => this.#all(into, () => this.#fixed64()));
  }

  #all(into: number[], next: () => number): void {
    while (this.#at < this.#end) into.push(next());
  }

  #expect(type: number): void {
    if (this.#type !== type) throw this.#malformed(`a field has wire type ${this.#type}, not ${type}`);
  }

  #delimited(): number {
    this.#expect(LENGTH_DELIMITED);
    const length = this.#varint();
    const end = this.#at + length;
    if (end > this.#end)
      throw this.#malformed(`${length} bytes are announced and ${this.#end - this.#at} are available`);
    return end;
  }

  #varint(): number {
    const first = this.#byte();
    return first < 0x80 ? first : this.#longVarint(first);
  }

  #longVarint(first: number): number {
    const bytes = this.#bytes;
    let byte = first;
    // The lower 28 bits, then the upper 25. An integer with more is not safe.
    let low = byte & 0x7f;
    for (let bits = 7; bits < 28; bits += 7) {
      byte = this.#byte();
      low |= (byte & 0x7f) << bits;
      if (byte < 0x80) return low;
    }
    let high = 0;
    for (let bits = 0; bits < 28; bits += 7) {
      byte = this.#byte();
      high |= (byte & 0x7f) << bits;
      if (byte < 0x80) {
        if (high >= TWO_21 * 16) break;
        return high * 0x1000_0000 + low;
      }
    }
    throw this.#malformed(`an integer at byte ${this.#at} of ${bytes.length} is not a safe integer`);
  }

  #byte(): number {
    if (this.#at >= this.#end) throw this.#malformed("it is cut short");
    return this.#bytes[this.#at++]!;
  }

  #fixed32(): number {
    const at = this.#at;
    if (at + 4 > this.#end) throw this.#malformed("it is cut short");
    const bytes = this.#bytes;
    this.#at = at + 4;
    return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
  }

  #fixed64(): number {
    const low = this.#fixed32();
    const high = this.#fixed32();
    if (high >= TWO_21) throw this.#malformed("an integer is not a safe integer");
    return high * TWO_32 + low;
  }
}

/** The text of these bytes; undefined if one is not ASCII. */
function shortAscii(bytes: Uint8Array, start: number, end: number): string | undefined {
  const codes = CODES[end - start]!;
  for (let at = start; at < end; at++) {
    const code = bytes[at]!;
    if (code >= 0x80) return undefined;
    codes[at - start] = code;
  }
  return String.fromCharCode.apply(null, codes);
}
