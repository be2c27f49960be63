/** The rows of a table with the column `id`, as the consumer of a watch keeps them. */
import type { Change } from "@khonsu/core";

export class Mirror {
  /** All keys that the watch has named. */
  readonly keys: Set<string> = new Set();
  readonly #ids = new Map<string, readonly number[]>();

  apply(changes: readonly Omit<Change, "rows">[]): void {
    for (const { key, partition, partitions, batch } of changes) {
      this.keys.add(key);
      const name = `${partition} of ${partitions}`;
      if (batch === undefined) this.#ids.delete(name);
      else this.#ids.set(name, [...batch.getChild("id")!]);
    }
  }

  /** Whether it has this many rows, of which six have the id. */
  has(rows: number, id: number): boolean {
    const all = [...this.#ids.values()].flat();
    return all.length === rows && all.filter((each) => each === id).length === 6;
  }

  get isDropped(): boolean {
    return this.#ids.size === 0;
  }
}
