/**
 * A partitioned table as one `TableAccess`, for an operation that may concern several partitions. Its own
 * table has no rows, so it gives each row that it finds as cells.
 */

import type { HeapGuard } from "../access/heap-use.ts";
import type { TableAccess } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import type { CellRow } from "../engine/cells/cell.ts";
import type { PendingRow } from "../engine/row-buffer.ts";
import type { Table } from "../engine/table.ts";
import { cellsOf, entryOf } from "../engine/table-reader.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import { assertKeyedBy, entryColumns, type TableDefinition } from "../table/definition.ts";
import type { IndexQuery, IndexRange } from "../table/index-range.ts";
import type { PartitionFilter, PartitionLayout } from "../table/partition-layout.ts";
import { comparePrefixes } from "../table/sort-value.ts";
import { type ConflictPolicy, failOnConflict } from "../transaction/conflict-policy.ts";
import { emptyTable } from "../values/client-rows.ts";

/** How a kind of store reaches the partitions of a table. @internal */
export interface PartitionOpener {
  readonly heap: HeapGuard | undefined;
  /** As `TableSource.partition`. */
  keyOf(number: number | undefined): string;
  /** Opens a partition. It has the columns and the definition that the operation expects. */
  open(key: string, table: Table): TableAccess;
  /** Runs a step for each key. A client sends the requests of all steps at once. */
  together<T>(keys: readonly string[], step: (key: string) => T): T[];
  noteRefusal(error: unknown): unknown;
}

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
  readonly #opener: PartitionOpener;
  readonly #opened = new Map<string, TableAccess>();

  /** @param keyColumn default: the key of the table */
  constructor(
    layout: PartitionLayout,
    { definition, schema }: Omit<TableMetadata, "keyColumn">,
    opener: PartitionOpener,
    keyColumn = keyNameOf(definition!.key),
  ) {
    this.layout = layout;
    this.table = emptyTable(layout.table, schema, definition, keyColumn);
    this.heap = opener.heap;
    this.#definition = definition!;
    this.#opener = opener;
  }

  get hasRules(): boolean {
    return this.#definition.rules !== undefined;
  }

  /** Each partition records its own reads, which include the definition. */
  noteRead(): void {}

  /** A write that may replace another one names its partition, and so does not come here. */
  noteRowType(): void {}

  noteRefusal(error: unknown): unknown {
    return this.#opener.noteRefusal(error);
  }

  rowIdOf(): number {
    return -1;
  }

  find(key: KeyValue, isLookup?: boolean): CellRow | undefined {
    const findIn = (open: TableAccess) => {
      const found = open.find(key, isLookup);
      return found === undefined ? undefined : cellsOf(open.table, found);
    };
    return this.#read(this.#numberOfKey(key), findIn).find((cells) => cells !== undefined);
  }

  mayHave(key: KeyValue): boolean {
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
      this.#open(this.#opener.keyOf(this.#numberOfKey(row.key!))).write(row, policy);
      return;
    }
    row.onConflict = "fail";
    const strict = policyOfPartitions(layout, policy);
    for (const open of this.partitions([...layout.keys.keys()])) open.write(row.copyWith({}), strict);
  }

  /** Opens all of them first, so that a write cannot stop at one whose definition has to be fetched. */
  partitions(numbers: readonly number[]): TableAccess[] {
    const keys = numbers.map((number) => this.layout.keys[number]!);
    return this.#opener.together(keys, (key) => this.#open(key));
  }

  /** @param number undefined for all partitions, or for one copy */
  #read<T>(number: number | undefined, step: (open: TableAccess) => T, within?: PartitionFilter): T[] {
    const { isCopied, keys } = this.layout;
    if (number !== undefined || isCopied) return [step(this.#open(this.#opener.keyOf(number)))];
    const wanted = within?.(this.layout)?.map((each) => this.#opener.keyOf(each)) ?? keys;
    return this.#opener.together(wanted, (key) => step(this.#open(key)));
  }

  #open(key: string): TableAccess {
    let open = this.#opened.get(key);
    if (open?.isCurrent !== true) {
      open = this.#opener.open(key, this.table);
      this.#opened.set(key, open);
    }
    return open;
  }

  #numberOfKey(key: KeyValue): number | undefined {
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
