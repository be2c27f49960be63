/**
 * Caches copies of tables in the engine. A column is loaded when a statement needs it, and stays until its
 * memory is needed. The newest copy of a key is updated with the changed rows (SQ-7).
 */

import {
  type BatchTable,
  offeredInternalsOf,
  type TableDifference,
  type TableVersion,
} from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchBytes } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { Patch } from "../engine/protocol.ts";
import { type Column, columnsOf, sameColumns } from "./columns.ts";
import { engineColumns, PIECE_BYTES, selected } from "./engine-rows.ts";
import { type Lease, unionOf } from "./lease.ts";
import { changesAfter, type RecentChange, undoing, withChange } from "./recent-changes.ts";
import type { Snapshot } from "./snapshot.ts";
import { TableCopy } from "./table-copy.ts";
import { identityOf, type TableValue } from "./table-value.ts";

/** Uncached rows up to this size are sent with their statement, which saves three requests. */
const INLINE_BYTES_MAX = 2 ** 20;
/** A statement waits for others on its table about as long as a copy of the table would take. */
const [WAIT_MS, COPIED_BYTES_PER_MS] = [10, 2 ** 18];

interface Entry {
  copy: TableCopy;
  /** Undefined if the copy is dropped after its last use. */
  identity: string | undefined;
  /** Set for a version of one key. */
  of: { readonly key: string; readonly version: number } | undefined;
  uses: number;
  /** Serializes the work on the copy. It rejects if the copy is invalid. */
  ready: Promise<void>;
  recent: readonly RecentChange[];
  /** The positions of the rows that running queries have changed for themselves. */
  readonly patched: Set<number>;
  /** They are called after each release. */
  readonly waiting: Set<() => void>;
}

/** The copy that is closest to what a transaction sees. */
interface Found {
  readonly seen: TableVersion;
  readonly entry?: Entry;
  /** That of the entry, which may be later than the transaction's. */
  readonly version: number;
}

export class TableCache {
  readonly #engine: Engine;
  readonly #bytesMax: number;
  /** By identity, in the order of their last use. */
  readonly #entries = new Map<string, Entry>();
  /** The entry of each key with its highest version. */
  readonly #newest = new Map<string, Entry>();

  constructor(engine: Engine, bytesMax: number) {
    this.#engine = engine;
    this.#bytesMax = bytesMax;
  }

  /**
   * Builds the transaction's version of a key from a cached copy, loading at most the changed rows. That
   * counts as a read of the whole table.
   *
   * @param isQuery whether the lease may have `patches`
   * @returns undefined if the caller has to read the rows and call `lease`
   */
  async follow(
    { tx, reads }: Snapshot,
    key: string,
    columns: readonly Column[],
    wanted: readonly number[],
    isQuery = false,
  ): Promise<Lease | undefined> {
    reads?.push({ key });
    const table = offeredInternalsOf(tx).batchTable?.(key);
    const found = table && (await this.#find(table, key, columns));
    if (found === undefined) return undefined;
    const { entry, seen } = found;
    const changes = seen.own === undefined ? [] : [{ ...seen.own, rows: toRecordBatch(seen.own.rows) }];
    const isEarlier = found.version !== seen.version;
    try {
      const isReady = await entry?.ready.then(
        () => true,
        () => false,
      );
      const hasColumns = isReady && wanted.every((column) => entry!.copy.columns.includes(column));
      if (!isEarlier && changes.length === 0)
        return hasColumns ? this.#leaseOf(this.#use(entry!)) : undefined;
      // A copy without columns has no table that could be changed.
      const isUsable = hasColumns && entry!.copy.columns.length > 0;
      if (!isQuery || !changes.every(({ rows }) => sameColumns(columnsOf(rows.schema), columns)))
        return undefined;
      const undone = isUsable && isEarlier ? await undoingFor(entry!, seen) : undefined;
      if (isUsable && (!isEarlier || undone !== undefined))
        return await this.#patched(
          entry!,
          undone === undefined ? changes : [undone, ...changes],
          columns,
          wanted,
        );
      // The committed rows serve later statements too, unlike those of the transaction.
      const value = changes.length === 0 ? undefined : await committedValue(key, seen);
      if (value === undefined) return undefined;
      const loaded = await this.#load(value, columns, wanted.length === 0 ? [0] : wanted);
      return await this.#patched(loaded, changes, columns, wanted).finally(() => this.#release(loaded));
    } finally {
      if (entry !== undefined) this.#release(entry);
    }
  }

