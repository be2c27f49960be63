/**
 * Caches copies of tables in the engine. A column is loaded when a statement needs it, and stays until its
 * memory is needed. The newest copy of a key is updated with the changed rows (SQ-7).
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { type BatchTable, batchTableOf, type TableDifference } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchBytes } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import { INLINE_TABLE } from "../engine/protocol.ts";
import { type Column, columnsOf, sameColumns } from "./columns.ts";
import { engineColumns, selected } from "./engine-rows.ts";
import type { Snapshot } from "./snapshot.ts";
import { TableCopy } from "./table-copy.ts";
import { identityOf, type TableValue } from "./table-value.ts";

/** Uncached rows up to this size are sent with their statement, which saves three requests. */
const INLINE_BYTES_MAX = 2 ** 20;

interface Entry {
  readonly copy: TableCopy;
  /** Undefined if the copy is dropped after its last use. */
  identity: string | undefined;
  /** Set for a version of one key. */
  of: { readonly key: string; readonly version: number } | undefined;
  uses: number;
  /** Serializes the work on the copy. It rejects if the copy is invalid. */
  ready: Promise<void>;
}

/** A table that does not change until it is released. */
export interface Lease {
  /** The table expression for FROM. */
  readonly source: string;
  /** An expression for the position of a row. */
  readonly position: string;
  readonly columns: ReadonlySet<number>;
  /** Rows to send with the statement, and the SQL that creates their table. */
  readonly inline?: { readonly setup: string; readonly rows: Uint8Array } | undefined;
  release(): void;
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
   * @returns undefined if the caller has to read the rows and call `lease`
   */
  async follow(
    { tx, reads }: Snapshot,
    key: string,
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Lease | undefined> {
    reads?.push({ key });
    const table = batchTableOf(tx, key);
    const entry = table && (await this.#entryFor(table, key, columns));
    if (entry === undefined) return undefined;
    const isUsable = await entry.ready.then(
      () => wanted.every((column) => entry.copy.columns.includes(column)),
      () => false,
    );
    if (isUsable) return this.#leaseOf(entry);
    this.#release(entry);
    return undefined;
  }

  /** @param wanted the positions of the columns that the statement needs */
  async lease(value: TableValue, columns: readonly Column[], wanted: readonly number[]): Promise<Lease> {
    const { identity, of, batches } = value;
    const known = identity === undefined ? undefined : this.#entries.get(identity);
    const rows = batches.reduce((sum, batch) => sum + batch.numRows, 0);
    const entry = this.#use(known ?? this.#add(new TableCopy(this.#engine, rows), identity, of));
    const before = entry.ready;
    const loaded = before.then(() => entry.copy.load(batches, columns, wanted));
    // A copy stays valid if further columns cannot be loaded.
    entry.ready = loaded.catch(() => before);
    entry.ready.catch(() => {});
    try {
      await loaded;
      return this.#leaseOf(entry);
    } catch (error) {
      this.#release(entry);
      // A change that failed has removed the copy.
      if (entry === known && entry.identity === undefined) return this.lease(value, columns, wanted);
      throw error;
    }
  }

  /** As `lease`, for the only table of a statement whose rows are not cached. */
  async leaseOnce(value: TableValue, columns: readonly Column[], wanted: readonly number[]): Promise<Lease> {
    const [batch, other] = value.batches;
    const isOne = value.identity === undefined && wanted.length > 0 && other === undefined;
    if (!isOne || batch!.data.byteLength > INLINE_BYTES_MAX) return this.lease(value, columns, wanted);
    const setup = `CREATE TABLE "${INLINE_TABLE}" (${engineColumns(columns, wanted)});`;
    const inline = { setup, rows: batchBytes(selected(batch!, columns, wanted)) };
    // The ids of rows that are not committed do not begin at 0.
    const position = "row_number() OVER () - 1";
    return {
      source: `main."${INLINE_TABLE}"`,
      position,
      columns: new Set(wanted),
      inline,
      release: () => {},
    };
  }

  /** The caller must release the entry. */
  async #entryFor(table: BatchTable, key: string, columns: readonly Column[]): Promise<Entry | undefined> {
    const since = this.#newest.get(key)?.of?.version;
    const seen = await table.changesSince(since);
    if (seen === undefined || !sameColumns(columnsOf(seen.schema), columns)) return undefined;
    const { version, difference } = seen;
    const known = version === undefined ? undefined : this.#entries.get(identityOf(key, version));
    if (known !== undefined) return this.#use(known);
    // Another statement may have moved the copy meanwhile.
    const base = since === undefined ? undefined : this.#entries.get(identityOf(key, since));
    if (base === undefined || difference === undefined) return undefined;
    const rows: RecordBatch = toRecordBatch(difference.rows);
    if (!base.copy.canApply(difference, columns)) return undefined;
    return this.#advance(
      base,
      version === undefined ? undefined : { key, version },
      { ...difference, rows },
      columns,
    );
  }

  /** Changes the copy itself if nothing else needs it, and otherwise a second one. */
  #advance(base: Entry, of: Entry["of"], difference: TableDifference, columns: readonly Column[]): Entry {
    const isShared = base.uses > 0 || of === undefined;
    const copy = isShared ? new TableCopy(this.#engine, 0) : base.copy;
    if (isShared) this.#use(base);
    if (of !== undefined) this.#remove(base);
    const entry = this.#use(this.#add(copy, of && identityOf(of.key, of.version), of));
    const filled = isShared ? base.ready.then(() => copy.copyFrom(base.copy)) : base.ready;
    entry.ready = filled
      .finally(() => isShared && this.#release(base))
      .then(() => copy.apply(difference, columns))
      .catch((error: unknown) => {
        this.#remove(entry);
        throw error;
      });
    return entry;
  }

  #add(copy: TableCopy, identity: string | undefined, of: Entry["of"]): Entry {
    const entry: Entry = { copy, identity, of, uses: 0, ready: Promise.resolve() };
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
    if (--released.uses > 0) return;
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
