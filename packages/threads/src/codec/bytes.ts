/** Writes and reads the primitives of log entries. The format never leaves the process. */
import { deserialize, serialize } from "node:v8";
import { ThreadsError } from "../errors.ts";
import { type Payload, weigh } from "../log/mailbox.ts";

const Tag = { null: 0, false: 1, true: 2, integer: 3, number: 4, bigint: 5, text: 6, other: 7 } as const;

const BYTES_MIN = 4096;
/** A larger buffer is not kept for the next entry. */
const KEPT_BYTES_MAX = 1 << 20;
const BODY_BYTES_MAX = 2 ** 31 - 8;
/** Up to this length a loop is faster than a call into Node, and V8 makes a flat string. */
const LOOPED_TEXT_MAX = 12;

export class Writer {
  bytes = Buffer.alloc(BYTES_MIN);
  words = new Int32Array(this.bytes.buffer);
  length = 0;
  /** The attachments: shared buffers with large columns, which are sent beside the entry (TH-4, TH-11). */
  buffers: SharedArrayBuffer[] = [];
  allocated = 0;
  #view = new DataView(this.bytes.buffer);
  #limit = Number.POSITIVE_INFINITY;

  /** @param limit the maximum total size of new attachments. The body has its own limit, `BODY_BYTES_MAX`. */
  reset(limit: number): void {
    if (this.bytes.length > KEPT_BYTES_MAX) this.#use(Buffer.alloc(BYTES_MIN));
    if (this.buffers.length > 0) this.buffers = [];
    this.length = 0;
    this.allocated = 0;
    this.#limit = limit;
  }

  get payload(): Payload {
    return { body: this.bytes.subarray(0, this.length), buffers: this.buffers };
  }

  /** @throws ThreadsError `KHONSU_COMMIT_TOO_LARGE` */
  allocate(size: number): Uint8Array<SharedArrayBuffer> {
    if (this.allocated + size > this.#limit)
      throw tooLarge(`it has more than maxCommitBytes (${this.#limit})`);
    this.allocated += size;
    try {
      return new Uint8Array(weigh(new SharedArrayBuffer(size)));
    } catch (cause) {
      throw tooLarge(`${size} bytes of shared memory are not available`, cause);
    }
  }

  byte(value: number): void {
    const at = this.#reserve(1);
    this.bytes[at] = value;
  }

  integer(value: number): void {
    const at = this.#reserve(4);
    this.#view.setInt32(at, value, true);
  }

  number(value: number): void {
    const at = this.#reserve(8);
    this.#view.setFloat64(at, value, true);
  }

  /** The length is negative for UTF-16, which also keeps lone surrogates. */
  text(value: string): void {
    const { length } = value;
    const start = this.length;
    this.integer(length);
    const at = this.#reserve(length);
    const { bytes } = this;
    let all = 0;
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i);
      all |= unit;
      bytes[at + i] = unit;
    }
    if (all < 256) return;
    this.#reserve(length);
    this.#view.setInt32(start, -length, true);
    this.bytes.write(value, at, "utf16le");
  }

  blob(value: Uint8Array): void {
    this.integer(value.length);
    const at = this.#reserve(value.length);
    this.bytes.set(value, at);
  }

  /** Any value that a structured clone keeps. */
  value(value: unknown): void {
    if (typeof value === "number") {
      const isInteger = Object.is(value | 0, value);
      this.byte(isInteger ? Tag.integer : Tag.number);
      if (isInteger) this.integer(value);
      else this.number(value);
    } else if (typeof value === "string") {
      this.byte(Tag.text);
      this.text(value);
    } else if (typeof value === "boolean" || value === null) {
      this.byte(value === null ? Tag.null : value ? Tag.true : Tag.false);
    } else if (typeof value === "bigint" && BigInt.asIntN(64, value) === value) {
      this.byte(Tag.bigint);
      const at = this.#reserve(8);
      this.#view.setBigInt64(at, value, true);
    } else {
      this.byte(Tag.other);
      this.blob(serialize(value));
    }
  }

  #reserve(size: number): number {
    const at = this.length;
    if (at + size > this.bytes.length) this.#grow(at + size);
    this.length = at + size;
    return at;
  }

  #grow(needed: number): void {
    if (needed > BODY_BYTES_MAX) throw tooLarge("its keys, rows and small values have more than 2 GiB");
    const larger = Buffer.alloc(Math.min(BODY_BYTES_MAX, 8 * Math.ceil(needed / 4)));
    larger.set(this.bytes.subarray(0, this.length));
    this.#use(larger);
  }

  #use(bytes: Buffer<ArrayBuffer>): void {
    this.bytes = bytes;
    this.words = new Int32Array(bytes.buffer);
    this.#view = new DataView(bytes.buffer);
  }
}

export class Reader {
  readonly buffers: readonly SharedArrayBuffer[];
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #at = 0;
  #lastKey = "";

  constructor({ body, buffers }: Payload) {
    this.buffers = buffers;
    this.#bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
    this.#view = new DataView(body.buffer, body.byteOffset, body.length);
  }

  rewind(): this {
    this.#at = 0;
    return this;
  }

  byte(): number {
    return this.#bytes[this.#at++]!;
  }

  integer(): number {
    return this.#view.getInt32(this.#skip(4), true);
  }

  number(): number {
    return this.#view.getFloat64(this.#skip(8), true);
  }

  text(): string {
    const length = this.integer();
    const bytes = this.#bytes;
    const at = this.#skip(length < 0 ? -2 * length : length);
    if (length < 0 || length > LOOPED_TEXT_MAX) {
      return bytes.toString(length < 0 ? "utf16le" : "latin1", at, this.#at);
    }
    let text = "";
    for (let i = 0; i < length; i++) text += String.fromCharCode(bytes[at + i]!);
    return text;
  }

  /** Like `text`. Most entries have the same key as the previous one, and that string has its hash cached. */
  key(): string {
    const last = this.#lastKey;
    const at = this.#at + 4;
    let isSame = this.#view.getInt32(this.#at, true) === last.length;
    for (let i = 0; isSame && i < last.length; i++) isSame = this.#bytes[at + i] === last.charCodeAt(i);
    if (isSame) this.#at = at + last.length;
    else this.#lastKey = this.text();
    return this.#lastKey;
  }

  /** A copy, since the entry's buffer is reused. */
  blob(): Uint8Array {
    const at = this.#skip(this.integer());
    return new Uint8Array(this.#bytes.subarray(at, this.#at));
  }

  value(): unknown {
    const tag = this.byte();
    if (tag === Tag.integer) return this.integer();
    if (tag === Tag.number) return this.number();
    if (tag === Tag.text) return this.text();
    if (tag === Tag.bigint) return this.#view.getBigInt64(this.#skip(8), true);
    if (tag === Tag.other) return deserialize(this.blob());
    return tag === Tag.null ? null : tag === Tag.true;
  }

  #skip(size: number): number {
    const at = this.#at;
    this.#at = at + size;
    return at;
  }
}

function tooLarge(why: string, cause?: unknown): ThreadsError {
  return new ThreadsError("KHONSU_COMMIT_TOO_LARGE", `Cannot commit: ${why}. Split the transaction`, {
    cause,
  });
}
