import {
  completeRow,
  countInRange,
  entryOf,
  type Found,
  keyOf,
  type PendingRow,
  selectRows,
  type Table,
  type TableReader,
  withOwnRows,
} from "@khonsu/core/internal";
import {
  emptyTable,
  encodeQuery,
  type HeapGuard,
  heapOfRows,
  type IndexQuery,
  type IndexRange,
  keyValueOf,
  layoutOf,
  type RowKey,
  rangeRead,
  type SomeRowType,
  type TableAccess,
  type TableMetadata,
} from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import type { KeyValue } from "@khonsu/core/values";
import type { LocalLocks, LocalValue } from "../../ports/shard-access.ts";
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import type { RowsRead } from "../../shard/transaction.ts";
import type { ClientRows } from "../../values/client-rows.ts";
import type { Rows } from "../../values/rows.ts";
import type { ClusterState } from "../cluster-state.ts";
import { type IndexRead, IndexRows } from "../locks/read-ranges.ts";
import { isByRow, onlyRowsOf, type WriteIntent } from "../write-intent.ts";
import { LockedTable } from "./locked-table.ts";
import { ShardTable, UNCOUNTED_ROWS_MAX } from "./shard-table.ts";
import { MissingRead, TableOperation } from "./table-operation.ts";
import { metadataRead } from "./table-reads.ts";

/** A partial record has a limited size, and beyond it whole rows cost a shard less than partial ones. */
const PARTIAL_ROWS_MAX = 2048;

/** The table for one operation by its own key. Undefined if it has to be reached as by any client. */
export function localTable(state: ClusterState, name: string): LocalTable | undefined {
  if (!state.hasFinalSnapshot) return undefined;
  let table = state.localTables?.get(name) as LocalTable | undefined;
  if (table?.value.isKept() !== true) table = LocalTable.open(state, name);
  // TX-67: a version that may still change is read only while each access is tested for locks.
  if (table?.value.isFinal === false && state.confinement?.onWait === undefined) return undefined;
  return table?.begin() === true ? table : undefined;
}

/**
 * Lets the first operation of a reader find its table in this process too. A writer's may be blind, and must
 * then take no snapshot.
 *
 * @throws MissingRead
 */
export function awaitLocalSnapshot(state: ClusterState, name: string): void {
  if (state.snapshot !== undefined || !state.isReadOnly) return;
  const taking = state.takeLocalSnapshot(wholeTable(name));
  if (taking !== undefined) throw new MissingRead(taking);
}

function wholeTable(key: string): RowsRead {
  return { key, keyColumn: "", rows: [], query: WHOLE_TABLE_QUERY };
}

function lacksCells({ cells }: PendingRow): boolean {
  return cells?.includes(undefined) === true;
}

class LocalTable implements TableAccess {
  readonly exists = true;
  readonly isCurrent = true;
  readonly heap: HeapGuard;
  readonly value: LocalValue;
  readonly metadata: TableMetadata;
  /** These two hold for one operation. */
  table: Table;
  buffer: ClientRows | undefined = undefined;
  #snapshot = 0;
  #written: WriteIntent | undefined = undefined;
  readonly #state: ClusterState;
  readonly #name: string;
  readonly #rows: Rows;
  /** The table without rows, to which buffers belong. It keeps no version in memory. */
  readonly #columns: Table;
  readonly #operation: TableOperation;
  readonly #locks: LocalLocks | undefined;
  /** Set for an operation whose accesses have to be tested for locks. */
  #locked: LockedTable | undefined = undefined;
  #readRows: Map<KeyValue, unknown> | undefined = undefined;
  /** The revision of the buffer at which `#readRows` had all its rows that lack cells. */
  #notedAt = -1;

