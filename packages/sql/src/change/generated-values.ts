/** The values that one statement draws from the sequences of its table (SQ-18). */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { BatchTable } from "@khonsu/core/tables";
import { takeRows } from "../batches/merge-rows.ts";
import { positionsIn, type TableShape } from "../tables/table-shape.ts";

/** Consecutive values of a sequence. */
interface Range {
  readonly first: number;
  readonly count: number;
}

export class GeneratedValues {
  readonly #table: BatchTable | undefined;
  readonly #shape: TableShape;
  /** By the positions of their columns. A statement that runs again uses the same values. */
  readonly #ranges = new Map<number, Range>();

  constructor(table: BatchTable | undefined, shape: TableShape) {
    this.#table = table;
    this.#shape = shape;
  }

  /**
   * The first of `count` consecutive values for a column.
   *
   * @param explicit rows of the same statement, whose values in the column are avoided
   */
  async first(column: number, count: number, explicit?: RecordBatch): Promise<number> {
    while ((this.#ranges.get(column)?.count ?? 0) < count) {
      this.#ranges.set(column, { first: await this.#table!.nextValues(this.#nameOf(column), count), count });
      if (explicit !== undefined && this.#inRange(column, explicit).length > 0)
        await this.#drop(column, explicit);
    }
    return this.#ranges.get(column)!.first;
  }

  /** Whether a value that was drawn could collide with another row's. */
  get mayCollide(): boolean {
    return [...this.#ranges.keys()].some((column) => this.#isUnique(column));
  }

  /**
   * Gives up the ranges in which one of these stored rows has its value.
   *
   * @returns whether the statement has to run again
   */
  async dropTaken(stored: readonly RecordBatch[]): Promise<boolean> {
    const size = this.#ranges.size;
    for (const column of [...this.#ranges.keys()].filter((each) => this.#isUnique(each))) {
      const rows = stored.flatMap((batch) => {
        const positions = this.#inRange(column, batch);
        return positions.length === 0 ? [] : [takeRows([batch], positions)];
      });
      for (const batch of rows) await this.#drop(column, batch);
    }
    return this.#ranges.size < size;
  }

  #isUnique(column: number): boolean {
    const { constraints, schemaOfRows } = this.#shape;
    return constraints.some(({ on }) => positionsIn(schemaOfRows, on).includes(column));
  }

  /** The positions of the rows whose value in the column is one of those drawn. */
  #inRange(column: number, rows: RecordBatch): number[] {
    const { first, count } = this.#ranges.get(column)!;
    const values = rows.getChild(this.#nameOf(column))!;
    const positions: number[] = [];
    for (let row = 0; row < rows.numRows; row++) {
      const value: number | bigint | null = values.get(row);
      if (value !== null && value >= first && value < first + count) positions.push(row);
    }
    return positions;
  }

  #drop(column: number, rows: RecordBatch): Promise<void> {
    this.#ranges.delete(column);
    return this.#table!.skipValues(this.#nameOf(column), rows);
  }

  #nameOf(column: number): string {
    return this.#shape.schemaOfRows.fields[column]!.name;
  }
}
