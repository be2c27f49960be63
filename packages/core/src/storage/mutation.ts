/**
 * Turns the writes of a commit into mutations for the storage. If rows were only added, or changed by key,
 * the mutation has just those rows.
 */

import type { RecordBatch } from "apache-arrow";
import { DictionaryCounts } from "../arrow/dictionaries/dictionary-counts.ts";
import { canWiden } from "../arrow/dictionaries/index-types.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import type { ChangeRecord, RowChange } from "../engine/change-record.ts";
import type { TableWrite } from "../engine/row-buffer.ts";
import type { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { TableView } from "../engine/table-view.ts";
import { type CommittedTable, TableCommit } from "../engine/undo/table-history.ts";
import { type BatchValue, batchesOfContents, definitionOf, type Value } from "../engine/value.ts";
import { completeChanges } from "../engine/wide-columns.ts";
import { appendedChunks } from "../table/chunked-value.ts";
import { encodeDefinition } from "../table/definition.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import type { CommittedValue } from "../watch/watcher.ts";
import type { Mutation, RowsMutation } from "./storage.ts";

/**
 * Called within the commit.
 *
 * @param values those of the entries that are not dropped
 * @param takesRows whether the storage supports mutations of kind `rows`
 */
export function mutationsOf(
  entries: readonly Entry[],
  values: readonly (CommittedValue | undefined)[],
  takesRows: boolean,
): (Mutation | RowsMutation)[] {
  const mutations: (Mutation | RowsMutation)[] = [];
  for (const { key, base, result, rows, isDropped, isDerived } of entries) {
    if (isDropped) continue;
    const value = values[mutations.length];
    if (value === undefined) mutations.push({ kind: "delete", key });
    else if (!(value instanceof TableCommit))
      mutations.push(plainMutation(key, isDerived ? base : undefined, value));
    else if (takesRows) {
      const record = rows as TableWrite | undefined;
      mutations.push(new TableMutation(key, record?.table ?? (result as Table), value, record));
    } else mutations.push(wholeMutation(key, base, value));
  }
  return mutations;
}

/** A storage of this project logs `rowChanges` in place of the rows. */
export class TableMutation implements RowsMutation {
  readonly kind = "rows";
  readonly key: string;
  readonly table: TableView;
  readonly changes: RowsMutation["changes"];
  /** The table itself, of which a storage takes images. Later commits change it. */
  readonly source: Table;
  /** Undefined unless the commit has changed the table in place, and has kept its ordered dictionaries. */
  readonly #record: ChangeRecord | undefined;
  readonly #types: RowStore["types"];

  constructor(key: string, table: Table, commit: TableCommit, record: ChangeRecord | undefined) {
    this.key = key;
    this.table = new TableView(commit);
    this.source = table;
    // All rows of a key share their ordered dictionaries (AV-24).
    this.changes = commit.hasNewOrder ? undefined : this.table.changes();
    this.#record = commit.hasNewOrder ? undefined : record;
    this.#types = commit.table.rows.types;
  }

  /** The same as `table`, unless that was converted for a storage (AV-24). */
  get view(): TableView {
    return this.table;
  }

  rowChanges(): readonly RowChange[] | undefined {
    return this.#record && completeChanges(this.#record, this.#types);
  }
}

/** @param base the value from which `value` was computed */
function plainMutation(key: string, base: Value | undefined, value: BatchValue): Mutation {
  const added = base === undefined || base instanceof Table ? undefined : appendedChunks(base, value);
  if (added === undefined) return { kind: "put", key, chunks: batchesOfContents(value) };
  // Even if no row is new, the storage must record the commit that wrote the key.
  return {
    kind: "append",
    key,
    chunks: added.length > 0 ? added : [batchesOfContents(value)[0]!.slice(0, 0)],
  };
}

/** The dictionary values of the tables that have only grown since their last `put`. */
const countsOfRows = new WeakMap<RowStore, DictionaryCounts>();

/** For a storage that knows no row ids. */
function wholeMutation(
  key: string,
  base: Value | undefined,
  { table, oldRows, addedFrom, hasNewOrder }: TableCommit,
): Mutation {
  const { rows, definition } = table;
  const isAppend =
    addedFrom >= 0 && oldRows.length === 0 && !hasNewOrder && definitionOf(base) === definition;
  const added = isAppend ? rows.batchFrom(addedFrom) : undefined;
  if (added !== undefined && keepsIndexTypes(base!, table, added))
    return { kind: "append", key, chunks: [added] };
  countsOfRows.delete(rows);
  const chunks = rows.batches();
  return definition === undefined
    ? { kind: "put", key, chunks }
    : { kind: "put", key, chunks, definition: encodeDefinition(definition) };
}

/** All batches of a key have one schema, and new values may widen the index type of a dictionary (AV-24). */
function keepsIndexTypes(base: Value, { rows, schema }: CommittedTable, added: RecordBatch): boolean {
  if (!rows.hasDictionaries) return true;
  if (!sameSchema(base.schema, schema)) return false;
  if (!canWiden(schema)) return true;
  const counts = countsOfRows.get(rows) ?? new DictionaryCounts();
  counts.add(schema, countsOfRows.has(rows) ? added : rows.toBatch());
  countsOfRows.set(rows, counts);
  return counts.fit(schema) === schema;
}
