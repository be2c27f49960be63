/**
 * Finds the partitioned tables among stored keys, and the partitions that each lacks (BK-6). A rescue may
 * have any subset of the keys. Each partition has the definition, so a missing marker loses nothing.
 */
import type { Schema } from "@khonsu/core/apache-arrow";
import { layoutOf, type PartitionLayout, type TableDefinition, tableOfKey } from "@khonsu/core/tables";

/** @internal */
export interface StoredHead {
  readonly key: string;
  readonly definition: TableDefinition | undefined;
  readonly schema: Schema;
}

/** @internal */
export interface PartitionedTable {
  readonly layout: PartitionLayout;
  readonly definition: TableDefinition;
  readonly schema: Schema;
  /** The numbers of the absent partitions. */
  readonly missing: readonly number[];
}

/**
 * The table's own key decides its layout, since a rescue may have a conversion in part.
 *
 * @param heads partitions first
 * @internal
 */
export function partitionedTables(heads: readonly StoredHead[]): ReadonlyMap<string, PartitionedTable> {
  const present = new Set(heads.map(({ key }) => key));
  const tables = new Map<string, PartitionedTable>();
  for (const { key, definition, schema } of heads) {
    const name = tableOfKey(key);
    if (name !== key && tables.has(name)) continue;
    const layout = layoutOf(name, definition);
    if (layout === undefined) tables.delete(name);
    else {
      const missing = layout.keys.flatMap((each, number) => (present.has(each) ? [] : [number]));
      tables.set(name, { layout, definition: definition!, schema, missing });
    }
  }
  return tables;
}

/** Any one copy has all rows of a copied table. @internal */
export function lacksRows({ layout, missing }: Pick<PartitionedTable, "layout" | "missing">): boolean {
  return missing.length > (layout.isCopied ? layout.keys.length - 1 : 0);
}

/** Such as `"orders" lacks partitions 0 to 4, 9 of 16`. @internal */
export function missingPartitionsText({
  layout,
  missing,
}: Pick<PartitionedTable, "layout" | "missing">): string {
  const starts = missing.filter((number, i) => missing[i - 1] !== number - 1);
  const ends = missing.filter((number, i) => missing[i + 1] !== number + 1);
  const runs = starts.map((start, i) => (start === ends[i] ? `${start}` : `${start} to ${ends[i]}`));
  const noun = missing.length === 1 ? "partition" : "partitions";
  return `${JSON.stringify(layout.table)} lacks ${noun} ${runs.join(", ")} of ${layout.keys.length}`;
}
