/**
 * The values of sequences (TB-20). A store, a thread or a client reserves blocks of them by commits of their
 * own, each of which raises the sequence's stored mark. It then gives the values out from memory.
 */
import { Float64, type RecordBatch, Utf8 } from "apache-arrow";
import { rowType } from "../row-codec/row-type.ts";
import type { TableRules } from "../row-codec/rules.ts";
import { silence } from "../transaction/operation-queue.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import type { TransactionContext } from "../transaction/transaction-context.ts";

/** The table of the marks. @internal */
export const SEQUENCES = "khonsu.sequences.v1";

/** `next` is the least value that nobody has reserved. */
const SequenceMark = rowType({ id: new Utf8(), next: new Float64() }, { key: "id" });

/**
 * Runs the body in a transaction of its own until it commits. An embedded store does so at once.
 * @internal
 */
export type OwnCommit = (body: (tx: TransactionContext) => MaybePromise<number>) => MaybePromise<number>;

/** A process that ends leaves a gap of up to one block, or two if it reserves ahead. */
const BLOCK_MAX = 1024;
/** A program that has used fewer values may need no more. */
const AHEAD_FROM = 8;

interface Counter {
  /** The values that are left, in ascending order. */
  readonly blocks: { next: number; end: number }[];
  /** No smaller value is given out. */
  least: number;
  size: number;
  reserving: Promise<void> | undefined;
}

/** @internal */
export class Sequences {
  readonly #counters = new Map<string, Counter>();
  readonly #reservesAhead: boolean;

  /** @param reservesAhead whether a reservation takes time, and so begins before the values run out */
  constructor(reservesAhead: boolean) {
    this.#reservesAhead = reservesAhead;
  }

  /**
   * The first of `count` consecutive values.
   *
   * @param least the start of the sequence, or a value above those that are known to be taken
   */
  take(id: string, least: number, count: number, commit: OwnCommit): MaybePromise<number> {
    let counter = this.#counters.get(id);
    if (counter === undefined) {
      counter = { blocks: [], least, size: 1, reserving: undefined };
      this.#counters.set(id, counter);
    }
    counter.least = Math.max(counter.least, least);
    const first = takeFrom(counter, count);
    if (first === undefined) return this.#takeLater(id, counter, count, commit);
    const { blocks, size } = counter;
    const isLow = this.#reservesAhead && size >= AHEAD_FROM && blocks.at(-1)!.end - first < size / 4;
    // A failure is reported to the insert that finds no value.
    if (isLow && counter.reserving === undefined) silence(Promise.resolve(reserve(id, counter, 1, commit)));
    return first;
  }

  #takeLater(id: string, counter: Counter, count: number, commit: OwnCommit): MaybePromise<number> {
    const reserved = counter.reserving ?? reserve(id, counter, count, commit);
    return andThen(reserved, () => this.take(id, counter.least, count, commit));
  }
}

function takeFrom({ blocks, least }: Counter, count: number): number | undefined {
  for (let block = blocks[0]; block !== undefined; block = blocks[0]) {
    const first = Math.max(block.next, least);
    if (first + count <= block.end) {
      block.next = first + count;
      return first;
    }
    // The next reservation may continue the last block.
    if (blocks.length === 1) break;
    blocks.shift();
  }
  return undefined;
}

function reserve(id: string, counter: Counter, count: number, commit: OwnCommit): MaybePromise<void> {
  const size = Math.max(count, counter.size);
  counter.size = Math.min(2 * counter.size, BLOCK_MAX);
  const reserved = andThen(
    commit((tx) => advanceMark(tx, id, counter.least, size)),
    (first) => {
      const last = counter.blocks.at(-1);
      if (last?.end === first) last.end += size;
      else counter.blocks.push({ next: first, end: first + size });
    },
  );
  if (!(reserved instanceof Promise)) return undefined;
  counter.reserving = reserved.finally(() => {
    counter.reserving = undefined;
  });
  return counter.reserving;
}

/** Raises a mark to at least `least`, and then by `count`. Returns its value in between. */
function advanceMark(tx: TransactionContext, id: string, least: number, count: number): MaybePromise<number> {
  const marks = tx.table(SEQUENCES, SequenceMark, { onConflict: "fail" });
  return andThen(marks.get(id), (mark) => {
    const first = Math.max(mark?.next ?? least, least);
    if (first + count !== mark?.next) marks.upsert({ id, next: first + count });
    return first;
  });
}

/** Restores the table of the marks, and lowers none (TB-27). @internal */
export async function restoreMarks(tx: TransactionContext, marks: RecordBatch): Promise<void> {
  await Promise.all(Array.from(SequenceMark.each([marks]), ({ id, next }) => advanceMark(tx, id, next, 0)));
}

/** Makes the sequences of a restored table continue above those of the table that it replaces. @internal */
export async function carryMarks(
  tx: TransactionContext,
  replaced: TableRules,
  restored: TableRules,
): Promise<void> {
  for (const old of replaced.defaults) {
    const now = restored.defaults.find(({ column }) => column === old.column);
    if (old.kind !== "sequence" || now?.kind !== "sequence" || old.id === now.id) continue;
    const mark = await tx.table(SEQUENCES, SequenceMark).get(old.id);
    if (mark !== undefined) await advanceMark(tx, now.id, mark.next, 0);
  }
}
