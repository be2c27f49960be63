/** Finds the partitions that hold the rows which a statement needs, or the first row that it adds (SQ-21). */
import type { PartitionLayout } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { Lookup } from "../planner/lookups.ts";
import type { NamedTable } from "../planner/statement.ts";
import { Compiler } from "./compiler.ts";
import { LookupBinder } from "./lookup-binder.ts";
import { NeedsEngine } from "./needs-engine.ts";
import type { Runs } from "./runs.ts";
import { NO_CELLS } from "./step-reader.ts";

export class PartitionFinder {
  readonly #compiler = new Compiler([]);
  readonly #lookups: readonly LookupBinder[];
  readonly #columns: readonly string[];

  /** @param lookups have only constants */
  constructor(table: NamedTable, lookups: readonly Lookup[]) {
    this.#lookups = lookups.map((lookup) => new LookupBinder(this.#compiler, table, lookup));
    this.#columns = table.schemaOfRows.names.map(String);
  }

  /** In order, and at least one. Undefined if any partition may have such rows. */
  numbers(
    layout: PartitionLayout,
    runs: Runs | undefined,
    count = runs?.count ?? 0,
  ): readonly number[] | undefined {
    const numbers = new Set<number | undefined>();
    try {
      for (let run = 0; run < count && numbers.size < layout.keys.length; run++) {
        const constants = this.#compiler.bind(runs!.argumentsAt(run));
        for (const lookup of this.#lookups)
          for (const point of lookup.points(NO_CELLS, constants))
            numbers.add(layout.numberOf(this.#columns, point as readonly KeyValue[]));
      }
    } catch (error) {
      if (error instanceof NeedsEngine) return undefined;
      throw error;
    }
    // The table may have got other partition columns, or have become a copied one.
    if (count === 0 || numbers.has(undefined)) return undefined;
    return numbers.size === 0 ? [0] : ([...numbers] as number[]).sort((a, b) => a - b);
  }
}
