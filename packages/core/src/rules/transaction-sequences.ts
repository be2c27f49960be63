/**
 * The sequences as one transaction uses them. An explicit value counts at once in this process, and the
 * stored mark passes it before the transaction commits (TB-28). That is one commit at most, however many
 * values the transaction writes, and no part of the transaction, so writers do not conflict over it.
 */
import type { RecordBatch } from "apache-arrow";
import { type Flow, run, wait } from "../access/flow.ts";
import type { Cells } from "../engine/cells/cell.ts";
import { SEQUENCES } from "../system-tables.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { TransactionContext } from "../transaction/transaction-context.ts";
import { largestIn, largestOf, raises } from "./largest-values.ts";
import type { RuleStore, SequenceUse } from "./rule-store.ts";
import type { RuledTable, SequenceFiller } from "./ruled-table.ts";
import { raisedMarks } from "./sequence-marks.ts";
import type { Counter, OwnCommit, Sequences } from "./sequences.ts";

/** Calls `TransactionRules.aboveStored` in another transaction. */
type AboveStored = (
  tx: TransactionContext,
  table: string,
  sequenceId: string,
) => MaybePromise<number | undefined>;

/** @internal */
export class TransactionSequences implements SequenceUse {
  readonly #sequences: Sequences;
  readonly #commit: OwnCommit;
  readonly #aboveStored: AboveStored;
  /** The largest explicit values that the stored marks may not have passed. */
  #explicit: Map<Counter, number> | undefined = undefined;
  /** Sequences that may never have been told the values which the transaction removes, with their tables. */
  #removed: Map<SequenceFiller, string> | undefined = undefined;
  /** Sequences that only this transaction has, and that it has raised above its rows. */
  #ownRaised: Set<Counter> | undefined = undefined;
  /** The ids of the sequences for which `noteAllKnown` was called. */
  #allKnown: Set<string> | undefined = undefined;

  constructor(sequences: Sequences, commit: OwnCommit, aboveStored: AboveStored) {
    this.#sequences = sequences;
    this.#commit = commit;
    this.#aboveStored = aboveStored;
  }

  draw(store: RuleStore, table: RuledTable, filler: SequenceFiller, count: number): MaybePromise<number> {
    const counter = this.#sequences.counterOf(filler.sequence);
    const isReady = (filler.isRaised || counter.isRaised) && this.#explicit?.has(counter) !== true;
    return isReady ? counter.take(count, this.#commit) : run(this.#raiseAndDraw(store, table, filler, count));
  }

  skipTo({ sequence }: SequenceFiller, least: number): void {
    this.#sequences.counterOf(sequence).skipTo(least);
  }

  note({ sequence }: SequenceFiller, cell: Cells[number]): void {
    if (!raises(sequence, cell)) return;
    const counter = this.#sequences.counterOf(sequence);
    if (!counter.note(cell)) return;
    this.#explicit ??= new Map();
    this.#explicit.set(counter, Math.max(cell, this.#explicit.get(counter) ?? cell));
  }

  noteChange(table: RuledTable, now: Cells, old: Cells): void {
    for (const filler of table.sequences) {
      if (now[filler.position] === old[filler.position]) continue;
      this.note(filler, now[filler.position]);
      this.noteRemoval(table);
    }
  }

  noteRows(table: RuledTable, rows: RecordBatch, oldOf?: (row: number) => Cells | undefined): void {
    for (const filler of table.sequences) {
      const counter = this.#sequences.counterOf(filler.sequence);
      // A smaller value may be in a block of this process, while the largest is in that of another.
      const largest = largestIn(rows, filler, oldOf, (value) => counter.note(value));
      this.note(filler, largest);
    }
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
      this.#removed ??= new Map();
      this.#removed.set(filler, table.name);
    }
  }

  noteOverwrite(table: RuledTable): void {
    for (const filler of table.sequences) if (!table.isInKey(filler)) this.noteRemoval(table);
  }

  raiseMarks(store: RuleStore): MaybePromise<void> {
    return (this.#explicit ?? this.#removed) === undefined ? undefined : run(this.#raiseMarks(store));
  }

  *#raiseMarks(store: RuleStore): Flow<void> {
    for (const [filler, table] of this.#removed ?? []) yield* wait(this.#raiseOnce(table, filler));
    if (this.#explicit === undefined || this.#explicit.size === 0) return;
    // One that drops all tables and creates them again would lose to its own reservation in each attempt.
    if (store.guards.dependsOn(SEQUENCES)) return yield* raiseAmongWrites(store, this.#explicit);
    for (const [counter, value] of this.#explicit) yield* wait(counter.raiseAbove(value, this.#commit));
  }

  *#raiseAndDraw(store: RuleStore, table: RuledTable, filler: SequenceFiller, count: number): Flow<number> {
    const counter = this.#sequences.counterOf(filler.sequence);
    if (!filler.isRaised && this.#ownRaised?.has(counter) !== true) {
      yield* wait(this.#raiseOnce(table.name, filler));
      if (!counter.isRaised) {
        this.note(filler, largestOf(yield* wait(store.readAll(table.name)), filler));
        this.#ownRaised = (this.#ownRaised ?? new Set()).add(counter);
      }
    }
    // Only the stored mark shows whether the value lies above all blocks, or in one of another process.
    const value = this.#explicit?.get(counter);
    if (value !== undefined) yield* wait(counter.raiseAbove(value, this.#commit));
    this.#explicit?.delete(counter);
    return yield* wait(counter.take(count, this.#commit));
  }

  #raiseOnce(table: string, { sequence }: SequenceFiller): MaybePromise<void> {
    return this.#sequences
      .counterOf(sequence)
      .raiseOnce(this.#commit, (tx) => this.#aboveStored(tx, table, sequence.id));
  }
}

function* raiseAmongWrites(store: RuleStore, explicit: ReadonlyMap<Counter, number>): Flow<void> {
  const exists = (yield* wait(store.metadata(SEQUENCES))) !== undefined;
  const least = Array.from(explicit, ([{ id }, value]) => ({ id, next: value + 1 }));
  const marks = raisedMarks(exists ? yield* wait(store.readAll(SEQUENCES)) : [], least);
  const policy = { onConflict: "fail", keyColumn: "id", isKeyColumnRequired: true } as const;
  yield* wait(store.add(SEQUENCES, marks, policy, true));
}
