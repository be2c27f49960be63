/** Finds a transaction's own changes in a range of an index: one by one if they are few, or else by entry. */
import type { KeyValue } from "../arrow/key-value.ts";
import { LargeMap } from "../isolation/large-map.ts";
import type { IndexRange } from "../table/index-range.ts";
import type { SortValue } from "../table/sort-value.ts";
import type { CellRow } from "./cells/cell.ts";
import { EntryList } from "./indexes/entry-list.ts";
import type { BufferIndex, PendingRow } from "./row-buffer.ts";
import type { Table } from "./table.ts";
import { cellsOf, completeRow, entryOf, type TableReader } from "./table-reader.ts";

const SCANNED_ROWS_MAX = 8;

export class OwnEntries implements BufferIndex {
  readonly #table: Table;
  readonly #index: number;
  #snapshot: number;
  /** The entries of the committed rows that the changes hide, and those of the changes. */
  readonly #before = new EntryList<PendingRow>();
  readonly #after = new EntryList<PendingRow>();
  /** What the two lists hold for each position of the buffer. */
  readonly #listed: (readonly (SortValue[] | undefined)[] | undefined)[] = [];
  #stale: number[];
  /**
   * At least the keys that the changes have in a unique index, except at the positions `unhashed`. An insert
   * searches for its own key, and then needs neither list.
   */
  #hash: { readonly keys: LargeMap<KeyValue, object>; readonly unhashed: number[] } | undefined = undefined;

  private constructor({ table, snapshot, buffer }: TableReader, index: number) {
    this.#table = table;
    this.#index = index;
    this.#snapshot = snapshot;
    this.#stale = [...buffer!.rows.keys()];
  }

  /** The buffered rows in a range, in any order: the first `limit`, and perhaps more. */
  static select(
    reader: TableReader,
    index: number,
    range: IndexRange,
    isReverse: boolean,
    limit: number,
  ): CellRow[] {
    const { rows } = reader.buffer!;
    const found: CellRow[] = [];
    if (rows.length > SCANNED_ROWS_MAX) {
      const entries = OwnEntries.#of(reader, index);
      const key = reader.table.indexes[index]!.exactKeyOf(range);
      if (key !== null && !entries.#mayHave(reader, key)) return found;
      entries.#updateLists(reader);
      entries.#after.scan(range, isReverse, (row) => found.push(completeRow(reader, row)) < limit);
      return found;
    }
    const { layout } = reader.table.indexes[index]!;
    for (const row of rows) {
      const cells = row.cells && completeRow(reader, row);
      if (cells !== undefined && layout.isInRange(range, cells)) found.push(cells);
    }
    return found;
  }

  /** By how much the buffered rows change the number of rows in a range. */
  static countChange(reader: TableReader, index: number, range: IndexRange): number {
    const { table, snapshot, buffer } = reader;
    if (buffer!.rows.length > SCANNED_ROWS_MAX) {
      const entries = OwnEntries.#of(reader, index);
      entries.#updateLists(reader);
      return entries.#after.count(range) - entries.#before.count(range);
    }
    const hidden = buffer!.rows.filter(({ key }) => {
      const found = key === null ? undefined : table.rowAt(key, snapshot);
      return found !== undefined && table.indexes[index]!.layout.isInRange(range, cellsOf(table, found));
    });
    return OwnEntries.select(reader, index, range, false, Number.POSITIVE_INFINITY).length - hidden.length;
  }

  static #of(reader: TableReader, index: number): OwnEntries {
    const buffer = reader.buffer!;
    buffer.entries ??= [];
    let entries = buffer.entries[index] as OwnEntries | undefined;
    if (entries === undefined || entries.#table !== reader.table) {
      entries = new OwnEntries(reader, index);
      buffer.entries[index] = entries;
    }
    entries.#followCommits(reader);
    return entries;
  }

  /** Called when the row at a position of the buffer has changed. */
  invalidate(position: number): void {
    this.#stale.push(position);
    this.#hash?.unhashed.push(position);
  }

  /** Under read committed, other commits may have changed the rows below the buffer. */
  #followCommits({ table, snapshot, buffer }: TableReader): void {
    if (snapshot <= this.#snapshot) return;
    const isSummarized = table.log.summaryAfter(this.#snapshot) !== undefined;
    for (const { key } of isSummarized ? buffer!.rows : table.log.recordsAfter(this.#snapshot)) {
      const own = key === null ? undefined : buffer!.find(key);
      if (own !== undefined) this.invalidate(own.position);
    }
    this.#snapshot = snapshot;
  }

  #mayHave(reader: TableReader, key: KeyValue): boolean {
    const { rows } = reader.buffer!;
    const { layout } = this.#table.indexes[this.#index]!;
    this.#hash ??= { keys: new LargeMap(), unhashed: [...rows.keys()] };
    const { keys, unhashed } = this.#hash;
    while (unhashed.length > 0) {
      const row = rows[unhashed.pop()!];
      const own = row?.cells === undefined ? null : layout.keyOf(completeRow(reader, row));
      if (own !== null) keys.set(own, this);
    }
    return keys.has(key);
  }

  #updateLists(reader: TableReader): void {
    for (const position of this.#stale) this.#list(reader, position, reader.buffer!.rows[position]);
    this.#stale = [];
  }

  #list(reader: TableReader, position: number, row: PendingRow | undefined): void {
    const { table, snapshot } = reader;
    const old = row === undefined || row.key === null ? undefined : table.rowAt(row.key, snapshot);
    // The position tells rows without a key apart.
    const entries = [old, row?.cells && completeRow(reader, row)].map((found) =>
      found === undefined ? undefined : [...entryOf(table, this.#index, found), position],
    );
    for (const [side, list] of [this.#before, this.#after].entries()) {
      const [listed, entry] = [this.#listed[position]?.[side], entries[side]];
      if (listed !== undefined) list.remove(listed);
      if (entry !== undefined) list.add(entry, row!);
    }
    this.#listed[position] = entries;
  }
}