  private constructor(state: ClusterState, name: string, value: LocalValue, rows: Rows) {
    const { definition, keyColumn } = value.value;
    const found = { key: name, version: value.version, definition, keyColumn };
    this.metadata = state.tables.note(found, rows.schema);
    this.heap = state.host;
    this.value = value;
    this.#state = state;
    this.#name = name;
    this.#rows = rows;
    this.table = this.#columns = emptyTable(name, this.metadata.schema, this.metadata.definition, keyColumn!);
    this.#operation = new TableOperation(state);
    const { shards } = state.host;
    this.#locks = shards.locksOf?.(shards.placement.shardOf(name));
  }

  static open(state: ClusterState, name: string): LocalTable | undefined {
    const { host, tables } = state;
    if (host.shards.readLocally === undefined) return undefined;
    if (tables.isKnown(name) && tables.known(name)?.definition === undefined) return undefined;
    const value = state.readLocally(metadataRead(name));
    const rows = value?.value.definition === undefined ? undefined : value.value.table;
    if (rows === undefined) return undefined;
    if (!value!.isFinal && host.shards.locksOf === undefined) return undefined;
    const table = new LocalTable(state, name, value!, rows);
    // The transaction has now seen the marker, and goes to the partitions.
    if (layoutOf(name, table.metadata.definition) !== undefined) return undefined;
    state.localTables = (state.localTables ?? new Map()).set(name, table);
    return table;
  }

