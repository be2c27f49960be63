/**
 * Caches a setup that was requested twice, with its most recent statement, since running the setup takes
 * longer than many statements. Its views and empty tables are committed, so it needs its own connection. They
 * do not retain the memory of a dropped table.
 */
import type { PreparedStatement } from "@duckdb/node-bindings";
import type { PooledConnection } from "./connection-pool.ts";

export interface CachedQuery {
  readonly setup: string;
  readonly text: string;
  readonly pooled: PooledConnection;
  readonly prepared: PreparedStatement;
}

const CACHED_MAX = 16;
const SEEN_MAX = 256;
/** Longer statements are not cached. */
const TEXT_MAX = 10_000;

export class QueryCache {
  /** The most recently used comes last. */
  #cache: readonly CachedQuery[] = [];
  /** The recent setups, in the same order. */
  readonly #seen = new Set<string>();
  readonly #remove: (pooled: PooledConnection) => void;

  /** @param remove closes a connection that is no longer needed */
  constructor(remove: (pooled: PooledConnection) => void) {
    this.#remove = remove;
  }

  /** A connection with this setup. The caller has it exclusively until it calls `put`. */
  take(setup: string, text: string): CachedQuery | undefined {
    if (setup.length + text.length > TEXT_MAX) return undefined;
    const same = this.#cache.filter((each) => each.setup === setup);
    const found = same.findLast((each) => each.text === text) ?? same[0];
    if (found !== undefined) this.#cache = this.#cache.filter((each) => each !== found);
    return found;
  }

  /** Whether the setup was requested before, and should be cached. */
  isRepeated(setup: string, text: string): boolean {
    if (setup.length + text.length > TEXT_MAX) return false;
    const isRepeated = this.#seen.delete(setup);
    this.#seen.add(setup);
    for (const oldest of this.#seen) {
      if (this.#seen.size <= SEEN_MAX) break;
      this.#seen.delete(oldest);
    }
    return isRepeated;
  }

  put(query: CachedQuery): void {
    const all = [...this.#cache, query];
    for (const { pooled } of all.slice(0, -CACHED_MAX)) this.#remove(pooled);
    this.#cache = all.slice(-CACHED_MAX);
  }
}
