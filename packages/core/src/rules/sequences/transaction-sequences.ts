/**
 * The sequences as one transaction uses them. An explicit value counts at once in this process, and the
 * stored marks pass it before the transaction commits (TB-28, TB-32). That is one commit at most for each
 * mark, however many values the transaction writes, and no part of the transaction, so writers do not
 * conflict over it.
 */
import type { RecordBatch } from "apache-arrow";
import { each, type Flow, run, wait } from "../../access/flow.ts";
import type { TableStore } from "../../access/table-store.ts";
import type { KeyValue } from "../../arrow/key-value.ts";
import type { Cells } from "../../cells/cell.ts";
import { partitionNameOf } from "../../partition-key.ts";
import { SEQUENCES } from "../../system-tables.ts";
import { layoutOf } from "../../table/partition-layout.ts";
import { andThen, type MaybePromise } from "../../transaction/promise.ts";
import type { TransactionContext } from "../../transaction/transaction-context.ts";
import type { RuleStore, SequenceUse } from "../rule-store.ts";
import type { RuledTable, SequenceFiller } from "../ruled-table.ts";
import type { Counter, OwnCommit, Sequence } from "./counter.ts";
import { largestIn, largestOf, raises } from "./largest-values.ts";
import type { PartitionRanges } from "./partition-ranges.ts";
import { raisedMarks } from "./sequence-marks.ts";
import type { Sequences } from "./sequences.ts";
import { type Span, ValueSpans } from "./value-spans.ts";

/** Calls `TransactionRules.aboveStored` in another transaction. */
type AboveStored = (
  tx: TransactionContext,
  table: string,
  sequenceId: string,
) => MaybePromise<number | undefined>;

/** @internal */
export class TransactionSequences implements SequenceUse {
  readonly #tables: TableStore;
  readonly #sequences: Sequences;
  readonly #commit: OwnCommit;
  readonly #aboveStored: AboveStored;
  /** The largest explicit values that the stored marks may not have passed. */
  #explicit: Map<Counter, number> | undefined = undefined;
  /** The explicit values that the ranges of partitions may still serve. */
  #inRanges: Map<PartitionRanges, ValueSpans> | undefined = undefined;
  /** Sequences that may never have been told the values which the transaction removes, with their tables. */
  #removed: Map<SequenceFiller, string> | undefined = undefined;
  /** Sequences that only this transaction has, and that it has raised above its rows. */
  #ownRaised: Set<Counter> | undefined = undefined;
  /** The ids of the sequences for which `noteAllKnown` was called. */
  #allKnown: Set<string> | undefined = undefined;
  /** Whether the call that has drawn last is leaving its batch for a reservation. */
  #isLeaving = false;

  constructor(tables: TableStore, sequences: Sequences, commit: OwnCommit, aboveStored: AboveStored) {
    this.#tables = tables;
    this.#sequences = sequences;
    this.#commit = commit;
    this.#aboveStored = aboveStored;
  }

