/**
 * A table as a transaction on a cluster sees it by one key, for `KeyedTable`.
 *
 * If the transaction has changed at most rows by that key, the shard supplies single rows and ranges.
 * Otherwise the client reads the whole value, and applies the transaction's writes to it.
 */

import type { Row } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { type CellRow, keyMismatch, type PendingRow, type Table, withOwnRows } from "@khonsu/core/internal";
import {
  columnsOfKey,
  doRowsFit,
  emptyTable,
  encodeQuery,
  type HeapGuard,
  heapOfRows,
  type IndexQuery,
  type IndexRange,
  keyValueOf,
  type RowKey,
  rangeRead,
  type SomeRowType,
  sqlDefaultPositions,
  type TableAccess,
  type TableMetadata,
} from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import { WHOLE_TABLE } from "../../shard/tables/whole-table.ts";
import type { VersionIdentity } from "../../shard/transaction.ts";
import { ClientRows } from "../../values/client-rows.ts";
import type { Rows } from "../../values/rows.ts";
import { tableBy } from "../../values/stored-value.ts";
import type { ClusterState } from "../cluster-state.ts";
import { type IndexRead, IndexRows } from "../locks/read-ranges.ts";
import { isByRow, lastRowsOf, type WriteIntent, withLastRows } from "../write-intent.ts";
import { findRow, valueBelow } from "./find-row.ts";
import { certainOwnMetadata, ownMetadata } from "./own-metadata.ts";
import { writeToContinue } from "./own-tables.ts";
import { MissingRead, TableOperation } from "./table-operation.ts";

/** The heap that this many rows take is not worth a count of their range. */
export const UNCOUNTED_ROWS_MAX = 4096;
/** Fetching this many rows to count them costs less than a further request. */
const COUNTED_BY_FETCH_MAX = 64;
/** The same for each row that would have to be looked up by its key. */
const ROWS_PER_LOOKUP = 4;
/** A range is first fetched with so many rows beyond its limit, and then with so many times as many. */
const EXTRA_ROWS_MIN = 8;
const EXTRA_ROWS_GROWTH = 16;
/** A node accepts 1,024 keys in a request, which other reads may share. */
const LOOKUP_KEYS_MAX = 512;
/** For a whole transaction: each range read completes the rows again, whereas a table is fetched once. */
const COMPLETED_ROWS_MAX = 4096;
/** Each row that is kept for later reads by its key enlarges the commit. */
const SHORT_RANGE_ROWS_MAX = 16;

type FetchedRange = NonNullable<Awaited<ReturnType<ClusterState["tables"]["range"]>>>;

export class ShardTable implements TableAccess {
  readonly table: Table;
  readonly heap: HeapGuard;
  readonly hasRules: boolean;
  /** A shard may have to resolve a conflict, or to create the row again. */
  readonly writesWholeRows = true;
  buffer: ClientRows | undefined;
  readonly #operation: TableOperation;
  readonly #state: ClusterState;
  readonly #name: string;
  /** Whether `table` has the columns of the table, and not just those that the caller expects. */
  readonly #isKnown: boolean;
  readonly #wasAbsent: boolean;
  /** Whether the rows that other row types have written can be converted to the columns of `table`. */
  readonly #holdsEarlierRows: boolean;
  /** The columns that the caller expects, unless the table is known to exist. */
  readonly #newTableSchema: Schema | undefined;
  #written: WriteIntent | undefined;

