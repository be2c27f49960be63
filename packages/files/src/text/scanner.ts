/** The interface of the scanners for CSV and JSON, and the loop that passes a file's blocks to them. */
import type { Cells } from "./cells.ts";
import { checkUtf8 } from "./encoding.ts";
import { RowFault } from "./row-fault.ts";

export interface Scanner {
  /** The rows that the last scan found. */
  readonly cells: Cells;
  /**
   * Finds the complete rows, beginning with the first byte.
   *
   * @param to the end of the block; `bytes` has room for one more byte, which the scanner may overwrite
   * @param line the line number at which the block begins
   * @param isLast whether the file ends with this block
   * @returns the position of the first incomplete row
   * @throws RowFault
   */
  scan(bytes: Buffer, to: number, line: number, isLast: boolean): number;
  /** The line of the first incomplete row. */
  readonly line: number;
}

/** A block stays in a core's cache between finding its cells and converting them. */
const BLOCK_BYTES = 256 * 1024;
const ROW_BYTES_MAX = 256 * 1024 * 1024;

export interface Beginning {
  /** The position of the first row. */
  readonly from: number;
  /** The line of the first row. */
  readonly line: number;
}

/**
 * The rows of a file, one block at a time. The cells of a block are valid until the next block is requested.
 */
export async function* scanBlocks(
  source: AsyncIterable<Uint8Array>,
  scanner: Scanner,
  { from, line }: Beginning,
): AsyncGenerator<Cells, void, undefined> {
  let block: Buffer = Buffer.allocUnsafe(2 * BLOCK_BYTES);
  let length = 0;
  let wanted = BLOCK_BYTES;
  let skipped = from;
  let at = line;
  const scan = (isLast: boolean): number => {
    const rest = scanner.scan(block, length, at, isLast);
    checkUtf8(block.subarray(0, rest), at);
    at = scanner.line;
    return rest;
  };
  for await (const chunk of inPieces(source)) {
    const bytes = chunk.subarray(Math.min(skipped, chunk.length));
    skipped -= chunk.length - bytes.length;
    if (length + bytes.length >= block.length) block = enlarged(block, length, length + bytes.length);
    block.set(bytes, length);
    length += bytes.length;
    if (length < wanted) continue;
    const rest = scan(false);
    if (scanner.cells.rows > 0) yield scanner.cells;
    block.copyWithin(0, rest, length);
    length -= rest;
    // A row that is longer than the block is scanned again with twice as many bytes.
    wanted = rest === 0 ? 2 * length : BLOCK_BYTES;
    if (length > ROW_BYTES_MAX)
      throw new RowFault(
        at,
        "the row is larger than 256 MiB: is there a quotation mark that is never closed?",
      );
  }
  scan(true);
  if (scanner.cells.rows > 0) yield scanner.cells;
}

async function* inPieces(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    if (chunk.length <= BLOCK_BYTES) yield chunk;
    else for (let at = 0; at < chunk.length; at += BLOCK_BYTES) yield chunk.subarray(at, at + BLOCK_BYTES);
  }
}

/** A block with room for `length` bytes and one more. */
function enlarged(block: Buffer, used: number, length: number): Buffer {
  const larger = Buffer.allocUnsafe(2 * length + 1);
  block.copy(larger, 0, 0, used);
  return larger;
}
