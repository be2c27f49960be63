/**
 * Collects rows that stand in columns, in batches or as plain objects, and writes them to one new batch.
 * Chunks that have changed rows get new columns in this way.
 */
import type { Data, RecordBatch } from "apache-arrow";
import { batchOf } from "../arrow/concat.ts";
import { gatherColumns } from "../arrow/gather.ts";
import { withFields } from "../arrow/index-types.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { columnsOf } from "../row-codec/plain-columns.ts";
import { type ChangedRow, type Chunk, type Columns, DELETED } from "./row-chunk.ts";
import type { TableShape } from "./table-shape.ts";

export class Gathering {
  readonly #shape: TableShape;
  readonly #ranges: RowRange[] = [];
  /** The columns of each source. Those of plain rows are made at the end. */
  readonly #sources: (readonly Data[])[] = [];
  readonly #numbers = new Map<RecordBatch, number>();
  readonly #plain: KeptRow[] = [];
  #plainSource = -1;

  constructor(shape: TableShape) {
    this.#shape = shape;
  }

  /**
   * Adds the rows of a chunk.
   *
   * @param from a place before which all rows are left out
   * @returns how many rows it has
   */
  addChunk(chunk: Chunk, from = 0): number {
    let rows = 0;
    const onColumns = (columns: Columns, start: number, length: number) => {
      this.addRows(columns.batch, start, length);
      rows += length;
    };
    const onChanged = (row: ChangedRow) => {
      this.add(row);
      rows++;
    };
    chunk.visit(onColumns, onChanged, from);
    return rows;
  }

  /** Adds the row at a place of a chunk, and returns whether there is one. */
  addPlace(chunk: Chunk, place: number): boolean {
    const changed = chunk.changedAt(place);
    if (changed === DELETED) return false;
    if (changed !== undefined) {
      this.add(changed);
      return true;
    }
    const row = chunk.columnRowAt(place);
    if (row < 0) return false;
    this.addRows(chunk.columns!.batch, row, 1);
    return true;
  }

  addRows(batch: RecordBatch, start: number, length: number): void {
    pushRange(this.#ranges, this.#numberOf(batch), start, length);
  }

  add({ source, row }: ChangedRow): void {
    if (row >= 0) {
      this.addRows(source as RecordBatch, row, 1);
      return;
    }
    if (this.#plainSource < 0) this.#plainSource = this.#sources.push([]) - 1;
    pushRange(this.#ranges, this.#plainSource, this.#plain.length, 1);
    this.#plain.push(source as KeptRow);
  }

  /**
   * The rows in new buffers, in the order in which they were added. Dictionaries keep only their values.
   *
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if they do not fit into one batch
   */
  write(): RecordBatch {
    const { schema } = this.#shape;
    if (this.#plainSource >= 0) {
      const columns = columnsOf(schema, this.#plain);
      if (this.#sources.length === 1) return this.#batchOf(columns);
      this.#sources[this.#plainSource] = columns;
    }
    const columns = schema.fields.map((_, i) => this.#sources.map((source) => source[i]!));
    const ordered = this.#shape.ordered?.dictionaries;
    const gathered = gatherColumns(schema.fields, columns, this.#ranges, "used", ordered);
    const widened = withFields(schema, gathered.fields);
    return widened === schema
      ? this.#batchOf(gathered.columns)
      : batchOf(this.#shape, widened, gathered.columns);
  }

  #batchOf(columns: Data[]): RecordBatch {
    const { schema, struct, metadata } = this.#shape;
    if (metadata.size > 0 || columns.length === 0) return batchOf(this.#shape, schema, columns);
    return makeBatch(schema, struct, columns[0]!.length, columns);
  }

  #numberOf(batch: RecordBatch): number {
    let number = this.#numbers.get(batch);
    if (number === undefined) {
      number = this.#sources.push(batch.data.children) - 1;
      this.#numbers.set(batch, number);
    }
    return number;
  }
}
