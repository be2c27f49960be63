/** The random numbers of the demo. Equal seeds give equal numbers, and each worker has its own stream. */
import { createHash } from "node:crypto";

export class Random {
  readonly #seed: string;
  #words: readonly number[] = [];
  #drawn = 0;

  constructor(seed: string | number) {
    this.#seed = String(seed);
  }

  /** An independent stream with this name. It draws nothing from the current stream. */
  split(name: string | number): Random {
    return new Random(`${this.#seed}/${name}`);
  }

  /** A uniform integer from 0 to 2^32 - 1. */
  uint32(): number {
    const at = this.#drawn % 8;
    // Each hash gives eight numbers.
    if (at === 0) this.#words = hashWords(`${this.#seed}#${this.#drawn}`);
    this.#drawn++;
    return this.#words[at]!;
  }

  /** A uniform number, at least 0 and below 1. */
  fraction(): number {
    return this.uint32() / 2 ** 32;
  }

  /** A uniform integer from `min` to `max`, inclusive. */
  integer(min: number, max: number): number {
    return min + Math.floor(this.fraction() * (max - min + 1));
  }
}

function hashWords(text: string): readonly number[] {
  const digest = createHash("sha256").update(text).digest();
  return Array.from({ length: 8 }, (_, word) => digest.readUInt32LE(word * 4));
}
