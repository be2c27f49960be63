/** What one store, thread or client holds of all sequences (TB-20). */
import { type Advance, Counter, type Sequence } from "./counter.ts";
import { PartitionRanges } from "./partition-ranges.ts";
import { advanceMark } from "./sequence-marks.ts";

/** @internal */
export class Sequences {
  readonly #counters = new Map<string, Counter>();
  /** By the id of the sequence, and then by the number of partitions. */
  readonly #ranges = new Map<string, PartitionRanges[]>();
  readonly #hasShards: boolean;

  /** @param hasShards whether a reservation takes time, and may need a shard that is down */
  constructor(hasShards: boolean) {
    this.#hasShards = hasShards;
  }

  /** The counter of the table's own mark. */
  counterOf(sequence: Sequence): Counter {
    let counter = this.#counters.get(sequence.id);
    if (counter === undefined) {
      counter = new Counter(sequence, advanceOf(sequence.id), this.#hasShards);
      this.#counters.set(sequence.id, counter);
    }
    // The column may have got another type.
    counter.last = sequence.last;
    return counter;
  }

  /** Undefined if all values come from the table's own mark. */
  rangesOf(sequence: Sequence): PartitionRanges | undefined {
    const { id, partitions } = sequence;
    if (partitions === 0 || !this.#hasShards) return undefined;
    const known = this.#ranges.get(id) ?? [];
    let ranges = known.find(({ count }) => count === partitions);
    if (ranges === undefined) {
      ranges = new PartitionRanges(sequence, this.counterOf(sequence));
      this.#ranges.set(id, [...known, ranges]);
    }
    return ranges;
  }
}

function advanceOf(id: string): Advance {
  return ({ least, sizeAt }, commit) => commit((tx) => advanceMark(tx, id, least, sizeAt));
}
