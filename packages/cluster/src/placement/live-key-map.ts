/** The key map as a client knows it. Shards report newer layouts. */
import type { KeyRange } from "@khonsu/core/isolation";
import type { KeyLayout } from "./key-layout.ts";
import { KeyMap, type KeyMapOptions } from "./key-map.ts";
import type { KeyPlacement, KeyTable } from "./placement.ts";

/** @internal */
export class LiveKeyMap implements KeyPlacement {
  #keys: KeyMap;

  /** @throws RangeError if an option is out of range */
  constructor(options: KeyMapOptions) {
    this.#keys = new KeyMap(options);
  }

  get keys(): KeyTable {
    return this.#keys;
  }

  /** One more than the highest shard number so far. */
  get shardCount(): number {
    return shardsEver(this.#keys);
  }

  shardOf(key: string): number {
    return this.#keys.shardOf(key);
  }

  shardsOf(range: KeyRange): readonly number[] {
    return this.#keys.shardsOf(range);
  }

  learn(layout: KeyLayout): void {
    if (isNewer(layout, this.#keys)) this.#keys = new KeyMap(layout);
  }
}

/** How many shard numbers have been used. Migrations may have added shards to the initial ones. */
export function shardsEver({ shardCount, migrations }: Pick<KeyLayout, "shardCount" | "migrations">): number {
  return migrations.reduce((count, { target }) => Math.max(count, target + 1), shardCount);
}

/** Migrations are numbered, and each layout includes all migrations up to its last one. */
export function isNewer(layout: Pick<KeyLayout, "migrations">, than: Pick<KeyLayout, "migrations">): boolean {
  return (layout.migrations.at(-1)?.number ?? 0) > (than.migrations.at(-1)?.number ?? 0);
}
