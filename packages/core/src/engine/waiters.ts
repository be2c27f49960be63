/** The transactions that wait for a change to rows of one table, after `retry` or as a live query (IS-10). */
import type { KeyValue } from "../arrow/key-value.ts";
import type { Cells } from "../cells/cell.ts";
import { IntervalTree } from "../isolation/interval-tree.ts";
import { type IndexRange, orderedName } from "../table/index-range.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import type { UndoRecord } from "./undo/undo-record.ts";

type Wake = () => void;

interface AwaitedTable {
  readonly indexes: readonly RowIndex[];
  waiters: TableWaiters | undefined;
}

/** See `TableReads`. */
interface AwaitedReads {
  readonly keys: readonly KeyValue[];
  readonly ranges: readonly IndexRange[];
  readonly hasAllRows: boolean;
  readonly hasCount: boolean;
}

export class TableWaiters {
  readonly #table: AwaitedTable;
  readonly #byKey = new Map<KeyValue, Set<Wake>>();
  readonly #byRange = new IntervalTree<Wake>();
  readonly #ofAllRows = new Set<Wake>();
  readonly #ofCount = new Set<Wake>();
  #size = 0;
  /** The functions that end the waits which the current change has woken. */
  readonly #woken = new Set<() => void>();

  constructor(table: AwaitedTable) {
    this.#table = table;
  }

  /** Returns a function that ends the wait. So does the first change, since a commit may have many more. */
  add({ keys, ranges, hasAllRows, hasCount }: AwaitedReads, wakeReader: Wake): () => void {
    // One transaction may have several read sets of a table, and each needs its own entries.
    const wake = () => {
      this.#woken.add(end);
      wakeReader();
    };
    for (const key of keys) this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Wake>()).add(wake));
    const intervals = ranges.map(({ index, low, high }) => {
      const [from, to] = [low, high].map(({ values, isAfter }) => orderedName(index, values, isAfter));
      return this.#byRange.add({ low: from!, high: to, isHighIncluded: false }, wake);
    });
    if (hasAllRows) this.#ofAllRows.add(wake);
    if (hasCount) this.#ofCount.add(wake);
    this.#size++;
    let isWaiting = true;
    const end = () => {
      if (!isWaiting) return;
      isWaiting = false;
      for (const key of keys) {
        const waiting = this.#byKey.get(key);
        if (waiting?.delete(wake) === true && waiting.size === 0) this.#byKey.delete(key);
      }
      for (const interval of intervals) this.#byRange.delete(interval);
      this.#ofAllRows.delete(wake);
      this.#ofCount.delete(wake);
      if (--this.#size === 0) this.#table.waiters = undefined;
    };
    return end;
  }

  /** Wakes those whose reads the change affects. */
  wake(record: UndoRecord): void {
    this.#wakeReaders(record);
    if (this.#woken.size === 0) return;
    this.#woken.forEach(call);
    this.#woken.clear();
  }

  #wakeReaders(record: UndoRecord): void {
    const { before, after } = record;
    if (before === undefined && after === undefined) return;
    if (record.rowKey !== null && this.#byKey.size > 0) this.#byKey.get(record.key!)?.forEach(call);
    if (this.#ofAllRows.size > 0) this.#ofAllRows.forEach(call);
    if (before === undefined || after === undefined) this.#ofCount.forEach(call);
    if (this.#byRange.isEmpty) return;
    if (before !== undefined) this.#wakeRanges(before, before);
    if (after !== undefined) this.#wakeRanges(after, before ?? after);
  }

  #wakeRanges(cells: Cells, others: Cells): void {
    for (const { layout } of this.#table.indexes)
      this.#byRange.eachContaining(orderedName(layout.definition.name, layout.entryOf(cells, others)), call);
  }
}

function call(wake: Wake): void {
  wake();
}
