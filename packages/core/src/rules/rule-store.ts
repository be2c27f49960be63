/** The tables and sequences of a transaction, as the rules use them. No method applies a rule. */
import type { RecordBatch } from "apache-arrow";
import { type Flow, wait } from "../access/flow.ts";
import { ALL_ROWS, type TableGuards } from "../access/table-guards.ts";
import type { TableStore } from "../access/table-store.ts";
import type { Cells } from "../cells/cell.ts";
import { PartitionedStore } from "../partitions/partitioned-store.ts";
import { type ConflictPolicy, failOnConflict } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { CascadeCounts } from "./cascade-counts.ts";
import { RuledTable, type SequenceFiller } from "./ruled-table.ts";
import type { Span } from "./sequences/value-spans.ts";

/** The sequences as one transaction uses them. @internal */
export interface SequenceUse {
  /**
   * The first of `count` consecutive values.
   *
   * @param row one that gets a value, if any is known. Its partition serves them (TB-31).
   */
  draw(
    store: RuleStore,
    table: RuledTable,
    filler: SequenceFiller,
    count: number,
    row: Cells | undefined,
  ): MaybePromise<number>;
  /** No smaller value is drawn for such a row. */
  skipTo(
    store: RuleStore,
    table: RuledTable,
    filler: SequenceFiller,
    least: number,
    row: Cells | undefined,
  ): void;
  /** Takes note of a value that the transaction writes. */
  note(filler: SequenceFiller, cell: Cells[number]): void;
  /** Takes note of values in rows that the transaction does not see. */
  noteSpan(filler: SequenceFiller, span: Span): void;
  /** @param old the row before, whose values are not explicit */
  noteChange(table: RuledTable, now: Cells, old: Cells): void;
  /** @param oldOf as `old` of `noteChange` */
  noteRows(table: RuledTable, rows: RecordBatch, oldOf?: (row: number) => Cells | undefined): void;
  /** Like `noteRows`, for one sequence. */
  noteColumn(filler: SequenceFiller, rows: RecordBatch): void;
  /** Call it once the table has only rows of the transaction, and their values were noted or drawn. */
  noteAllKnown(store: RuleStore, filler: SequenceFiller): void;
  /** If so, no value that is drawn can be taken. */
  areAllKnown(filler: SequenceFiller): boolean;
  /** Call it if the transaction may take values out of the table. */
  noteRemoval(table: RuledTable): void;
  /** Call it if the transaction may change stored rows and keeps their keys. */
  noteOverwrite(table: RuledTable): void;
  /** Call it if the table has rows whose values the ranges of its partitions were not told (TB-32). */
  retireRanges(table: RuledTable): MaybePromise<void>;
  /** Call it before the commit, while the committed tables still have the rows that it removes. */
  raiseMarks(store: RuleStore): MaybePromise<void>;
  /** Call it at the end of a call in a batch. The call leaves if the commit would have to wait (TX-72). */
  raiseMarksEarly(store: RuleStore): void;
}

/** @internal */
export class RuleStore extends PartitionedStore {
  readonly sequences: SequenceUse;
  /** Undefined unless the transaction counts them. */
  cascades: CascadeCounts | undefined = undefined;

  constructor(stored: TableStore, guards: TableGuards, sequences: SequenceUse) {
    super(stored, guards);
    this.sequences = sequences;
  }
}

/** Undefined unless the table is declared. */
export function* tableIn(store: RuleStore, name: string): Flow<RuledTable | undefined> {
  const found = store.metadata(name);
  const metadata = found instanceof Promise ? yield* wait(found) : found;
  return metadata?.definition && RuledTable.of(name, metadata.schema, metadata.definition);
}

/** All rows, which no other commit may change before this one. */
export function* guardedRows(store: RuleStore, name: string): Flow<readonly RecordBatch[]> {
  yield* wait(store.guardRange(name, ALL_ROWS));
  return yield* wait(store.readAll(name));
}

/** Undoes the writes of a flow that fails (TB-7). */
export function* atomically<T>({ stored: { writes } }: RuleStore, flow: Flow<T>): Flow<T> {
  const mark = writes.savepoint();
  try {
    return yield* flow;
  } catch (error) {
    writes.rollbackTo(mark);
    throw error;
  } finally {
    writes.release();
  }
}

/** TB-25: any other policy would change a write after it was verified. */
export function policyFor(table: RuledTable, policy: ConflictPolicy): ConflictPolicy {
  return table.isStrict && policy.onConflict !== "fail" ? failOnConflict(policy) : policy;
}
