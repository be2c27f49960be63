/**
 * The values that one store, thread or client holds of one stored mark (TB-20). It reserves blocks of them by
 * commits of their own, each of which raises the mark, and then gives the values out from memory. An explicit
 * value above the mark reserves the block that follows it, so ascending ones seldom need a commit.
 */
import { type Flow, run, wait } from "../../access/flow.ts";
import { silence } from "../../transaction/operation-queue.ts";
import { andThen, type MaybePromise } from "../../transaction/promise.ts";
import type { TransactionContext } from "../../transaction/transaction-context.ts";
import { type Block, type Reservation, recordRaise, type SizeAt, wasRaised } from "./sequence-marks.ts";

/**
 * Runs the body in a transaction of its own until it commits. An embedded store does so at once.
 * @internal
 */
export type OwnCommit = <T>(body: (tx: TransactionContext) => MaybePromise<T>) => MaybePromise<T>;

export interface Sequence {
  readonly id: string;
  readonly start: number;
  /** The largest value that the column and a JavaScript number can hold. */
  readonly last: number;
  /** The number of partitions that have ranges of it in a cluster, or 0 (TB-31). */
  readonly partitions: number;
}

/** As for `advanceMark`. */
export interface BlockRequest {
  readonly least: number;
  /** The block has at least this many values. */
  readonly count: number;
  readonly sizeAt: SizeAt;
}

/** Advances the stored mark of a table or of a partition. */
export type Advance = (request: BlockRequest, commit: OwnCommit) => MaybePromise<Reservation>;

type AboveStored = (tx: TransactionContext) => MaybePromise<number | undefined>;

/** A process that ends leaves a gap of up to one block, or two if it reserves ahead. */
const BLOCK_MAX = 1024;
/** A block takes at most this share of the values that are left, so that gaps use up no small type. */
const SHARE_MAX = 1 / 16;
/** A program that has used fewer values may need no more. */
const AHEAD_FROM = 8;

export class Counter {
  readonly id: string;
  last: number;
  /** Whether this process knows that the sequence was raised above the stored rows (TB-29). */
  isRaised = false;
  readonly #advance: Advance;
  readonly #reservesAhead: boolean;
  /** The values that are left, in ascending order. */
  #blocks: Block[] = [];
  /** No smaller value is reserved. */
  #least: number;
  /** The stored mark is at least this. */
  #mark: number;
  #size = 1;
  /** The commit in progress, for which all others wait. */
  #running: Promise<void> | undefined = undefined;

  /** @param reservesAhead whether a reservation takes time, and so begins before the values run out */
  constructor({ id, last, start }: Sequence, advance: Advance, reservesAhead: boolean) {
    this.last = last;
    this.id = id;
    this.#advance = advance;
    this.#reservesAhead = reservesAhead;
    this.#least = start;
    this.#mark = start;
  }

  /** No smaller value may be reserved. */
  get least(): number {
    return this.#least;
  }

  /** Takes note that the stored mark is at least this. */
  learnMark(mark: number): void {
    this.#mark = Math.max(this.#mark, mark);
  }

