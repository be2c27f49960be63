/**
 * Writes and reads the metadata of Arrow IPC messages for the batches of one flat schema. Only a few numbers
 * differ between batches: the row count, the body length, the row and null counts of each column, and the
 * position and length of each buffer. The metadata of a sample batch is the template for the rest. Writing
 * copies the template and sets the numbers. Reading compares all other bytes with the template.
 */
import { FlatBuffer } from "./flatbuffer.ts";
import { PREFIX_BYTES } from "./message-prefix.ts";

/** Field numbers in Message.fbs. */
const MESSAGE = { header: 2, bodyLength: 3 } as const;
const BATCH = { length: 0, nodes: 1, buffers: 2 } as const;
const WORD = 2 ** 32;

export class BatchMetadata {
  /** The metadata with the prefix. The numbers that differ are zero. */
  readonly #template: Uint8Array;
  /** The position of each 64-bit number in the template, in the order of `write`. */
  readonly #offsets: readonly number[];
  /** 1 for each byte of the template that is part of such a number. */
  readonly #isNumber: Uint8Array;

  private constructor(template: Uint8Array, offsets: readonly number[]) {
    this.#template = template;
    this.#offsets = offsets;
    this.#isNumber = new Uint8Array(template.length);
    for (const at of offsets) {
      this.#isNumber.fill(1, at, at + 8);
      template.fill(0, at, at + 8);
    }
  }

  /**
   * @param sample the metadata of a batch with rows and a body, with its prefix
   * @returns undefined unless the sample has this number of columns and buffers
   */
  static of(sample: Uint8Array, columns: number, buffers: number): BatchMetadata | undefined {
    const buffer = new FlatBuffer(sample.subarray(PREFIX_BYTES));
    const message = buffer.root();
    const batch = buffer.child(message, MESSAGE.header);
    if (batch === undefined) return undefined;
    const body = buffer.offsetOfField(message, MESSAGE.bodyLength, 8);
    const rows = buffer.offsetOfField(batch, BATCH.length, 8);
    const nodes = buffer.vector(batch, BATCH.nodes, 16);
    const regions = buffer.vector(batch, BATCH.buffers, 16);
    if (rows === undefined || body === undefined) return undefined;
    if (nodes?.length !== columns || regions?.length !== buffers) return undefined;
    const pairs = [...pairsAt(nodes.at, columns), ...pairsAt(regions.at, buffers)];
    return new BatchMetadata(
      Uint8Array.prototype.slice.call(sample),
      [rows, body, ...pairs].map((at) => at + PREFIX_BYTES),
    );
  }

  /** The size with the prefix, a multiple of 8. */
  get bytes(): number {
    return this.#template.length;
  }

  /** How many numbers `write` takes: rows, body, two for each column, two for each buffer. */
  get count(): number {
    return this.#offsets.length;
  }

  /** Writes the metadata with `numbers` at `at`. */
  write(target: Uint8Array, view: DataView, at: number, numbers: ArrayLike<number>): void {
    target.set(this.#template, at);
    const offsets = this.#offsets;
    for (let i = 0; i < offsets.length; i++) {
      const number = numbers[i]!;
      const offset = at + offsets[i]!;
      view.setUint32(offset, number, true);
      if (number >= WORD) view.setUint32(offset + 4, Math.floor(number / WORD), true);
    }
  }

  /**
   * Reads the numbers of the metadata at `at` into `numbers`, and returns whether the bytes are metadata of
   * this schema. The numbers are non-negative safe integers; the caller checks that they are consistent.
   */
  read(bytes: Uint8Array, view: DataView, at: number, numbers: number[]): boolean {
    const template = this.#template;
    if (at + template.length > bytes.length) return false;
    for (let i = 0; i < template.length; i++) {
      if (bytes[at + i] !== template[i] && this.#isNumber[i] === 0) return false;
    }
    const offsets = this.#offsets;
    for (let i = 0; i < offsets.length; i++) {
      const offset = at + offsets[i]!;
      const high = view.getUint32(offset + 4, true);
      if (high >= 2 ** 21) return false;
      numbers[i] = high * WORD + view.getUint32(offset, true);
    }
    return true;
  }
}

function pairsAt(at: number, count: number): number[] {
  return Array.from({ length: 2 * count }, (_, index) => at + 8 * index);
}
