/** Remembers on which lines the rows of one batch begin, for messages about rows that are refused later. */
import type { Cells } from "./cells.ts";

/** Names the location of a batch's row in its file, such as "orders.csv, line 4". */
export type LocationOf = (row: number) => string;

export class RowLines {
  /** The rows that do not follow the previous one on the next line, and their lines. */
  readonly #starts: number[] = [];
  readonly #lines: number[] = [];
  #rows = 0;

  /** @param isDense whether each line of the block is one row, so that the lines need not be counted */
  add(cells: Cells, from: number, to: number, isDense: boolean): void {
    if (isDense) this.#addRun(cells.line + from, to - from);
    else for (let row = from; row < to; row++) this.#addRun(cells.lineOf(row), 1);
  }

  lineOf(row: number): number {
    const run = this.#starts.findLastIndex((start) => start <= row);
    return this.#lines[run]! + row - this.#starts[run]!;
  }

  /** Whether another row begins on the same line, as in a JSON list without line breaks. */
  isShared(row: number): boolean {
    const line = this.lineOf(row);
    return [row - 1, row + 1].some(
      (other) => other >= 0 && other < this.#rows && this.lineOf(other) === line,
    );
  }

  #addRun(line: number, rows: number): void {
    if (this.#rows === 0 || this.lineOf(this.#rows) !== line) {
      this.#starts.push(this.#rows);
      this.#lines.push(line);
    }
    this.#rows += rows;
  }
}
