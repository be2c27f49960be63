/**
 * Finished commits by transaction id, in one array of numbers. A table keeps hundreds of thousands of them
 * for minutes, in case a client retries. As objects they would cause most of the garbage collector's work.
 * The array is a hash table with linear probing.
 */
import type { Timestamp, TransactionId } from "./transaction-id.ts";

/**
 * A slot has four numbers: start timestamp + 1, random part, home, and the decision's value packed into a
 * number. The 1 is added so that 0 can mark a free slot.
 */
const FIELDS = 4;
const SLOTS_MIN = 16;

export class SettledCommits {
  #numbers = new Float64Array(SLOTS_MIN * FIELDS);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The value of an id; undefined if it has none. */
  get({ birth, random, home }: TransactionId): number | undefined {
    const at = this.#find(birth, random, home);
    return this.#numbers[at] === 0 ? undefined : this.#numbers[at + 3];
  }

  /** Adds a commit. Invariant: the id is not present yet. */
  add({ birth, random, home }: TransactionId, value: number): void {
    if (2 * (this.#size + 1) * FIELDS > this.#numbers.length) this.#refill(2 * this.#numbers.length, -1);
    this.#put(birth, random, home, value);
  }

  /** Removes all commits with a start timestamp up to `threshold`. */
  deleteUpTo(threshold: Timestamp): void {
    this.#refill(this.#numbers.length, threshold);
  }

  /** An independent copy. */
  copy(): SettledCommits {
    const copy = new SettledCommits();
    copy.#numbers = this.#numbers.slice();
    copy.#size = this.#size;
    return copy;
  }

  /** All commits, in the order of `compareTransactionIds`. */
  *entries(): Generator<readonly [TransactionId, number], undefined> {
    const numbers = this.#numbers;
    const slots: number[] = [];
    for (let at = 0; at < numbers.length; at += FIELDS) if (numbers[at] !== 0) slots.push(at);
    slots.sort(
      (a, b) =>
        numbers[a]! - numbers[b]! || numbers[a + 1]! - numbers[b + 1]! || numbers[a + 2]! - numbers[b + 2]!,
    );
    for (const at of slots) {
      const id = { birth: numbers[at]! - 1, random: numbers[at + 1]!, home: numbers[at + 2]! };
      yield [id, numbers[at + 3]!];
    }
  }

  #put(start: number, random: number, home: number, value: number): void {
    const at = this.#find(start, random, home);
    const numbers = this.#numbers;
    numbers[at] = start + 1;
    numbers[at + 1] = random;
    numbers[at + 2] = home;
    numbers[at + 3] = value;
    this.#size++;
  }

  /** The slot of an id, or the free slot where it belongs. There is always a free slot. */
  #find(start: number, random: number, home: number): number {
    const numbers = this.#numbers;
    const mask = numbers.length - 1;
    let at = (hash(start, random) * FIELDS) & mask;
    for (;;) {
      const found = numbers[at];
      if (found === 0) return at;
      if (found === start + 1 && numbers[at + 1] === random && numbers[at + 2] === home) return at;
      at = (at + FIELDS) & mask;
    }
  }

  /** Moves the commits with a start timestamp above `threshold` to a new array of the given length. */
  #refill(length: number, threshold: Timestamp): void {
    const old = this.#numbers;
    this.#numbers = new Float64Array(length);
    this.#size = 0;
    for (let at = 0; at < old.length; at += FIELDS) {
      const start = old[at]! - 1;
      if (start >= 0 && start > threshold) this.#put(start, old[at + 1]!, old[at + 2]!, old[at + 3]!);
    }
  }
}

/** A 29-bit hash of the lower 32 bits of both numbers. */
function hash(start: number, random: number): number {
  let mixed = Math.imul((start | 0) ^ Math.imul(random | 0, 0x9e37_79b1), 0x85eb_ca6b);
  mixed ^= mixed >>> 15;
  mixed = Math.imul(mixed, 0xc2b2_ae35);
  return (mixed ^ (mixed >>> 13)) >>> 3;
}
