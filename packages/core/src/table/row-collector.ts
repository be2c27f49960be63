/**
 * Collects rows from columns, batches or plain objects, and writes them to one new batch. It copies them in
 * `write`, so no chunk may be written between `add` and that call.
 */
import type { Data, Field, RecordBatch } from "apache-arrow";
import { batchOf } from "../arrow/concat.ts";
import { gatherColumns } from "../arrow/gather.ts";
import { withFields } from "../arrow/index-types.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { columnsOf } from "../row-codec/plain-columns.ts";
import { type ChangedRow, DELETED } from "./changed-row.ts";
import { visitRows } from "./chunk-places.ts";
import type { Chunk } from "./row-chunk.ts";
import type { TableShape } from "./table-shape.ts";

export class RowCollector {
  readonly #shape: TableShape;
  readonly #ranges: RowRange[] = [];
  /** The columns of each source. Those of plain rows are made at the end. */
  readonly #sources: (readonly Data[])[] = [];
  readonly #numbers = new Map<readonly Data[], number>();
  readonly #plain: KeptRow[] = [];
  #plainSource = -1;

  constructor(shape: TableShape) {
    this.#shape = shape;
  }

  /**
   * Adds the newest rows of a chunk.
   *
   * @param from rows with a lower id are skipped
   * @returns the number of rows in the chunk
   */
  addChunk(chunk: Chunk, from = 0): number {
    let rows = 0;
    const onColumns = (start: number, length: number) => {
      this.addRows(chunk.columns, start, length);
      rows += length;
    };
    const onBeside = (row: ChangedRow) => {
      this.add(row);
      rows++;
    };
    visitRows(chunk, onColumns, onBeside, from);
    return rows;
  }

  /** Adds a chunk's row, by row id, as of a version, and returns whether the row exists. */
  addPlace(chunk: Chunk, place: number, stamp: number): boolean {
    const beside = chunk.besideAt(place, stamp);
    if (beside === DELETED) return false;
    if (beside !== undefined) {
      this.add(beside);
      return true;
    }
    const index = chunk.indexOf(place);
    if (index < 0) return false;
    const older = chunk.olderColumns(place, stamp);
    this.addRows(older ?? chunk.columns, older === undefined ? index : 0, 1);
    return true;
  }

  addRows(columns: readonly Data[], start: number, length: number): void {
    pushRange(this.#ranges, this.#numberOf(columns), start, length);
  }

  add({ source, row }: ChangedRow): void {
    if (row >= 0) {
      this.addRows((source as RecordBatch).data.children, row, 1);
      return;
    }
    if (this.#plainSource < 0) this.#plainSource = this.#sources.push([]) - 1;
    pushRange(this.#ranges, this.#plainSource, this.#plain.length, 1);
    this.#plain.push(source as KeptRow);
  }

  /**
   * The rows in new buffers, in the order in which they were added. Dictionaries keep only the values in use.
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

  #numberOf(columns: readonly Data[]): number {
    let number = this.#numbers.get(columns);
    if (number === undefined) {
      number = this.#sources.push(columns) - 1;
      this.#numbers.set(columns, number);
    }
    return number;
  }
}

/** One column of the chunks in new buffers. It has no dictionary, and no row is beside the columns. */
export function gatherColumn(field: Field, chunks: readonly Chunk[], position: number): Data {
  const ranges: RowRange[] = [];
  for (const [i, { first, rows }] of chunks.entries()) pushRange(ranges, i, first, rows);
  const sources = chunks.map(({ columns }) => columns[position]!);
  return gatherColumns([field], [sources], ranges, "keep").columns[0]!;
}
