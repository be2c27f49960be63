/**
 * Finds a transaction's own changes in a range of an index. Each change has two entries: that of the
 * committed row which it hides, and its own. They are compared one by one if they are few, or else sorted.
 */

import type { KeyValue } from "../arrow/key-value.ts";
import type { CellRow } from "../cells/cell.ts";
import { LargeMap } from "../isolation/large-map.ts";
import { keyValueOf } from "../row-codec/row-key.ts";
import { type IndexRange, isInRange } from "../table/index-range.ts";
import type { SortValue } from "../table/sort-value.ts";
import { EntryList } from "./indexes/entry-list.ts";
import type { BufferIndex, PendingRow } from "./row-buffer.ts";
import type { Table } from "./table.ts";
import { completeRow, entryOf, type Found, type TableReader } from "./table-reader.ts";

type Entry = readonly SortValue[];

interface Change {
  readonly row: PendingRow;
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
}

type Side = "before" | "after";
const SIDES: readonly Side[] = ["before", "after"];

/** Sorting a change costs about as much as comparing it with this many ranges. */
const COMPARISONS_PER_SORT = 16;
const HASHED_ROWS_MIN = 9;

export class OwnEntries implements BufferIndex {
  readonly #table: Table;
  readonly #index: number;
  #snapshot: number;
  /** By position in the buffer. */
  readonly #changes: (Change | undefined)[] = [];
  /** The positions whose rows have changed since. */
  #stale: number[];
  /** Undefined until the changes have been compared so often that sorting them pays. */
  #sorted: Record<Side, EntryList<PendingRow>> | undefined = undefined;
  #comparisons = 0;
  /**
   * At least the keys that the changes have in a unique index, except at the positions `unhashed`. An insert
   * searches for its own key, and then needs no entries.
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
    const found: CellRow[] = [];
    const entries = OwnEntries.#of(reader, index);
    const isMany = reader.buffer!.rows.length >= HASHED_ROWS_MIN;
    const key = isMany ? reader.table.indexes[index]!.exactKeyOf(range) : null;
    if (key !== null && !entries.#mayHave(reader, keyValueOf(key))) return found;
    const sorted = entries.#update(reader);
    if (sorted !== undefined)
      sorted.after.scan(range, isReverse, (row) => found.push(completeRow(reader, row)) < limit);
    else
      for (const change of entries.#changes)
        if (change?.after !== undefined && isInRange(change.after, range))
          found.push(completeRow(reader, change.row));
    return found;
  }

  /** Whether a committed row in a range is hidden by a buffered one. */
  static hideAny(reader: TableReader, index: number, range: IndexRange): boolean {
    const entries = OwnEntries.#of(reader, index);
    const sorted = entries.#update(reader);
    return sorted === undefined
      ? entries.#count("before", range) > 0
      : !sorted.before.scan(range, false, () => false);
  }

  /** By how much the buffered rows change the number of rows in a range. */
  static countChange(reader: TableReader, index: number, range: IndexRange): number {
    const entries = OwnEntries.#of(reader, index);
    entries.#update(reader);
    return entries.#count("after", range) - entries.#count("before", range);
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
    for (const { rowKey: key } of isSummarized ? buffer!.rows : table.log.recordsAfter(this.#snapshot)) {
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

  #count(side: Side, range: IndexRange): number {
    if (this.#sorted !== undefined) return this.#sorted[side].count(range);
    let count = 0;
    for (const change of this.#changes) {
      const entry = side === "before" ? change?.before : change?.after;
      if (entry !== undefined && isInRange(entry, range)) count++;
    }
    return count;
  }

  /** Brings the entries up to date before a search. Returns their lists, if they are sorted. */
  #update(reader: TableReader): Record<Side, EntryList<PendingRow>> | undefined {
    const { rows } = reader.buffer!;
    for (const position of this.#stale) {
      const row = rows[position];
      this.#unlist(position);
      this.#changes[position] = row && this.#changeOf(reader, row);
      this.#list(position);
    }
    this.#stale.length = 0;
    this.#comparisons += this.#changes.length;
    if (this.#sorted === undefined && this.#comparisons > COMPARISONS_PER_SORT * this.#changes.length) {
      this.#sorted = { before: new EntryList(), after: new EntryList() };
      for (const position of this.#changes.keys()) this.#list(position);
    }
    return this.#sorted;
  }

  #changeOf(reader: TableReader, row: PendingRow): Change {
    const { table } = reader;
    const { layout } = table.indexes[this.#index]!;
    const old = committedRow(reader, row);
    const before = old === undefined ? undefined : entryOf(table, this.#index, old);
    if (row.cells === undefined) return { row, before, after: undefined };
    return {
      row,
      before,
      after:
        before === undefined
          ? layout.entryOf(completeRow(reader, row))
          : layout.entryAfter(before, row.cells),
    };
  }

  /** The position at the end of an entry tells rows without a key apart. */
  #list(position: number): void {
    const change = this.#changes[position];
    if (this.#sorted === undefined || change === undefined) return;
    for (const side of SIDES)
      if (change[side]) this.#sorted[side].add([...change[side], position], change.row);
  }

  #unlist(position: number): void {
    const change = this.#changes[position];
    if (this.#sorted === undefined || change === undefined) return;
    for (const side of SIDES) if (change[side]) this.#sorted[side].remove([...change[side], position]);
  }
}

/** The row that a change hides. Most changes have found it already. */
function committedRow({ table, snapshot, buffer }: TableReader, row: PendingRow): Found | undefined {
  const { rowKey: key, seenRowId } = row;
  const isKnown = seenRowId >= 0 && table === buffer!.table && table.timestamp <= snapshot;
  if (isKnown && table.rows.has(seenRowId)) return seenRowId;
  return key === null ? undefined : table.rowAt(key, snapshot);
}
