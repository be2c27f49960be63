/**
 * A setup that has come twice is kept, with the statement that ran on it last, since making it takes longer
 * than many statements. Its views and empty tables are committed, so it has a workplace of its own. They do
 * not keep the memory of a table that is dropped.
 */
import type { PreparedStatement } from "@duckdb/node-bindings";
import type { Workplace } from "./workplaces.ts";

export interface ReadyQuery {
  readonly setup: string;
  readonly text: string;
  readonly place: Workplace;
  readonly prepared: PreparedStatement;
}

const KEPT_MAX = 16;
const SEEN_MAX = 256;
/** Longer statements are not kept. */
const TEXT_MAX = 10_000;

export class KeptQueries {
  /** The one that ended last comes last. */
  #kept: readonly ReadyQuery[] = [];
  /** What ran lately, in the same order. */
  readonly #seen = new Set<string>();
  readonly #remove: (place: Workplace) => void;

  /** @param remove ends a workplace that is no longer needed */
  constructor(remove: (place: Workplace) => void) {
    this.#remove = remove;
  }

  /** A workplace with this setup, for its caller alone, until `keep` gives it back. */
  take(setup: string, text: string): ReadyQuery | undefined {
    if (setup.length + text.length > TEXT_MAX) return undefined;
    const same = this.#kept.filter((each) => each.setup === setup);
    const found = same.findLast((each) => each.text === text) ?? same[0];
    if (found !== undefined) this.#kept = this.#kept.filter((each) => each !== found);
    return found;
  }

  /** Whether the setup has come before, and is to be kept. */
  isAgain(setup: string, text: string): boolean {
    if (setup.length + text.length > TEXT_MAX) return false;
    const isAgain = this.#seen.delete(setup);
    this.#seen.add(setup);
    for (const oldest of this.#seen) {
      if (this.#seen.size <= SEEN_MAX) break;
      this.#seen.delete(oldest);
    }
    return isAgain;
  }

  keep(query: ReadyQuery): void {
    const all = [...this.#kept, query];
    for (const { place } of all.slice(0, -KEPT_MAX)) this.#remove(place);
    this.#kept = all.slice(-KEPT_MAX);
  }
}
