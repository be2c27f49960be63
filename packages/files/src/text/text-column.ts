/** Builds a column of text. It copies the bytes of all cells into one buffer. */
import { type Data, makeData, Type } from "@khonsu/core/apache-arrow";
import { type Cells, JSON_ESCAPED, JSON_NESTED, QUOTED_ESCAPED, QUOTED_TWICE } from "./cells.ts";
import { ColumnBuilder } from "./column-builder.ts";
import type { ColumnPlan } from "./column-plan.ts";

const BYTES_MAX = 2 ** 31 - 1;
/** For shorter pieces, a loop over the bytes is faster than a call. */
const SHORT = 48;

export class TextColumn extends ColumnBuilder {
  readonly #offsets: Int32Array;
  #bytes = Buffer.allocUnsafeSlow(1 << 16);
  #length = 0;

  constructor(plan: ColumnPlan, capacity: number) {
    super(plan, capacity);
    this.#offsets = new Int32Array(capacity + 1);
  }

  protected take(cells: Cells, at: number, row: number): boolean {
    const from = cells.start[at]!;
    const to = cells.end[at]!;
    const kind = cells.kind[at]!;
    const size = to - from;
    if (this.#length + 3 * size > this.#bytes.length) this.#grow(cells, at, row, size);
    if (kind === QUOTED_TWICE || kind === QUOTED_ESCAPED || kind === JSON_ESCAPED)
      this.#length += this.#bytes.write(cells.textAt(at), this.#length);
    else if (kind === JSON_NESTED)
      this.#length += copyCompact(cells.bytes, from, to, this.#bytes, this.#length);
    else if (size > SHORT) this.#length += cells.bytes.copy(this.#bytes, this.#length, from, to);
    else {
      const { bytes } = cells;
      const target = this.#bytes;
      let end = this.#length;
      for (let i = from; i < to; i++) target[end++] = bytes[i]!;
      this.#length = end;
    }
    this.#offsets[this.rows + 1] = this.#length;
    return true;
  }

  protected override skip(): void {
    this.#offsets[this.rows + 1] = this.#length;
  }

  finish(): Data {
    const { type } = this.field;
    const offsets = this.#offsets.subarray(0, this.rows + 1);
    const valueOffsets = type.typeId === Type.LargeUtf8 ? BigInt64Array.from(offsets, BigInt) : offsets;
    const data = new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset, this.#length);
    return makeData({ type, length: this.rows, ...this.nulls, valueOffsets, data } as Parameters<
      typeof makeData
    >[0]);
  }

  #grow(cells: Cells, at: number, row: number, size: number): void {
    if (this.#length + 3 * size > BYTES_MAX)
      throw this.fault(cells, at, row, "makes the column larger than 2 GiB");
    const larger = Buffer.allocUnsafeSlow(Math.min(BYTES_MAX, 2 * (this.#length + 3 * size)));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}

/**
 * Copies JSON without the blanks between its parts.
 * @returns the number of bytes written
 */
function copyCompact(bytes: Uint8Array, from: number, to: number, target: Uint8Array, at: number): number {
  let end = at;
  let isText = false;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (!isText && byte <= 32) continue;
    target[end++] = byte;
    if (byte === 34) isText = !isText;
    else if (isText && byte === 92) target[end++] = bytes[++i]!;
  }
  return end - at;
}
