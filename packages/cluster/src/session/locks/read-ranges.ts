/**
 * Transactions that write into a range which they have read conflict with each other, but each attempt uses
 * other rows: the next job of a queue, or the highest id plus one. A lock on the rows of the last attempt
 * would exclude nobody, so they also lock names for the range (TX-33).
 */
import { type Found, KEY_LENGTH_MAX, keyOf, type Table } from "@khonsu/core/internal";
import { contains } from "@khonsu/core/isolation";
import { encodeQuery, type IndexQuery, type IndexRange } from "@khonsu/core/tables";
import type { ScanPlan } from "@khonsu/core/transactions";
import type { KeyValue } from "@khonsu/core/values";
import { ADVISORY_LOCK_KEYS_MAX } from "../../ports/advisory-lock-request.ts";
import type { ClientRows } from "../../values/client-rows.ts";

/** The other names of a lock request remain for keys and rows. */
const NAMES_MAX = ADVISORY_LOCK_KEYS_MAX / 2;
/** While one of its transactions has a lock, a client compares ranges with writes at each commit. */
const RANGES_MAX = 1024;
const COMPARED_MAX = 64;

/** The written keys. Those of which only rows were changed have these changes. */
type Writes = ReadonlyMap<string, ClientRows | undefined>;

interface ReadRange {
  /** The same for all reads that begin at the same position, in the same direction. */
  readonly startName: string;
  /** The same for equal reads. A longer one may conflict with writes that a shorter one does not see. */
  readonly name: string;
  /** Whether the transaction has written the first row or key that it found, after it found it. */
  isFirstWritten(writes: Writes): boolean;
  /** Whether it has written any row or key in the part that it has read. */
  isWritten(writes: Writes): boolean;
}

export class ReadRanges {
  readonly #ranges: ReadRange[] = [];

  add(range: ReadRange): void {
    if (this.#ranges.length < RANGES_MAX) this.#ranges.push(range);
  }

  /** Below serializable only writes conflict, and the first row is the one that all would choose. */
  namesToLock(writes: Writes, isSerializable: boolean): string[] {
    const names = new Set<string>();
    for (const range of this.#ranges) if (range.isFirstWritten(writes)) names.add(range.startName);
    if (isSerializable) for (const range of this.#ranges) if (range.isWritten(writes)) names.add(range.name);
    return [...names].filter(({ length }) => length <= KEY_LENGTH_MAX).slice(0, NAMES_MAX);
  }
}

/** The part of a range of keys that a scan has returned so far. */
export class ScannedKeys implements ReadRange {
  /** Undefined if the transaction had written the first key before. */
  first: string | undefined = undefined;
  /** Undefined once the scan has reached the end of its range. */
  last: string | undefined = undefined;
  readonly #plan: ScanPlan;

  constructor(plan: ScanPlan) {
    this.#plan = plan;
  }

  get startName(): string {
    const { isReverse, range } = this.#plan;
    return `scan\u0000${JSON.stringify([isReverse, isReverse ? range.high : range.low])}`;
  }

  get name(): string {
    const { isReverse, range, limit } = this.#plan;
    return `scan\u0000${JSON.stringify([isReverse, range.low, range.high, limit])}`;
  }

  isFirstWritten(writes: Writes): boolean {
    return this.first !== undefined && writes.has(this.first);
  }

  isWritten(writes: Writes): boolean {
    const { isReverse, range } = this.#plan;
    const { last } = this;
    let compared = 0;
    for (const key of writes.keys()) {
      if (compared++ === COMPARED_MAX) break;
      if (contains(range, key) && (last === undefined || (isReverse ? key >= last : key <= last)))
        return true;
    }
    return false;
  }
}

export interface IndexRead {
  readonly query: IndexQuery;
  /** The range of the query, up to the row at which it stopped. */
  readonly range: IndexRange;
  /** None for a count. */
  readonly found: readonly Found[];
  /** The table that has the rows which are given by their ids. */
  readonly source?: Table;
}

export class IndexRows implements ReadRange {
  readonly #key: string;
  readonly #table: Table;
  readonly #query: IndexQuery;
  readonly #range: IndexRange;
  readonly #found: readonly KeyValue[];
  /** Undefined if there was no row, or if the transaction had written the first one before. */
  readonly #first: KeyValue | undefined;

  /** @param own the transaction's changes so far */
  constructor(key: string, table: Table, read: IndexRead, own: ClientRows | undefined) {
    const { query, range, found, source = table } = read;
    this.#key = key;
    this.#table = table;
    this.#query = query;
    this.#range = range;
    this.#found = found.slice(0, COMPARED_MAX).map((row) => keyOf(source, row)!);
    const [first] = this.#found;
    this.#first = first === undefined || own?.find(first) !== undefined ? undefined : first;
  }

  get startName(): string {
    const query = this.#query;
    const bound = query.isReverse ? query.high : query.low;
    return `${this.#key}\u0000${encodeQuery({ ...query, low: bound, high: bound, limit: 0 })}`;
  }

  get name(): string {
    return `${this.#key}\u0000${encodeQuery(this.#query)}`;
  }

  isFirstWritten(writes: Writes): boolean {
    return this.#first !== undefined && writes.get(this.#key)?.find(this.#first) !== undefined;
  }

  isWritten(writes: Writes): boolean {
    const table = this.#table;
    const buffer = writes.get(this.#key);
    if (buffer === undefined) return false;
    if (this.#found.some((key) => buffer.find(key) !== undefined)) return true;
    if (!buffer.hasColumnsOf(table)) return false;
    const { layout } = table.indexes[table.indexNumber(this.#range.index)]!;
    return buffer.rows.slice(0, COMPARED_MAX).some(({ cells }) => {
      const hasEntry = cells !== undefined && layout.positions.every((at) => cells[at] !== undefined);
      return hasEntry && layout.isInRange(this.#range, cells);
    });
  }
}