  /** A lease whose query changes the copy within a transaction of the engine. */
  async #patched(
    entry: Entry,
    differences: readonly TableDifference[],
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Lease | undefined> {
    const positions = differences.flatMap(({ updated, deleted }) => [...updated, ...deleted]);
    // The engine lets only one transaction at a time change a row.
    const isFree = () => positions.every((position) => !entry.patched.has(position));
    if (!isFree()) await waitFor(entry, isFree);
    if (!isFree()) return this.#changedCopy(entry, differences, columns, wanted);
    for (const position of positions) entry.patched.add(position);
    const lease = this.#leaseOf(this.#use(entry));
    const release = () => {
      for (const position of positions) entry.patched.delete(position);
      lease.release();
    };
    let patches: readonly Patch[] | undefined;
    try {
      patches = await entry.copy.patchesFor(differences, columns, wanted);
      // Another statement may have added columns meanwhile, which makes a new table.
      if (entry.copy.source !== lease.source) patches = undefined;
      return patches && { ...lease, columns: new Set(wanted), patches, release };
    } finally {
      if (patches === undefined) release();
    }
  }

  /** A copy for one statement. */
  async #changedCopy(
    base: Entry,
    differences: readonly TableDifference[],
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Lease | undefined> {
    const entry = this.#use(this.#add(new TableCopy(this.#engine, 0), undefined, undefined));
    try {
      await entry.copy.copyFrom(base.copy);
      for (const difference of differences) await entry.copy.apply(difference, columns);
      return wanted.every((i) => entry.copy.columns.includes(i))
        ? this.#leaseOf(this.#use(entry))
        : undefined;
    } finally {
      this.#release(entry);
    }
  }

  /** @param wanted the positions of the columns that the statement needs */
  async lease(value: TableValue, columns: readonly Column[], wanted: readonly number[]): Promise<Lease> {
    const { parts } = value;
    if (parts === undefined) return this.#leaseOf(await this.#load(value, columns, wanted));
    const leases = parts.map((part) => this.lease(part, columns, wanted));
    return (await unionOf(leases, wanted, parts.map(rowCountOf)))!;
  }