  /** The first of `count` consecutive values. */
  take(count: number, commit: OwnCommit): MaybePromise<number> {
    const first = this.#takeReserved(count);
    if (first === undefined) return this.#takeLater(count, commit);
    const size = this.#size;
    const isLow = this.#reservesAhead && size >= AHEAD_FROM && this.#blocks.at(-1)!.end - first < size / 4;
    // A failure is reported to the insert that finds no value.
    if (isLow && this.#running === undefined) silence(Promise.resolve(this.#reserve(1, commit)));
    return first;
  }

  /** Undefined if `take` would not wait. Otherwise it starts a reservation, which may not suffice. */
  provide(count: number, commit: OwnCommit): MaybePromise<void> {
    if (this.#blocks.some(({ end, next }) => next + count <= end)) return undefined;
    return this.#running ?? this.#reserve(count, commit);
  }

  /** Undoes the last `take`, whose values nobody has seen. They stay a gap if the counter has moved since. */
  giveBack(first: number, count: number): void {
    const block = this.#blocks[0];
    if (block?.next === first + count && first >= this.#least) block.next = first;
  }

  /**
   * Takes note of an explicit value. The blocks below one that another process has reserved stay in use, or
   * else each upsert of that process's rows would waste a block.
   *
   * @param lowest given if any values from this one up to `value` may be explicit too
   * @returns whether the stored mark may not be above it yet
   */
  note(value: number, lowest = value): boolean {
    if (value >= this.#least) this.#least = value + 1;
    if (value >= this.#mark) return true;
    for (const { next, end } of this.#blocks) if (next <= value && lowest < end) this.skipTo(value + 1);
    return false;
  }

  /** No smaller value is given out. */
  skipTo(least: number): void {
    this.#least = Math.max(this.#least, least);
    this.#blocks = this.#blocks.filter(({ end }) => end >= least);
    for (const block of this.#blocks) block.next = Math.max(block.next, least);
  }

  /** Makes sure that the stored mark is above a value that was noted. */
  raiseAbove(value: number, commit: OwnCommit): MaybePromise<void> {
    if (value < this.#mark) return undefined;
    return andThen(this.#running ?? this.#reserve(0, commit), () => this.raiseAbove(value, commit));
  }

  /**
   * Raises the sequence above the stored rows, unless any process has done so (TB-29).
   *
   * @param aboveStored gives undefined if no committed table has the sequence, and then nothing is done
   */
  raiseOnce(commit: OwnCommit, aboveStored: AboveStored): MaybePromise<void> {
    if (this.isRaised) return undefined;
    if (this.#running !== undefined) return this.#running.then(() => this.raiseOnce(commit, aboveStored));
    return this.#asOnlyCommit(run(this.#raiseOnce(commit, aboveStored)));
  }

  /** The rows are read apart from the commit of the mark, which would lose to every reservation meanwhile. */
  *#raiseOnce(commit: OwnCommit, aboveStored: AboveStored): Flow<void> {
    if (!(yield* wait(commit((tx) => wasRaised(tx, this.id))))) {
      const least = yield* wait(commit(aboveStored));
      if (least === undefined) return;
      yield* wait(commit((tx) => recordRaise(tx, this.id, least)));
      this.skipTo(least);
    }
    this.isRaised = true;
  }

  #takeReserved(count: number): number | undefined {
    const blocks = this.#blocks;
    for (let block = blocks[0]; block !== undefined; block = blocks[0]) {
      const first = block.next;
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

  #takeLater(count: number, commit: OwnCommit): MaybePromise<number> {
    return andThen(this.#running ?? this.#reserve(count, commit), () => this.take(count, commit));
  }

  /** @param count the least number of values. With 0, a mark that is high enough is only read. */
  #reserve(count: number, commit: OwnCommit): MaybePromise<void> {
    // An explicit value is the first one of its block.
    const wanted = count === 0 ? this.#size - 1 : this.#size;
    const sizeAt = (next: number, hasSkipped: boolean) =>
      count === 0 && !hasSkipped
        ? 0
        : Math.max(count, Math.min(wanted, Math.floor((this.last - next) * SHARE_MAX)));
    const reserving = this.#advance({ least: this.#least, count, sizeAt }, commit);
    return this.#asOnlyCommit(
      andThen(reserving, ({ next, end, hasSkipped }) => {
        this.learnMark(end);
        if (count === 0 && !hasSkipped) return;
        this.#size = Math.min(2 * this.#size, BLOCK_MAX);
        if (hasSkipped) this.#blocks = [];
        const continued = this.#blocks.at(-1)?.end === next ? this.#blocks.pop() : undefined;
        this.#blocks.push({ next: continued?.next ?? next, end });
        // An explicit value may have been noted during the commit.
        if (this.#least > next) this.skipTo(this.#least);
      }),
    );
  }

  #asOnlyCommit(committing: MaybePromise<void>): MaybePromise<void> {
    if (!(committing instanceof Promise)) return undefined;
    this.#running = committing.finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }
}
