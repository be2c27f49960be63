/**
 * The ranges that the partitions of a table have of one sequence, as one client or node uses them.
 *
 * The mark of a sequence is in one shard. If all blocks came from there, no partition could insert while that
 * shard is down. So each partition takes a large range from the mark in advance, and serves blocks from its
 * own shard (TB-31):
 *
 * 1. One commit raises the table's mark, and records the partition as the owner of the range.
 * 2. A second commit gives the range to the partition. A joint commit could leave the partition's mark locked
 *    for as long as the other shard is down. If the second one is lost, the range is only a gap.
 * 3. The first range gets the lowest values. All other partitions then take theirs in the background, and
 *    each takes the next one when half a range is left.
 *
 * An explicit value may lie in the range of any partition, and raises the mark of that one (TB-32). Ranges
 * never change their owners, so what a process has learned of them stays true.
 */
import { each, type Flow, wait } from "../../access/flow.ts";
import { RANGES } from "../../system-tables.ts";
import { PartitionLayout } from "../../table/partition-layout.ts";
import { silence } from "../../transaction/operation-queue.ts";
import { type BlockRequest, Counter, type OwnCommit, type Sequence } from "./counter.ts";
import {
  addRange,
  advanceInRanges,
  type OwnRanges,
  type Range,
  type RangeOwner,
  readAllRanges,
  readRanges,
  reserveRange,
  retireRanges,
  valuesLeft,
} from "./range-marks.ts";
import { advanceMark, type Reservation } from "./sequence-marks.ts";
import type { Span } from "./value-spans.ts";

const RANGE_MAX = 2 ** 20;
/** One range for each partition takes at most this share of the values that are left. */
const SHARE_MAX = 1 / 256;

interface Partition {
  readonly owner: RangeOwner;
  readonly counter: Counter;
  /** The two commits of a new range, while they are in progress. */
  adding: Promise<OwnRanges> | undefined;
}

export class PartitionRanges {
  readonly count: number;
  /** That of the keys with the ranges, which are placed like the partitions. */
  readonly layout: PartitionLayout;
  readonly #table: Counter;
  readonly #partitions: readonly Partition[];
  /** The ranges that this process has seen, by their starts. */
  readonly #known = new Map<number, { readonly range: Range; readonly counter: Counter }>();
  /** `#known` has every range that begins below this value. */
  #knownBelow: number;
  /** The commit of the table's mark that is in progress. Concurrent ones would only conflict. */
  #reserving: Promise<unknown> | undefined = undefined;