  /** The caller must release the entry. */
  async #load(value: TableValue, columns: readonly Column[], wanted: readonly number[]): Promise<Entry> {
    const { identity, of, batches } = value;
    const known = identity === undefined ? undefined : this.#entries.get(identity);
    const entry = this.#use(known ?? this.#add(new TableCopy(this.#engine, rowCountOf(value)), identity, of));
    const before = entry.ready;
    const loaded = before.then(() => entry.copy.load(batches, columns, wanted));
    // A copy stays valid if further columns cannot be loaded.
    entry.ready = loaded.catch(() => before);
    entry.ready.catch(() => {});
    try {
      await loaded;
      return entry;
    } catch (error) {
      this.#release(entry);
      // A change that failed has removed the copy.
      if (entry === known && entry.identity === undefined) return this.#load(value, columns, wanted);
      throw error;
    }
  }

  /** As `lease`, for rows that are not cached. @param table a name that no other one of the statement has */
  async leaseOnce(
    value: TableValue,
    columns: readonly Column[],
    wanted: readonly number[],
    table = "khonsu:rows",
  ): Promise<Lease> {
    const [batch, other] = value.batches;
    const isOne = (value.identity ?? value.parts) === undefined && wanted.length > 0 && other === undefined;
    if (!isOne || batch!.data.byteLength > INLINE_BYTES_MAX) return this.lease(value, columns, wanted);
    const setup = `CREATE TABLE "${table}" (${engineColumns(columns, wanted)});`;
    const inline = { setup, table, rows: batchBytes(selected(batch!, columns, wanted)) };
    // The ids of rows that are not committed do not begin at 0.
    const position = "row_number() OVER () - 1";
    return {
      source: `main."${table}"`,
      position,
      columns: new Set(wanted),
      inline,
      release: () => {},
    };
  }

  /** The caller must release the entry. */
  async #find(table: BatchTable, key: string, columns: readonly Column[]): Promise<Found | undefined> {
    for (;;) {
      const base = this.#newest.get(key);
      const seen = await table.changesSince(base?.of?.version);
      if (seen === undefined || !sameColumns(columnsOf(seen.schema), columns)) return undefined;
      const { version, difference } = seen;
      const known = this.#entries.get(identityOf(key, version));
      if (known !== undefined) return { seen, version, entry: this.#use(known) };
      const newest = this.#newest.get(key);
      if (newest !== undefined && newest.of!.version > version)
        return { seen, version: newest.of!.version, entry: this.#use(newest) };
      // Another statement has moved the copy closer to this version.
      if (newest !== undefined && newest !== base) continue;
      const rows = difference && toRecordBatch(difference.rows);
      if (newest === undefined || rows === undefined || rows.data.byteLength > PIECE_BYTES)
        return { seen, version };
      return {
        seen,
        version,
        entry: this.#advance(newest, { key, version }, { ...difference!, rows }, columns),
      };
    }
  }

  /** Changes the copy itself once its statements have ended. If they take long, it changes a second one. */
  #advance(
    base: Entry,
    of: NonNullable<Entry["of"]>,
    difference: TableDifference,
    columns: readonly Column[],
  ): Entry {
    const from = base.of!.version;
    this.#use(base);
    const entry = this.#use(this.#add(new TableCopy(this.#engine, 0), identityOf(of.key, of.version), of));
    const fill = async () => {
      try {
        await base.ready;
        if (base.uses > 1) await waitFor(base, () => base.uses === 1);
        this.#remove(base);
        if (base.uses > 1) await entry.copy.copyFrom(base.copy);
        else [entry.copy, base.copy] = [base.copy, entry.copy];
      } finally {
        this.#release(base);
      }
      entry.recent = withChange(base.recent, { from, rowsBefore: entry.copy.rows }, difference);
      await entry.copy.apply(difference, columns);
    };
    entry.ready = fill().catch((error: unknown) => {
      this.#remove(entry);
      throw error;
    });
    return entry;
  }

  #add(copy: TableCopy, identity: string | undefined, of: Entry["of"]): Entry {
    const entry: Entry = {
      copy,
      identity,
      of,
      uses: 0,
      ready: Promise.resolve(),
      recent: [],
      patched: new Set(),
      waiting: new Set(),
    };
    const newest = of && this.#newest.get(of.key);
    if (of !== undefined && (newest?.of?.version ?? 0) <= of.version) this.#newest.set(of.key, entry);
    return entry;
  }

  #use(entry: Entry): Entry {
    entry.uses++;
    if (entry.identity === undefined) return entry;
    this.#entries.delete(entry.identity);
    this.#entries.set(entry.identity, entry);
    return entry;
  }

  /** Later statements no longer find the entry. */
  #remove(entry: Entry): void {
    if (entry.identity !== undefined) this.#entries.delete(entry.identity);
    if (entry.of !== undefined && this.#newest.get(entry.of.key) === entry) this.#newest.delete(entry.of.key);
    entry.identity = entry.of = undefined;
  }

  #leaseOf(entry: Entry): Lease {
    const { source, position, columns } = entry.copy;
    return { source, position, columns: new Set(columns), release: () => this.#release(entry) };
  }

  /** Evicts unused copies, least recently used first, until the cache is within its limit. */
  #release(released: Entry): void {
    released.uses--;
    for (const check of released.waiting) check();
    if (released.uses > 0) return;
    if (released.identity === undefined) released.copy.drop();
    else released.copy.dropReplaced();
    let bytes = 0;
    for (const { copy } of this.#entries.values()) bytes += copy.bytes;
    for (const entry of this.#entries.values()) {
      if (bytes <= this.#bytesMax) return;
      if (entry.uses > 0) continue;
      bytes -= entry.copy.bytes;
      this.#remove(entry);
      entry.copy.drop();
    }
  }
}

function rowCountOf({ batches }: TableValue): number {
  return batches.reduce((sum, batch) => sum + batch.numRows, 0);
}

/** Resolves once the condition holds after a release of the entry, or after a limited time. */
function waitFor({ copy, waiting }: Entry, holds: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      waiting.delete(check);
      resolve();
    };
    const check = () => holds() && end();
    const timer = setTimeout(end, WAIT_MS + copy.bytes / COPIED_BYTES_PER_MS);
    waiting.add(check);
  });
}

async function committedValue(key: string, seen: TableVersion): Promise<TableValue | undefined> {
  const batches = (await seen.committed())?.map(toRecordBatch);
  if (batches === undefined || batches.length === 0) return undefined;
  const { version } = seen;
  return { schema: batches[0]!.schema, batches, identity: identityOf(key, version), of: { key, version } };
}

/** What turns the copy of a later version into the committed rows that the transaction sees. */
async function undoingFor({ copy, recent }: Entry, seen: TableVersion): Promise<TableDifference | undefined> {
  const changes = changesAfter(recent, seen.version);
  if (changes === undefined) return undefined;
  // The rows that are added again get ids which the transaction's own changes could not name.
  const { updated = [], deleted = [] } = seen.own ?? {};
  if ([...updated, ...deleted].some((position) => position >= changes[0]!.rowsBefore)) return undefined;
  const batches = await seen.committed();
  return batches && undoing(changes, batches.map(toRecordBatch), copy.rows);
}