  /** Begins an operation. Returns false unless only rows were written. */
  begin(): boolean {
    const state = this.#state;
    const { keyColumn } = this.#columns;
    const written = state.writes.get(this.#name);
    if (written !== this.#written) {
      const buffer = onlyRowsOf(written?.intent);
      if (!isByRow(written?.intent, keyColumn) || buffer?.hasColumnsOf(this.#columns) === false) return false;
      this.#written = written;
      this.buffer = buffer;
      this.#notedAt = -1;
    }
    const reader = this.#rows.reader(this.#name);
    ({ table: this.table, snapshot: this.#snapshot } = reader);
    const { confinement } = state;
    const isTested = confinement?.onWait !== undefined && this.#locks?.mayConcern(this.#name) === true;
    this.#locked = isTested ? new LockedTable(this.#name, reader, this.#locks!, confinement) : undefined;
    state.lease.noteRead();
    return true;
  }

  get hasRules(): boolean {
    return this.metadata.definition!.rules !== undefined;
  }

  get writesWholeRows(): boolean {
    return (this.buffer?.rows.length ?? 0) >= PARTIAL_ROWS_MAX;
  }

  /** A shard treats each read of rows as a read of the definition. */
  noteRead(): void {}

  noteRowType(type: SomeRowType): void {
    this.#asClient().noteRowType(type);
  }

  /** Returns the error unchanged. The caller records its reads, since opening a table can fail too. */
  noteRefusal(error: unknown): unknown {
    return error;
  }

  rowIdOf(found: Found | undefined): number {
    return typeof found === "number" ? found : -1;
  }

  find(key: RowKey): Found | undefined {
    const own = this.buffer?.find(key);
    if (own !== undefined) own.isReadBack = true;
    // A row that lacks cells takes them from the committed row.
    if (own === undefined || lacksCells(own)) this.#noteRow(keyValueOf(key));
    if (own === undefined) return this.table.rowAt(key, this.#snapshot);
    return own.cells && completeRow(this.#rows.reader(this.#name), own);
  }

  mayHave(key: RowKey): boolean {
    return this.#asClient().mayHave(key);
  }

  select(index: number, query: IndexQuery, isLookup = false): readonly Found[] {
    const { buffer, table } = this;
    const found = selectRows(this.#rangeReader(), index, query, table.indexes[index]!.exactKeyOf(query));
    if (query.limit === 0) return found;
    if (found.length > UNCOUNTED_ROWS_MAX) {
      const bytes = (this.#rows.byteLength * found.length) / Math.max(found.length, this.#rows.numRows);
      this.heap.checkHeap(heapOfRows(found.length, table.schema.fields.length, bytes));
    }
    // A read that stopped at its limit depends only on the range up to its last row (TB-8).
    const end = found.length === query.limit ? entryOf(table, index, found.at(-1)!) : undefined;
    const range = rangeRead(query, end);
    this.#noteRange({ ...query, ...range });
    if (!isLookup) this.#noteLockable({ query, range, found, source: table }, buffer);
    if (buffer !== undefined) this.#noteReadBack(found);
    return found;
  }

  count(index: number, range: IndexRange): number {
    const query = { ...range, isReverse: false, limit: Number.POSITIVE_INFINITY };
    const reader = this.#rangeReader();
    this.#noteRange(query);
    this.#noteLockable({ query, range, found: [] }, undefined);
    if (this.buffer !== undefined) this.#noteReadBack(withOwnRows(reader, index, query, []));
    return countInRange(reader, index, range);
  }

  write(row: PendingRow, policy: ConflictPolicy): void {
    this.#locked?.checkWrite(row);
    this.#addKeyCells(row);
    // Row ids differ between replicas.
    row.seenRowId = -1;
    const isContinued = this.buffer !== undefined && policy === this.#written!.policy;
    if (isContinued && this.#written === this.#state.writes.get(this.#name)) {
      const buffer = this.buffer!;
      const isNoted =
        this.#notedAt === buffer.revision && (!lacksCells(row) || this.#readRows?.has(row.key!));
      buffer.write(row, this.#state.writes);
      if (isNoted) this.#notedAt = buffer.revision;
      return;
    }
    const client = this.#asClient();
    client.write(row, policy);
    this.#written = this.#state.writes.get(this.#name);
    this.buffer = client.buffer;
    this.#notedAt = -1;
  }

  /** An update has none, and a shard finds its row by them. */
  #addKeyCells(row: PendingRow): void {
    const { primary, rows } = this.table;
    const { positions } = primary.layout;
    const { cells, rowKey: key, seenRowId } = row;
    if (cells === undefined || cells[positions[0]!] !== undefined) return;
    const found =
      seenRowId >= 0
        ? seenRowId
        : (this.buffer?.find(key!)?.cells ?? this.table.rowAt(key!, this.#snapshot)!);
    const keyed = cells as unknown[];
    for (const at of positions) keyed[at] = typeof found === "number" ? rows.cell(found, at) : found[at];
  }

  #noteRange(range: IndexQuery): void {
    const query = encodeQuery(range);
    this.#locked?.checkRead([], query);
    this.#state.reads.rows.addQuery(this.#name, this.table.keyColumn, query);
  }

  #noteRow(key: KeyValue): void {
    this.#locked?.checkRead([key], "");
    this.#readRows ??= this.#state.reads.rows.rowsOf(this.#name, this.table.keyColumn, this.value.version);
    this.#readRows.set(key, undefined);
  }

  /** Whether an own row is in a range depends on the committed cells that it keeps, so these are read. */
  #rangeReader(): TableReader {
    const { buffer } = this;
    if (buffer?.isPartial === true && this.#notedAt !== buffer.revision) {
      for (const row of buffer.rows) if (row.key !== null && lacksCells(row)) this.#noteRow(row.key);
      this.#notedAt = buffer.revision;
    }
    return this.#rows.reader(this.#name, buffer);
  }

  #asClient(): ShardTable {
    const { keyColumn, schema } = this.#columns;
    return new ShardTable(this.#operation, this.#name, keyColumn, schema);
  }

  #noteLockable(read: IndexRead, own: ClientRows | undefined): void {
    const { isReadOnly, reads } = this.#state;
    if (!isReadOnly) reads.lockable.add(new IndexRows(this.#name, this.#columns, read, own));
  }

  #noteReadBack(found: readonly Found[]): void {
    for (const row of found) {
      // The transaction's own rows are never given by their ids.
      const own = typeof row === "number" ? undefined : this.buffer!.find(keyOf(this.table, row)!);
      if (own !== undefined) own.isReadBack = true;
    }
  }
}
