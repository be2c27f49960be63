/**
 * The engine's ids of the rows of a copy. A deleted row leaves its id unused, and new rows get higher ones.
 */
export class RowIds {
  /** The ids of deleted rows, ascending. */
  readonly unused: readonly number[];
  /** The id of the next new row. */
  readonly next: number;

  constructor(next: number, unused: readonly number[] = []) {
    this.next = next;
    this.unused = unused;
  }

  get rows(): number {
    return this.next - this.unused.length;
  }

  /** @param positions of rows, ascending */
  at(positions: readonly number[]): readonly number[] {
    let skipped = 0;
    return positions.map((position) => {
      while (skipped < this.unused.length && this.unused[skipped]! <= position + skipped) skipped++;
      return position + skipped;
    });
  }

  after(deletedIds: readonly number[], added: number): RowIds {
    const unused =
      deletedIds.length === 0 ? this.unused : [...this.unused, ...deletedIds].sort((a, b) => a - b);
    return new RowIds(this.next + added, unused);
  }
}
