/** Writes and reads the primitives of log entries. The format never leaves the process. */
import { ByteReader, ByteWriter } from "@khonsu/core/internal";
import { ThreadsError } from "../errors.ts";
import { type Payload, weigh } from "../log/mailbox.ts";

const BODY_BYTES_MAX = 2 ** 31 - 8;

export class Writer extends ByteWriter {
  words = new Int32Array(this.bytes.buffer);
  /** The attachments: shared buffers with large columns, which are sent beside the entry (TH-4, TH-11). */
  buffers: SharedArrayBuffer[] = [];
  allocated = 0;
  #limit = Number.POSITIVE_INFINITY;

  /** @param limit the maximum total size of new attachments. The body has its own limit, `BODY_BYTES_MAX`. */
  reset(limit: number): void {
    if (this.buffers.length > 0) this.buffers = [];
    this.clear();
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

  /** One byte for each character if that is enough, or else UTF-16, which also keeps lone surrogates. */
  text(value: string): void {
    let all = 0;
    for (let i = 0; i < value.length; i++) all |= value.charCodeAt(i);
    this.byte(all < 256 ? 0 : 1);
    if (all < 256) this.byteString(value);
    else this.blob(Buffer.from(value, "utf16le"));
  }

  optionalText(value: string | undefined): void {
    this.byte(value === undefined ? 0 : 1);
    if (value !== undefined) this.text(value);
  }

  protected override resize(capacity: number, used: number): void {
    if (capacity / 2 > BODY_BYTES_MAX) throw tooLarge("its keys, rows and small values have more than 2 GiB");
    super.resize(Math.min(BODY_BYTES_MAX, capacity), used);
    this.words = new Int32Array(this.bytes.buffer);
  }
}

export class Reader extends ByteReader {
  readonly buffers: readonly SharedArrayBuffer[];
  #lastKey = "";
  /** The encoding of `#lastKey`. It starts with its length, so it is the prefix of no other. */
  readonly #lastBytes: number[] = [];
  #lastLength = -1;

  constructor({ body, buffers }: Payload) {
    super(body);
    this.buffers = buffers;
  }

  rewind(): this {
    this.position = 0;
    return this;
  }

  text(): string {
    return this.byte() === 0 ? this.byteString() : Buffer.from(this.blob().buffer).toString("utf16le");
  }

  optionalText(): string | undefined {
    return this.byte() === 0 ? undefined : this.text();
  }

  /** Like `text`. Most entries have the same key as the previous one, and that string has its hash cached. */
  key(): string {
    const { bytes, position } = this;
    const last = this.#lastBytes;
    const length = this.#lastLength;
    let same = 0;
    while (same < length && bytes[position + same] === last[same]) same++;
    if (same === length) this.position = position + length;
    else {
      this.#lastKey = this.text();
      this.#lastLength = this.position - position;
      for (let i = 0; i < this.#lastLength; i++) last[i] = bytes[position + i]!;
    }
    return this.#lastKey;
  }
}

function tooLarge(why: string, cause?: unknown): ThreadsError {
  return new ThreadsError("KHONSU_COMMIT_TOO_LARGE", `Cannot commit: ${why}. Split the transaction`, {
    cause,
  });
}
