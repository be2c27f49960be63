/** The partitions of a table that a statement reads. Each is a table under its own key. */
import {
  internalsOf,
  offeredInternalsOf,
  type PartitionFilter,
  type PartitionLayout,
} from "@khonsu/core/tables";
import type { Snapshot } from "./snapshot.ts";

export interface SelectedPartitions {
  readonly layout: PartitionLayout;
  /** One for a copied table. */
  readonly keys: readonly string[];
}

/** Undefined unless the transaction knows the table to be partitioned. */
export function selectPartitions(
  { tx, reads }: Snapshot,
  key: string,
  within: PartitionFilter | undefined,
): SelectedPartitions | undefined {
  const table = offeredInternalsOf(tx).batchTable?.(key);
  const layout = table?.layout;
  if (layout === undefined) return undefined;
  reads?.push({ key });
  const numbers = layout.isCopied ? [undefined] : within?.(layout);
  return { layout, keys: numbers?.map((number) => table!.partition(layout, number)) ?? layout.keys };
}

/**
 * Whether the partitions that were just read have the expected layout. One with other partition columns has
 * the same keys (PT-4). It takes no request, since the reads have brought the definitions.
 */
export async function haveLayout({ tx }: Snapshot, { layout, keys }: SelectedPartitions): Promise<boolean> {
  const all = await Promise.all(keys.map((key) => internalsOf(tx).batchTable(key).metadata()));
  return all.every((metadata) => layout.fits(metadata?.definition));
}