  constructor(operation: TableOperation, name: string, keyColumn: string, schema: Schema) {
    const { state } = operation;
    const certain = certainOwnMetadata(state, name);
    const metadata = certain === null ? (operation.assumed ?? null) : certain;
    const actual = operation.schema;
    this.#written = state.writes.get(name);
    this.buffer = lastRowsOf(this.#written?.intent, keyColumn);
    const union = metadata === null ? this.buffer?.schemaWith(schema) : undefined;
    const isExpected = actual === undefined || (metadata !== null && metadata?.schema === actual);
    this.table = isExpected
      ? emptyTable(name, metadata?.schema ?? union ?? schema, metadata?.definition, keyColumn)
      : emptyTable(name, actual, undefined, keyColumn);
    this.hasRules = metadata?.definition?.rules !== undefined;
    this.#wasAbsent = metadata === undefined;
    this.#operation = operation;
    this.#state = state;
    this.heap = state.host;
    this.#name = name;
    this.#isKnown = metadata !== null || actual !== undefined;
    this.#holdsEarlierRows = this.#isKnown || union !== undefined;
    this.#newTableSchema = metadata ? undefined : schema;
  }

  get exists(): boolean {
    if (!this.#wasAbsent) return true;
    // Under read committed another transaction may have created the table since.
    return this.#operation.awaited("metadata", () => ownMetadata(this.#state, this.#name)) !== undefined;
  }

  get isCurrent(): boolean {
    return this.#written === this.#state.writes.get(this.#name);
  }

  /** A shard treats each read of rows as a read of the definition. */
  noteRead(): void {}

  /** TB-30: such a value is sent as null, which the shard could not tell from one that was given. */
  awaitDefaults({ schema }: SomeRowType, row: object): void {
    if (this.#isKnown || !schema.fields.some(({ name }) => (row as Row)[name] === undefined)) return;
    const [{ tables }, name] = [this.#state, this.#name];
    const hasDefaults = () => {
      const seen = tables.seen(name);
      return seen !== undefined && sqlDefaultPositions(seen.schema).length > 0;
    };
    if (tables.hasSeen(name) && !hasDefaults()) return;
    this.#operation.awaited("defaults", async () => {
      // A read would give a blind write of any other table a snapshot to conflict with.
      await tables.peek(name);
      if (hasDefaults()) await tables.metadata(name);
    });
  }

  /** The definition counts as read if the write has compared it with the row type (RW-23). */
  noteRowType({ hasOnlyKey }: SomeRowType): void {
    const state = this.#state;
    if (!hasOnlyKey && state.isolation === "serializable") state.tables.noteDefinitionRead(this.#name);
  }

  /** The callers record it, since opening the table can be refused too. */
  noteRefusal(error: unknown): unknown {
    return error;
  }

  rowIdOf(): number {
    return -1;
  }

  find(rowKey: RowKey, isLookup = false): CellRow | undefined {
    const key = keyValueOf(rowKey);
    const { keyColumn, schema } = this.table;
    // Only a committed row brings the constraints with it.
    const own = isLookup ? this.buffer?.find(key) : undefined;
    if (own !== undefined) awaitDefinition(this.#operation, this.#name);
    // No row is fetched for an own deletion, but the caller's arguments have to fit the table all the same.
    const isUnchecked = own !== undefined && own.cells === undefined && !this.#isKnown;
    const seen = isUnchecked ? this.#state.tables.seen(this.#name) : undefined;
    if (seen !== undefined) this.#expect(seen.schema);
    const found = this.#operation.awaited(typeof key === "string" ? `row ${key}` : key, () =>
      findRow(this.#state, this.#name, keyColumn, schema, key, isLookup),
    );
    this.#operation.checkLayout(this.#name, found === undefined);
    if (found !== undefined) this.#expect(found.schema);
    // The client has remembered a table that was dropped, so the operation has to declare it after all.
    else if (!this.#isKnown && this.#state.host.known.declared.delete(this.#name))
      throw new MissingRead(Promise.resolve());
    // A local replica answers within this attempt, whose table lacks the constraints that came with the row.
    const metadata = this.#isKnown ? undefined : certainOwnMetadata(this.#state, this.#name);
    if (
      metadata?.definition?.rules !== undefined ||
      metadata?.definition?.indexes.some(({ unique }) => unique)
    )
      this.#operation.restartWith(metadata.schema);
    return found?.cells;
  }

  mayHave(key: RowKey): boolean {
    const own = this.buffer?.find(key);
    if (own !== undefined) return own.cells !== undefined;
    const intent = this.#written?.intent;
    if (intent?.kind !== "put") return true;
    return (
      tableBy(intent.value, this.table.keyColumn, this.#name).cellsAt(keyValueOf(key), this.#name) !==
      undefined
    );
  }

  select(index: number, query: IndexQuery, isLookup = false): readonly CellRow[] {
    const buffer = this.#fittingBuffer();
    const found = this.#selectAtShard(index, query, buffer, isLookup);
    if (found !== undefined) return found;
    const whole = this.#wholeTable();
    if (Math.min(query.limit, whole.numRows) > UNCOUNTED_ROWS_MAX) {
      const rows = Math.min(query.limit, whole.count(query, this.#name, buffer));
      this.heap.checkHeap(
        heapOfRows(rows, whole.schema.fields.length, (whole.byteLength * rows) / whole.numRows),
      );
    }
    return whole.selectCells(query, this.#name, buffer);
  }

  count(index: number, range: IndexRange): number {
    const query = { ...range, isReverse: false, limit: Number.POSITIVE_INFINITY };
    const count = this.#count(index, query);
    this.#noteRange({ query, range, found: [] });
    return count;
  }

  #count(index: number, query: IndexQuery): number {
    const [state, name] = [this.#state, this.#name];
    const buffer = this.#fittingBuffer();
    const { definition, keyColumn } = this.table;
    const isUnchanged = this.#written === undefined || this.#written.intent.kind === "ensure";
    if (isUnchanged && definition !== undefined) {
      const found = this.#operation.awaited("count", () => state.tables.range(name, keyColumn, query, true));
      this.#operation.checkLayout(name);
      if (found !== undefined) {
        state.reads.rows.addQuery(name, keyColumn, encodeQuery(query));
        return found.count;
      }
    }
    // Under read committed, two requests may see different versions.
    const mayCorrect = buffer !== undefined && state.isolation !== "read-committed";
    const limit = mayCorrect ? COUNTED_BY_FETCH_MAX + ROWS_PER_LOOKUP * buffer.rows.length : query.limit;
    const fetched = this.#selectAtShard(index, { ...query, limit }, buffer, true)?.length;
    const count = fetched === limit ? this.#correctedCount(index, query, buffer!) : fetched;
    return count ?? this.#wholeTable().count(query, name, buffer);
  }

  /** The shard's count, with the transaction's rows in place of the committed ones that have their keys. */
  #correctedCount(index: number, query: IndexQuery, buffer: ClientRows): number | undefined {
    const [state, key, { table }] = [this.#state, this.#name, this];
    const { keyColumn, primary } = table;
    const { layout } = table.indexes[index]!;
    const unchanged = this.#operation.awaited("unchanged count", async () => {
      let count = (await state.tables.range(key, keyColumn, query, true))?.count;
      for (let first = 0; count !== undefined && first < buffer.rows.length; first += LOOKUP_KEYS_MAX) {
        const rows = buffer.rows.slice(first, first + LOOKUP_KEYS_MAX).flatMap((row) => row.key ?? []);
        // These rows are no reads of their own: they matter only as far as they are in the range.
        const { found } = await state.fetchCells({ key, keyColumn, rows, query: "" });
        count = found && count - found.rows.filter((cells) => layout.isInRange(query, cells)).length;
      }
      return count;
    });
    if (unchanged === undefined) return undefined;
    state.reads.rows.addQuery(key, keyColumn, encodeQuery(query));
    const own = withOwnRows({ table, snapshot: 0, buffer }, index, query, []);
    for (const cells of own) {
      const row = this.buffer!.find(primary.layout.keyOf(cells)!);
      if (row !== undefined) row.isReadBack = true;
    }
    return unchanged + own.length;
  }

  write(row: PendingRow, policy: ConflictPolicy): void {
    const [state, name] = [this.#state, this.#name];
    const { keyColumn } = this.table;
    const isReadCommitted = state.isolation === "read-committed";
    const isContinued = this.buffer?.hasColumnsOf(this.table) === true && this.isCurrent;
    if (!isContinued) this.#startBuffer(policy);
    else if (isReadCommitted || policy !== this.#written!.policy)
      state.setWrite(name, this.#written!.intent, policy);
    this.#written = state.writes.get(name);
    const buffer = this.buffer!;
    if (buffer.keyColumn !== keyColumn) buffer.useKey(keyColumn, state.writes);
    if (isReadCommitted && row.key !== null)
      row.baselines = buffer.find(row.key)?.baselines ?? state.baselines?.takeOfRow(name, keyColumn, row.key);
    if (row.onConflict === "ignore" && state.baselines?.hasUnknownChanges(name)) row.onConflict = "fail";
    buffer.write(row, state.writes);
    if (row.cells === undefined || this.#newTableSchema === undefined || buffer.newTableSchema) return;
    buffer.newTableSchema = this.#newTableSchema;
    if (state.writes.savepoints > 0) state.writes.onRollback(() => (buffer.newTableSchema = undefined));
  }

  /** Earlier rows with other columns are converted if that is possible, and else stay a step apart. */
  #startBuffer(policy: ConflictPolicy): void {
    const { table } = this;
    const metadata = certainOwnMetadata(this.#state, this.#name);
    if (metadata?.definition !== undefined && !table.isKeyedBy(metadata.keyColumn!))
      throw keyMismatch(this.#name, metadata.definition.key, columnsOfKey(table.keyColumn));
    const former = writeToContinue(this.#state, this.#name, table);
    const last = lastRowsOf(former, table.keyColumn);
    const continued = last?.hasColumnsOf(table)
      ? last
      : this.#holdsEarlierRows
        ? last?.convertedTo(table)
        : undefined;
    const { writes } = this.#state;
    if (continued !== undefined && continued !== last && writes.savepoints > 0) {
      // A rollback returns to the originals, and what was read of their copies stays read (IS-5).
      writes.onRollback(() => {
        last!.wasRestored = true;
        for (const [i, row] of last!.rows.entries()) row.isReadBack ||= continued.rows[i]!.isReadBack;
      });
    }
    this.buffer = continued ?? new ClientRows(table, table.keyColumn);
    const intent = withLastRows(former, this.buffer, continued !== undefined, this.#name);
    this.#state.setWrite(this.#name, intent, policy);
  }

  /** Undefined if the whole table has to be read. */
  #selectAtShard(
    index: number,
    query: IndexQuery,
    buffer: ClientRows | undefined,
    isLookup: boolean,
  ): readonly CellRow[] | undefined {
    const [state, name, { table }] = [this.#state, this.#name, this];
    const { definition, keyColumn, primary } = table;
    if (definition === undefined || buffer?.isPartial || !isByRow(this.#written?.intent, keyColumn))
      return undefined;
    const fetched = this.#fetchRange(query, buffer);
    if (fetched === undefined) return undefined;
    const { rows, version } = fetched;
    const found =
      buffer === undefined ? rows : withOwnRows({ table, snapshot: 0, buffer }, index, query, rows);
    if (query.limit === 0) return found;
    // A read that stopped at its limit depends only on the range up to its last row (TB-8).
    const end =
      found.length === query.limit ? table.indexes[index]!.layout.entryOf(found.at(-1)!) : undefined;
    const range = rangeRead(query, end);
    state.reads.rows.addQuery(name, keyColumn, encodeQuery({ ...query, ...range }));
    if (!isLookup) this.#noteRange({ query, range, found }, buffer);
    if (buffer === undefined && state.isolation !== "read-committed") {
      if (state.confinement?.partition !== undefined && !isLookup) this.#keepRows(found, version);
      return found;
    }
    for (const cells of found) {
      const key = primary.layout.keyOf(cells)!;
      const own = this.buffer?.find(key);
      if (own !== undefined) own.isReadBack = true;
      // A later write of the row is based on this read (RW-11).
      else if (state.isolation === "read-committed")
        state.noteRow(name, keyColumn, key, { version, found: undefined }, isLookup);
    }
    return found;
  }

  /**
   * The first committed rows of a query, and one more for each of them that the transaction has changed. Few
   * of its changes are usually in the range, so the limit rises only while they hide too many rows.
   */
  #fetchRange(query: IndexQuery, buffer: ClientRows | undefined): FetchedRange | undefined {
    const { definition, keyColumn, primary } = this.table;
    const changes = buffer?.rows.length ?? 0;
    // Each further request fetches the whole limit again.
    const least = Math.max(EXTRA_ROWS_MIN, Math.ceil(query.limit / ROWS_PER_LOOKUP));
    for (let extra = Math.min(changes, least); ; extra = Math.min(changes, extra * EXTRA_ROWS_GROWTH)) {
      const wider = { ...query, limit: query.limit + extra };
      const fetched = this.#operation.awaited(encodeQuery(wider), () =>
        this.#state.tables.range(this.#name, keyColumn, wider, false),
      );
      this.#operation.checkLayout(this.#name);
      if (fetched === undefined) return undefined;
      const { metadata, rows } = fetched;
      // Under read committed the definition may have changed since the query was built.
      if (metadata.definition !== definition) this.#operation.restartWith(metadata.schema);
      this.#expect(metadata.schema);
      if (extra === changes || rows.length < wider.limit) return fetched;
      const hidden = rows.filter((cells) => buffer!.find(primary.layout.keyOf(cells)!) !== undefined);
      if (hidden.length <= extra) return fetched;
    }
  }

  /** A call often goes on to change a row of a short range, which would take another request. */
  #keepRows(rows: readonly CellRow[], version: VersionIdentity): void {
    const { keyColumn, primary, schema } = this.table;
    if (this.#state.isReadOnly || rows.length > SHORT_RANGE_ROWS_MAX) return;
    for (const cells of rows) {
      const seen = { version, found: { schema, cells } };
      this.#state.noteRow(this.#name, keyColumn, primary.layout.keyOf(cells)!, seen, false);
    }
  }

  #noteRange(read: IndexRead, buffer?: ClientRows): void {
    const { isReadOnly, reads } = this.#state;
    if (!isReadOnly) reads.lockable.add(new IndexRows(this.#name, this.table, read, buffer));
  }

  #fittingBuffer(): ClientRows | undefined {
    const { buffer, table } = this;
    const fitting =
      buffer === undefined || doRowsFit(table.schema, buffer.schema) ? buffer : buffer.copyFor(table);
    return fitting?.isPartial === true ? this.#completed(fitting) : fitting;
  }

  /** A copy whose rows have the cells that their row types lack, if that spares a read of the whole table. */
  #completed(buffer: ClientRows): ClientRows {
    const [state, name, { table }] = [this.#state, this.#name, this];
    const { definition, keyColumn, schema } = table;
    // Under read committed, the rows and the range may be of different versions.
    if (state.isolation === "read-committed" || definition === undefined) return buffer;
    if (!isByRow(this.#written!.intent, keyColumn) || state.reads.getWhole(name) !== undefined) return buffer;
    if (buffer.rows.some(({ key }) => key === null)) return buffer;
    const complete = async (row: PendingRow): Promise<PendingRow> =>
      row.cells?.includes(undefined)
        ? row.copyWith({ cells: (await findRow(state, name, keyColumn, schema, row.key!, true))!.cells })
        : row;
    const rows = this.#operation.awaited("completed", () => {
      state.tables.completedRows += buffer.rows.length;
      return state.tables.completedRows > COMPLETED_ROWS_MAX
        ? undefined
        : Promise.all(buffer.rows.map(complete));
    });
    if (rows === undefined) return buffer;
    const copy = new ClientRows(table, keyColumn);
    copy.fill(rows);
    return copy;
  }

  /** The table below the buffer. All of it counts as read. */
  #wholeTable(): Rows {
    const { keyColumn } = this.table;
    const value = this.#operation.awaited("below", () => valueBelow(this.#state, this.#name, keyColumn));
    this.#operation.checkLayout(this.#name, value === undefined);
    if (value !== undefined) this.#expect(value.schema);
    return tableBy(value ?? this.table.rows.toBatch(), keyColumn, this.#name);
  }

  #expect(schema: Schema): void {
    if (!doRowsFit(this.table.schema, schema)) this.#operation.restartWith(schema);
  }
}

/** The number of rows after the transaction's own writes. @param metadata the result of `ownMetadata` */
export async function ownRowCount(
  state: ClusterState,
  key: string,
  metadata: TableMetadata | undefined,
): Promise<number | undefined> {
  const hasRanges =
    metadata?.definition !== undefined && isByRow(state.writes.get(key)?.intent, metadata.keyColumn!);
  if (!hasRanges || state.isolation === "read-committed") return (await state.value(key, true))?.numRows;
  const operation = new TableOperation(state);
  return operation.finish(() =>
    new ShardTable(operation, key, metadata.keyColumn!, metadata.schema).count(0, WHOLE_TABLE),
  );
}

/**
 * Fetches the definition that the transaction's write of a key may inherit, unless it is known (TB-2). Only
 * for calls that return a promise: a synchronous one must throw at once, so it cannot wait.
 *
 * @throws MissingRead
 */
export function awaitDefinition(operation: TableOperation, key: string): void {
  const { tables, writes } = operation.state;
  const write = writes.get(key);
  if (write === undefined || write.ownsDefinition === true || write.uploaded !== undefined) return;
  const isDeclared = () => tables.seen(key)?.definition !== undefined;
  if (tables.isKnown(key) || (tables.hasSeen(key) && !isDeclared())) return;
  operation.awaited("definition", async () => {
    await tables.peek(key);
    // A read of an absent key would give a blind write a baseline.
    if (isDeclared()) await tables.metadata(key);
  });
}
