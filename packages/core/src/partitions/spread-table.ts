/**
 * A partitioned table as one `TableAccess`, for an operation that may concern several partitions. Its own
 * table has no rows, so it gives each row that it finds as cells.
 */

import type { HeapGuard } from "../access/heap-use.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { TableGuards } from "../access/table-guards.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { isDeclaredAs, type TableStore } from "../access/table-store.ts";
import type { CellRow } from "../cells/cell.ts";
import { emptyTable } from "../engine/empty-table.ts";
import type { PendingRow } from "../engine/row-buffer.ts";
import type { Table } from "../engine/table.ts";
import { cellsOf, entryOf } from "../engine/table-reader.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import { assertKeyedBy, entryColumns, type TableDefinition } from "../table/definition.ts";
import type { IndexQuery, IndexRange } from "../table/index-range.ts";
import type { PartitionFilter, PartitionLayout } from "../table/partition-layout.ts";
import { comparePrefixes } from "../table/sort-value.ts";
import { type ConflictPolicy, failOnConflict } from "../transaction/conflict-policy.ts";
import { onlyKeyOf } from "./partition-keys.ts";

/** @internal */
export type PartitionSource = Pick<
  TableStore,
  "declared" | "heap" | "isLocal" | "noteRefusal" | "partition" | "redefined" | "reopen" | "together"
>;

/** @internal */
export class SpreadTable implements TableAccess {
  readonly layout: PartitionLayout;
  readonly table: Table;
  readonly heap: HeapGuard | undefined;
  readonly buffer = undefined;
  readonly exists = true;
  /** It serves one operation. */
  readonly isCurrent = false;
  readonly writesWholeRows = true;
  readonly #definition: TableDefinition;
  readonly #store: PartitionSource;
  readonly #guards: TableGuards | undefined;
  readonly #opened = new Map<string, TableAccess>();

  /** Call it within a step. @param keyColumn default: the key of the table */
  static open(store: PartitionSource, layout: PartitionLayout, keyColumn?: string): SpreadTable {
    // PT-13: a client must not depend on the shard of the marker.
    const metadata = store.isLocal
      ? store.declared(layout.table)!
      : store.declared(store.partition(layout, undefined), layout)!;
    return new SpreadTable(store, layout, metadata, keyColumn ?? metadata.keyColumn!, undefined);
  }

  /** @param guards get each partition that it opens */
  constructor(
    store: PartitionSource,
    layout: PartitionLayout,
    { definition, schema }: Omit<TableMetadata, "keyColumn">,
    keyColumn: string,
    guards: TableGuards | undefined,
  ) {
    this.layout = layout;
    this.table = emptyTable(layout.table, schema, definition, keyColumn);
    this.heap = store.heap;
    this.#definition = definition!;
    this.#store = store;
    this.#guards = guards;
  }

  get hasRules(): boolean {
    return this.#definition.rules !== undefined;
  }

  /** Each partition records its own reads, which include the definition. */
  noteRead(): void {}

  /** A write that may replace another one names its partition, and so does not come here. */
  noteRowType(): void {}

  noteRefusal(error: unknown): unknown {
    return this.#store.noteRefusal(this.layout.table, error);
  }

  rowIdOf(): number {
    return -1;
  }

  find(key: RowKey, isLookup?: boolean): CellRow | undefined {
    const findIn = (open: TableAccess) => {
      const found = open.find(key, isLookup);
      return found === undefined ? undefined : cellsOf(open.table, found);
    };
    return this.#read(this.#numberOfKey(key), findIn).find((cells) => cells !== undefined);
  }

  mayHave(key: RowKey): boolean {
    return this.#read(this.#numberOfKey(key), (open) => open.mayHave(key)).includes(true);
  }

  /** PT-11: the rows are merged by their index entries, since JavaScript values have another order. */
  select(index: number, query: IndexQuery, isLookup?: boolean, within?: PartitionFilter): readonly CellRow[] {
    const selectIn = (open: TableAccess) => ({
      table: open.table,
      rows: open.select(index, query, isLookup),
    });
    const parts = this.#read(this.#numberOfRange(index, query), selectIn, within);
    if (parts.length === 1) return parts[0]!.rows.map((found) => cellsOf(parts[0]!.table, found));
    const direction = query.isReverse ? -1 : 1;
    return parts
      .flatMap(({ table, rows }) =>
        rows.map((found) => ({ table, found, entry: entryOf(table, index, found) })),
      )
      .sort((a, b) => direction * comparePrefixes(a.entry, b.entry))
      .slice(0, query.limit)
      .map(({ table, found }) => cellsOf(table, found));
  }

  count(index: number, range: IndexRange): number {
    const counts = this.#read(this.#numberOfRange(index, range), (open) => open.count(index, range));
    return counts.reduce((sum, count) => sum + count, 0);
  }

  write(row: PendingRow, policy: ConflictPolicy): void {
    const { layout, table } = this;
    assertKeyedBy(this.#definition, keyNameOf(this.#definition.key), table.keyColumn, table.name);
    if (!layout.isCopied) {
      this.#open(this.#store.partition(layout, this.#numberOfKey(row.key!))).write(row, policy);
      return;
    }
    row.onConflict = "fail";
    const strict = policyOfPartitions(layout, policy);
    for (const open of this.partitions([...layout.keys.keys()])) open.write(row.copyWith({}), strict);
  }

  /** Opens all of them first, so that a write cannot stop at one whose definition has to be fetched. */
  partitions(numbers: readonly number[]): TableAccess[] {
    const keys = numbers.map((number) => this.layout.keys[number]!);
    return this.#store.together(keys, (key) => this.#open(key));
  }

  /** @param number undefined if the operation names no partition */
  #read<T>(number: number | undefined, step: (open: TableAccess) => T, within?: PartitionFilter): T[] {
    const [store, { layout }] = [this.#store, this];
    const only = onlyKeyOf(store, layout, number, false);
    if (only !== undefined) return [step(this.#open(only))];
    const wanted = within?.(layout)?.map((each) => store.partition(layout, each)) ?? layout.keys;
    return store.together(wanted, (key) => step(this.#open(key)));
  }

  #open(key: string): TableAccess {
    const known = this.#opened.get(key);
    if (known?.isCurrent === true) return known;
    const [store, { layout, table }] = [this.#store, this];
    const found = store.declared(key, layout)!;
    // Under read committed a read may bring a newer table, in which cells have other positions.
    if (!isDeclaredAs(found, { definition: this.#definition, schema: table.schema }))
      throw store.redefined(layout.table);
    this.#guards?.guardRules(key);
    const open = store.reopen(key, table.keyColumn, found.schema, layout);
    this.#opened.set(key, open);
    return open;
  }

  #numberOfKey(key: RowKey): number | undefined {
    return this.layout.numberOfKey(this.table.keyColumn, key);
  }

  #numberOfRange(index: number, range: IndexRange): number | undefined {
    const { on } = this.table.indexes[index]!.layout.definition;
    return this.layout.numberOfRange(entryColumns(this.#definition.key, on), range);
  }
}

/** PT-7: copies would diverge if each resolved a conflict for itself. */
export function policyOfPartitions({ isCopied }: PartitionLayout, policy: ConflictPolicy): ConflictPolicy {
  return isCopied && policy.onConflict !== "fail" ? failOnConflict(policy) : policy;
}
