/** Finds the owner of a hash after key migrations (`placement/key-layout.ts`). */
import { TOKEN_COUNT } from "@khonsu/hash-ring/internal";
import type { KeyLayout, KeyMigration, Span } from "./key-layout.ts";

export class SpanTable {
  /**
   * The first hash of each span, in ascending order, and its owner. A span ends where the next one begins.
   */
  #starts: number[] = [];
  #owners: number[] = [];

  constructor({ shardCount, migrations }: Pick<KeyLayout, "shardCount" | "migrations">) {
    for (let shard = 0; shard < shardCount; shard++) {
      // The first hash that `ShardMap` scales to the shard.
      this.#starts.push(Math.ceil((shard * TOKEN_COUNT) / shardCount));
      this.#owners.push(shard);
    }
    for (const migration of migrations) this.#apply(migration);
  }

  ownerOf(hash: number): number {
    return this.#owners[this.#positionOf(hash)]!;
  }

  /** The shards that own anything, in ascending order. */
  owners(): number[] {
    return [...new Set(this.#owners)].sort((a, b) => a - b);
  }

  /** The owners of all parts of `spans`, with the part that each owns. */
  ownersOf(spans: readonly Span[]): Map<number, Span[]> {
    const found = new Map<number, Span[]>();
    for (const { from, to } of spans) {
      for (let at = this.#positionOf(from); at < this.#starts.length && this.#starts[at]! < to; at++) {
        const part = { from: Math.max(from, this.#starts[at]!), to: Math.min(to, this.#endOf(at)) };
        const owner = this.#owners[at]!;
        const parts = found.get(owner) ?? [];
        const last = parts.at(-1);
        if (last?.to === part.from) parts[parts.length - 1] = { from: last.from, to: part.to };
        else parts.push(part);
        found.set(owner, parts);
      }
    }
    return found;
  }

  #apply({ spans, target }: KeyMigration): void {
    const starts: number[] = [];
    const owners: number[] = [];
    const add = (start: number, owner: number): void => {
      if (owners.at(-1) === owner) return;
      starts.push(start);
      owners.push(owner);
    };
    let next = 0;
    for (let at = 0; at < this.#starts.length; at++) {
      const end = this.#endOf(at);
      let from = this.#starts[at]!;
      while (from < end) {
        while (next < spans.length && spans[next]!.to <= from) next++;
        const span = spans[next];
        const isMoved = span !== undefined && span.from <= from;
        add(from, isMoved ? target : this.#owners[at]!);
        const until = isMoved ? span.to : (span?.from ?? end);
        from = Math.min(end, until);
      }
    }
    this.#starts = starts;
    this.#owners = owners;
  }

  #endOf(position: number): number {
    return this.#starts[position + 1] ?? TOKEN_COUNT;
  }

  /** The position of the span with `hash`. */
  #positionOf(hash: number): number {
    let low = 0;
    let high = this.#starts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#starts[middle]! <= hash) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

export function isWithin(spans: readonly Span[], hash: number): boolean {
  return spans.some(({ from, to }) => hash >= from && hash < to);
}
