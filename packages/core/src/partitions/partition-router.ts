/**
 * Finds the partition of an operation from its arguments, before any table is opened. Undefined means that
 * they do not show one. The operation then runs on `SpreadTable`, which also reports what is wrong with them.
 */
import { memoize } from "../arrow/memoize.ts";
import { bindingOf, type CellBinding } from "../engine/cell-binding.ts";
import { isKhonsuError } from "../errors.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { hashOfPartitionValue, partitionOfHash } from "../table/partition-hash.ts";
import { commonPrefix, type PartitionLayout } from "../table/partition-layout.ts";
import type { RangeOptions } from "../transaction/table-api.ts";

const routersOf = memoize((layout: PartitionLayout) =>
  memoize((type: SomeRowType) => new PartitionRouter(layout, type)),
);

/** @internal */
export function routerOf(layout: PartitionLayout, type: SomeRowType): PartitionRouter {
  if ((layout.router as PartitionRouter | undefined)?.type !== type) layout.router = routersOf(layout)(type);
  return layout.router as PartitionRouter;
}

class PartitionRouter {
  readonly layout: PartitionLayout;
  readonly type: SomeRowType;
  readonly #binding: CellBinding;
  /** For each partition column, its position in the key of the row type. */
  readonly #parts: readonly number[];
  readonly #canRoute: boolean;

  constructor(layout: PartitionLayout, type: SomeRowType) {
    this.layout = layout;
    this.type = type;
    this.#binding = bindingOf(type, type.schema);
    this.#parts = layout.partitioning.by.map((name) => (type.keyColumns as readonly string[]).indexOf(name));
    this.#canRoute = !layout.isCopied && !this.#parts.includes(-1);
  }

  ofKey(key: unknown): number | undefined {
    if (!this.type.isKeyArray) return this.#numberOf(key, undefined);
    return Array.isArray(key) ? this.#numberOf(key, this.#parts) : undefined;
  }

  ofRow(row: object): number | undefined {
    return typeof row === "object" && row !== null
      ? this.#numberOf(row, this.layout.partitioning.by)
      : undefined;
  }

  /** @param index "" for the primary key */
  ofRange(index: string, range: RangeOptions): number | undefined {
    const { prefix, from, to } = range ?? {};
    const on: readonly string[] | undefined =
      index === "" ? this.type.keyColumns : this.type.indexes[index]?.on;
    const fixed = prefix ?? (Array.isArray(from) && Array.isArray(to) ? commonPrefix(from, to) : undefined);
    if (on === undefined || !Array.isArray(fixed)) return undefined;
    return this.#numberOf(
      fixed,
      index === "" ? this.#parts : this.layout.partitioning.by.map((name) => on.indexOf(name)),
    );
  }

  /** @param properties where `given` has the value of each partition column; undefined if it is the value */
  #numberOf(given: unknown, properties: readonly PropertyKey[] | undefined): number | undefined {
    if (!this.#canRoute) return undefined;
    const parts = this.#parts;
    let hash = 0;
    try {
      for (let i = 0; i < parts.length; i++) {
        const value =
          properties === undefined ? given : (given as Record<PropertyKey, unknown>)[properties[i]!];
        if (value === undefined || value === null) return undefined;
        hash = hashOfPartitionValue(this.#binding.keyPart(parts[i]!, value), hash);
      }
    } catch (error) {
      if (isKhonsuError(error)) return undefined;
      throw error;
    }
    return partitionOfHash(hash, this.layout.partitioning.count);
  }
}
