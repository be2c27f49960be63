/**
 * Transactions that write into a range which they have read conflict with each other, but each attempt uses
 * other rows: the next job of a queue, or the highest id plus one. A lock on the rows of the last attempt
 * would exclude nobody, so they also lock the position at which the range starts (TX-33).
 */
import type { CellRow, Table } from "@khonsu/core/internal";
import { contains } from "@khonsu/core/isolation";
import { type ClientRows, encodeQuery, type IndexQuery } from "@khonsu/core/tables";
import type { ScanPlan } from "@khonsu/core/transactions";
import type { KeyValue } from "@khonsu/core/values";
import { lockNameOf } from "./advisory-lock-table.ts";
import { ADVISORY_LOCK_KEYS_MAX } from "./advisory-locks.ts";

/** The other names of a lock request remain for keys and rows. */
const RANGES_MAX = ADVISORY_LOCK_KEYS_MAX / 2;
/** Only this many rows are compared, since a client does so at each commit while it has a lock. */
const COMPARED_MAX = 64;

/** The written keys. Those of which only rows were changed have these changes. */
type Writes = ReadonlyMap<string, ClientRows | undefined>;

interface ReadRange {
  /** The same for all reads that begin at the same position, in the same direction. */
  readonly lockName: string;
  /** Whether the transaction has written the first row or key that it found, after it found it. */
  isFirstWritten(writes: Writes): boolean;
  /** Whether it has written any row or key in the part that it has read. */
  isWritten(writes: Writes): boolean;
}

export class RangeStarts {
  readonly #ranges: ReadRange[] = [];

  add(range: ReadRange): void {
    if (this.#ranges.length < RANGES_MAX) this.#ranges.push(range);
  }

  /** Below serializable only writes conflict, and the first row is the one that all would choose. */
  toLock(writes: Writes, isSerializable: boolean): string[] {
    return this.#ranges
      .filter((range) => range.isFirstWritten(writes) || (isSerializable && range.isWritten(writes)))
      .map(({ lockName }) => lockName);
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

  get lockName(): string {
    const { isReverse, range } = this.#plan;
    return lockNameOf("scan", JSON.stringify([isReverse, isReverse ? range.high : range.low]));
  }

  isFirstWritten(writes: Writes): boolean {
    return this.first !== undefined && writes.has(this.first);
  }

  isWritten(writes: Writes): boolean {
    const { isReverse, range } = this.#plan;
    const { last } = this;
    const isReached = (key: string) => last === undefined || (isReverse ? key >= last : key <= last);
    return [...writes.keys()].some((key) => contains(range, key) && isReached(key));
  }
}

/** A range of an index, up to the last row that was read. */
export class IndexRows implements ReadRange {
  readonly #name: string;
  readonly #table: Table;
  readonly #query: IndexQuery;
  readonly #keys: readonly KeyValue[];
  /** Undefined if there was no row, or if the transaction had written the first one before. */
  readonly #first: KeyValue | undefined;

  /** @param own the transaction's changes so far */
  constructor(name: string, table: Table, query: IndexQuery, found: readonly CellRow[], own?: ClientRows) {
    this.#name = name;
    this.#table = table;
    this.#query = query;
    this.#keys = found.slice(0, COMPARED_MAX).map((cells) => table.primary.layout.keyOf(cells)!);
    const [first] = this.#keys;
    this.#first = first === undefined || own?.find(first) !== undefined ? undefined : first;
  }

  get lockName(): string {
    const query = this.#query;
    const bound = query.isReverse ? query.high : query.low;
    return lockNameOf(this.#name, encodeQuery({ ...query, low: bound, high: bound, limit: 0 }));
  }

  isFirstWritten(writes: Writes): boolean {
    return this.#first !== undefined && writes.get(this.#name)?.find(this.#first) !== undefined;
  }

  isWritten(writes: Writes): boolean {
    const table = this.#table;
    const buffer = writes.get(this.#name);
    if (buffer === undefined) return false;
    if (this.#keys.some((key) => buffer.find(key) !== undefined)) return true;
    if (!buffer.hasColumnsOf(table)) return false;
    const { layout } = table.indexes[table.indexNumber(this.#query.index)]!;
    return buffer.rows.slice(0, COMPARED_MAX).some(({ cells }) => {
      const hasEntry = cells !== undefined && layout.positions.every((at) => cells[at] !== undefined);
      return hasEntry && layout.isInRange(this.#query, cells);
    });
  }
}