  draw(
    store: RuleStore,
    table: RuledTable,
    filler: SequenceFiller,
    count: number,
    row: Cells | undefined,
  ): MaybePromise<number> {
    const counter = this.#sequences.counterOf(filler.sequence);
    const ranges = this.#sequences.rangesOf(filler.sequence);
    const serving = ranges?.counterOf(partitionOf(store, table, row)) ?? counter;
    if (this.#mustNotWait(store)) return this.#drawAtOnce(store, table, filler, serving, count);
    const hasExplicit = this.#explicit?.has(counter) || (ranges && this.#inRanges?.has(ranges));
    if ((filler.isRaised || counter.isRaised) && !hasExplicit) return serving.take(count, this.#commit);
    return andThen(run(this.#raiseForDraw(store, table, filler)), () => serving.take(count, this.#commit));
  }

  /**
   * TX-72: the commits that it needs continue without the transaction, and the call runs again after them.
   */
  #drawAtOnce(
    store: RuleStore,
    table: RuledTable,
    filler: SequenceFiller,
    serving: Counter,
    count: number,
  ): number {
    this.#isLeaving = false;
    this.raiseMarksEarly(store);
    if (!filler.isRaised && !this.#sequences.counterOf(filler.sequence).isRaised)
      this.#leaveFor(run(this.#raiseOnce(store, table.name, filler)));
    this.#leaveFor(serving.provide(count, this.#commit));
    const first = serving.take(count, this.#commit) as number;
    // Otherwise the first call that inserts two rows would leave a gap before them.
    this.#tables.writes.onRollback(() => this.#isLeaving && serving.giveBack(first, count));
    return first;
  }

  raiseMarksEarly(store: RuleStore): void {
    if (!this.#hasNotes || !this.#mustNotWait(store)) return;
    const raising = this.raiseMarks(store);
    this.#forgetNotes();
    this.#leaveFor(raising);
  }

  /** A transaction that has used the marks as a table raises them among its own writes. */
  #mustNotWait({ guards }: RuleStore): boolean {
    return this.#tables.leaveUntil !== undefined && !guards.dependsOn(SEQUENCES);
  }

  #leaveFor(result: MaybePromise<unknown>): void {
    if (!(result instanceof Promise)) return;
    this.#isLeaving = true;
    this.#tables.leaveUntil!(result);
  }

  get #hasNotes(): boolean {
    return (this.#explicit ?? this.#inRanges ?? this.#removed) !== undefined;
  }

  /**
   * The batch must not wait for the values of a call that has failed. Those of the earlier ones are settled.
   */
  #beforeNote(): void {
    if (!this.#hasNotes && this.#tables.leaveUntil !== undefined)
      this.#tables.writes.onRollback(() => this.#forgetNotes());
  }

  #forgetNotes(): void {
    this.#explicit = this.#inRanges = this.#removed = undefined;
  }

  skipTo(
    store: RuleStore,
    table: RuledTable,
    { sequence }: SequenceFiller,
    least: number,
    row: Cells | undefined,
  ): void {
    const ofPartition = this.#sequences.rangesOf(sequence)?.counterOf(partitionOf(store, table, row));
    (ofPartition ?? this.#sequences.counterOf(sequence)).skipTo(least);
  }

  note({ sequence }: SequenceFiller, cell: Cells[number]): void {
    if (!raises(sequence, cell)) return;
    this.#spansOf(sequence)?.add(cell);
    const counter = this.#sequences.counterOf(sequence);
    if (!counter.note(cell)) return;
    this.#beforeNote();
    this.#explicit ??= new Map();
    this.#explicit.set(counter, Math.max(cell, this.#explicit.get(counter) ?? cell));
  }

  noteSpan(filler: SequenceFiller, { largest, lowest }: Span): void {
    this.#spansOf(filler.sequence)?.addSpan(lowest, largest);
    this.note(filler, largest);
  }

  noteChange(table: RuledTable, now: Cells, old: Cells): void {
    for (const filler of table.sequences) {
      if (now[filler.position] === old[filler.position]) continue;
      this.note(filler, now[filler.position]);
      this.noteRemoval(table);
    }
  }

  noteRows(table: RuledTable, rows: RecordBatch, oldOf?: (row: number) => Cells | undefined): void {
    for (const filler of table.sequences) this.noteColumn(filler, rows, oldOf);
  }

  noteColumn(filler: SequenceFiller, rows: RecordBatch, oldOf?: (row: number) => Cells | undefined): void {
    const counter = this.#sequences.counterOf(filler.sequence);
    const spans = this.#spansOf(filler.sequence);
    // A smaller value may be in a block of this process, while the largest is in that of another.
    const largest = largestIn(rows, filler, oldOf, (value) => {
      counter.note(value);
      spans?.add(value);
    });
    this.note(filler, largest);
  }

  noteAllKnown({ stored: { writes } }: RuleStore, { sequence }: SequenceFiller): void {
    this.#allKnown = (this.#allKnown ?? new Set()).add(sequence.id);
    if (writes.savepoints > 0) writes.onRollback(() => this.#allKnown!.delete(sequence.id));
  }

  areAllKnown({ sequence }: SequenceFiller): boolean {
    return this.#allKnown?.has(sequence.id) === true;
  }

  noteRemoval(table: RuledTable): void {
    for (const filler of table.sequences) {
      if (filler.isRaised || this.#sequences.counterOf(filler.sequence).isRaised) continue;
      this.#beforeNote();
      this.#removed ??= new Map();
      this.#removed.set(filler, table.name);
    }
  }

  noteOverwrite(table: RuledTable): void {
    for (const filler of table.sequences) if (!table.isInKey(filler)) this.noteRemoval(table);
  }

  retireRanges({ sequences }: RuledTable): MaybePromise<void> {
    const all = sequences.flatMap(({ sequence }) => this.#sequences.rangesOf(sequence) ?? []);
    return andThen(run(each(all, (ranges) => run(ranges.retire(this.#commit)))), () => undefined);
  }

  raiseMarks(store: RuleStore): MaybePromise<void> {
    return this.#hasNotes ? run(this.#raiseMarks(store)) : undefined;
  }

  /** Only its first step uses the transaction, unless that depends on the table of the marks. */
  *#raiseMarks(store: RuleStore): Flow<void> {
    const [explicit, inRanges] = [this.#explicit ?? new Map<Counter, number>(), this.#inRanges ?? []];
    // One that drops all tables and creates them again would lose to its own reservation in each attempt.
    const isAmongWrites = explicit.size > 0 && store.guards.dependsOn(SEQUENCES);
    for (const [filler, table] of this.#removed ?? []) yield* this.#raiseOnce(store, table, filler);
    for (const [ranges, spans] of inRanges) yield* this.#learnNearby(store, ranges, spans.list());
    if (isAmongWrites) yield* raiseAmongWrites(store, explicit);
    else for (const [counter, value] of explicit) yield* wait(counter.raiseAbove(value, this.#commit));
    for (const [ranges, spans] of inRanges) yield* ranges.raiseAbove(spans.list(), this.#commit);
  }

  *#raiseForDraw(store: RuleStore, table: RuledTable, filler: SequenceFiller): Flow<void> {
    const counter = this.#sequences.counterOf(filler.sequence);
    if (!filler.isRaised && this.#ownRaised?.has(counter) !== true) {
      yield* this.#raiseOnce(store, table.name, filler);
      if (!counter.isRaised) {
        this.note(filler, largestOf(yield* wait(store.readAll(table.name)), filler));
        this.#ownRaised = (this.#ownRaised ?? new Set()).add(counter);
      }
    }
    const ranges = this.#sequences.rangesOf(filler.sequence);
    const spans = (ranges && this.#inRanges?.get(ranges)?.list()) ?? [];
    if (ranges !== undefined) yield* this.#learnNearby(store, ranges, spans);
    // Only the stored mark shows whether the value lies above all blocks, or in one of another process.
    const value = this.#explicit?.get(counter);
    if (value !== undefined) yield* wait(counter.raiseAbove(value, this.#commit));
    this.#explicit?.delete(counter);
    if (ranges === undefined) return;
    yield* ranges.raiseAbove(spans, this.#commit);
    this.#inRanges?.delete(ranges);
  }

  *#raiseOnce(store: RuleStore, table: string, { sequence }: SequenceFiller): Flow<void> {
    const counter = this.#sequences.counterOf(sequence);
    const ranges = counter.isRaised ? undefined : this.#sequences.rangesOf(sequence);
    // No range precedes the raise, so the shard of the table's mark need not be asked.
    if (ranges !== undefined && (yield* this.#readNearby(store, ranges))) counter.isRaised = true;
    yield* wait(counter.raiseOnce(this.#commit, (tx) => this.#aboveStored(tx, table, sequence.id)));
  }

  /** Most explicit values were generated in the partition of their row, which then suffices to write them. */
  *#learnNearby(store: RuleStore, ranges: PartitionRanges, spans: readonly Span[]): Flow<void> {
    if (!ranges.areKnown(spans)) yield* this.#readNearby(store, ranges);
  }

  /** Returns whether a partition in a shard that the transaction uses has had a range. */
  *#readNearby({ stored }: RuleStore, ranges: PartitionRanges): Flow<boolean> {
    const key = stored.nearby(ranges.layout);
    if (key === undefined) return false;
    return (yield* wait(ranges.read(partitionNameOf(key)!.number, this.#commit))).ranges.length > 0;
  }

  #spansOf(sequence: Sequence): ValueSpans | undefined {
    const ranges = this.#sequences.rangesOf(sequence);
    if (ranges === undefined) return undefined;
    this.#beforeNote();
    this.#inRanges ??= new Map();
    if (!this.#inRanges.has(ranges)) this.#inRanges.set(ranges, new ValueSpans());
    return this.#inRanges.get(ranges);
  }
}

/** Any partition can serve a row that is not known yet, since no two ranges have a value in common. */
function partitionOf({ stored }: RuleStore, table: RuledTable, row: Cells | undefined): number {
  const layout = layoutOf(table.name, table.definition)!;
  const number = row && layout.numberOf(table.schema.names as string[], row as KeyValue[]);
  return partitionNameOf(stored.partition(layout, number))!.number;
}

function* raiseAmongWrites(store: RuleStore, explicit: ReadonlyMap<Counter, number>): Flow<void> {
  const exists = (yield* wait(store.metadata(SEQUENCES))) !== undefined;
  const least = Array.from(explicit, ([{ id }, value]) => ({ id, next: value + 1 }));
  const marks = raisedMarks(exists ? yield* wait(store.readAll(SEQUENCES)) : [], least);
  const policy = { onConflict: "fail", keyColumn: "id", isKeyColumnRequired: true } as const;
  yield* wait(store.add(SEQUENCES, marks, policy, true));
}