  /** @param table the counter of the table's own mark */
  constructor(sequence: Sequence, table: Counter) {
    const { id, partitions: count, start } = sequence;
    this.count = count;
    this.layout = PartitionLayout.of(RANGES, { by: ["id"], count });
    this.#table = table;
    this.#knownBelow = start;
    this.#partitions = Array.from({ length: count }, (_, number) => {
      const counter = new Counter(
        sequence,
        (request, commit) => this.#advance(number, request, commit),
        true,
      );
      return { owner: { id, count, number }, counter, adding: undefined };
    });
  }

  counterOf(number: number): Counter {
    const { counter } = this.#partitions[number]!;
    counter.last = this.#table.last;
    return counter;
  }

  /** Learns the ranges of a partition. That may save asking the shard of the table's mark. */
  async read(number: number, commit: OwnCommit): Promise<OwnRanges> {
    return this.#learn(number, await commit((tx) => readRanges(tx, this.#partitions[number]!.owner)));
  }

  /** Whether this process can tell which ranges have these values. */
  areKnown(spans: readonly Span[]): boolean {
    return spans.every(({ largest, lowest }) => {
      if (largest < this.#knownBelow) return true;
      for (const { range } of this.#known.values()) if (range[0] <= lowest && largest < range[1]) return true;
      return false;
    });
  }

  /** Makes sure that no range serves one of these values. The table's mark has to be above them. */
  *raiseAbove(spans: readonly Span[], commit: OwnCommit): Flow<void> {
    if (!this.areKnown(spans)) {
      const { mark, owners } = yield* wait(commit((tx) => readAllRanges(tx, this.#table.id, this.count)));
      for (const { number, range } of owners) this.#learnRange(number, range);
      this.#knownBelow = Math.max(this.#knownBelow, mark ?? this.#knownBelow);
    }
    const unpassed = new Map<Counter, number>();
    for (const { counter, range } of this.#known.values()) {
      for (const { largest, lowest } of spans) {
        if (largest < range[0] || lowest >= range[1]) continue;
        const value = Math.min(largest, range[1] - 1);
        if (counter.note(value, lowest))
          unpassed.set(counter, Math.max(value, unpassed.get(counter) ?? value));
      }
    }
    yield* each([...unpassed], ([counter, value]) => counter.raiseAbove(value, commit));
  }

  /** Gives up all stored ranges. */
  *retire(commit: OwnCommit): Flow<void> {
    const all = yield* each(this.#partitions, ({ owner }) => commit((tx) => retireRanges(tx, owner)));
    const ends = all.flatMap(({ mark, ranges }, number) => {
      this.#partitions[number]!.counter.skipTo(mark);
      return ranges.at(-1)?.[1] ?? [];
    });
    // The table's mark may be that of an older backup.
    if (ends.length > 0) yield* wait(commit((tx) => advanceMark(tx, this.#table.id, Math.max(...ends))));
  }

  async #advance(number: number, request: BlockRequest, commit: OwnCommit): Promise<Reservation> {
    const partition = this.#partitions[number]!;
    for (;;) {
      const { block, own } = await commit((tx) => advanceInRanges(tx, partition.owner, request));
      this.#learn(number, own);
      if (block !== undefined) {
        // A failure is reported to the insert that finds no value.
        if (own.ranges.length > 0) silence(this.#addRangeIfLow(partition, own, commit));
        return block;
      }
      const least = Math.max(request.least, own.mark);
      const { mark, ranges } = await this.#addRange(partition, commit, least, request.count);
      // If many clients begin together, only the first one of a partition provides for the others.
      if (ranges.filter(([, end]) => end > mark).length === 1) this.#provideForOthers(partition, commit);
    }
  }

  #provideForOthers(first: Partition, commit: OwnCommit): void {
    for (const [number, partition] of this.#partitions.entries())
      if (partition !== first)
        silence(this.read(number, commit).then((own) => this.#addRangeIfLow(partition, own, commit)));
  }

  async #addRangeIfLow(partition: Partition, own: OwnRanges, commit: OwnCommit): Promise<void> {
    const size = this.#sizeAt(own.ranges.at(-1)?.[1] ?? this.#table.least);
    if (valuesLeft(own) < size / 2) await this.#addRange(partition, commit, own.mark, 1);
  }

  /** @param count the least number of values, from `least` on */
  #addRange(partition: Partition, commit: OwnCommit, least: number, count: number): Promise<OwnRanges> {
    const { owner } = partition;
    const add = async (): Promise<OwnRanges> => {
      while (this.#reserving !== undefined) await this.#reserving;
      const from = Math.max(least, this.#table.least);
      const sizeAt = (next: number) => Math.max(count, this.#sizeAt(next));
      const reserving = Promise.resolve(commit((tx) => reserveRange(tx, owner, from, sizeAt))).finally(() => {
        this.#reserving = undefined;
      });
      this.#reserving = reserving;
      const range = await reserving;
      return this.#learn(owner.number, await commit((tx) => addRange(tx, owner, range)));
    };
    partition.adding ??= add().finally(() => {
      partition.adding = undefined;
    });
    return partition.adding;
  }

  #sizeAt(next: number): number {
    return Math.min(RANGE_MAX, Math.floor(((this.#table.last - next) * SHARE_MAX) / this.count));
  }

  #learn(number: number, own: OwnRanges): OwnRanges {
    this.#partitions[number]!.counter.learnMark(own.mark);
    for (const range of own.ranges) this.#learnRange(number, range);
    return own;
  }

  #learnRange(number: number, range: Range): void {
    this.#known.set(range[0], { range, counter: this.#partitions[number]!.counter });
    this.#table.learnMark(range[1]);
  }
}
