/**
 * A value in a shard: Arrow IPC bytes in chunks, as they arrived. They are decoded only to merge rows, and
 * the decoded rows are cached. A value after an append shares the chunks of the previous value, and so does a
 * table after a row-level change (`table-chunks.ts`).
 *
 * Every replica has the same chunks, except that it replaces those of a table's purged versions with their
 * rows (`chunk-list.ts`). How the cached rows are split depends on the reads of a replica.
 */

import { isKhonsuError, KhonsuError } from "@khonsu/core";
import { type EncodedChange, finish, isSameKeyName, type Steps } from "@khonsu/core/tables";
import { decodeBatches, encodeBatches, hasDictionaries, type KeyValue } from "@khonsu/core/values";
import { violated } from "../../errors.ts";
import { mergeInSteps } from "../../values/merge-in-steps.ts";
import type { Rows } from "../../values/rows.ts";
import { findRows, keyColumnOf, keyedBy } from "../../values/rows-by-key.ts";
import { appendRows, chunksOf, rowCount, type StoredValue, toBatch } from "../../values/stored-value.ts";
import { HELD_ROWS_VERSION, LATEST_VERSION, ROWS_VERSION } from "../feature-versions.ts";
import { ReleasedValues } from "../legacy/released-values.ts";
import { RowError, wrapRowErrors, wrapRowErrorsInSteps } from "../row-error.ts";
import { decodeRows, keysOfChange, type Origin, partsOf, type RowsChange } from "../rows-change.ts";
import { encodeFound } from "../tables/found-rows.ts";
import { precomputed } from "../tables/precomputed.ts";
import type { ChangeMode, MergeBy } from "../transaction.ts";
import { ChunkList, type HeldRows } from "./chunk-list.ts";
import { type OnRows, plainDefinition, withChanges, withChunks } from "./decode-chunks.ts";
import type { PackedBytes } from "./shared-bytes.ts";
import {
  changeChunk,
  countWith,
  definitionChunk,
  formWith,
  hashWith,
  mergeChunk,
  readTableChunk,
  type TableChunk,
  type ValueForm,
} from "./table-chunks.ts";

/** A replica holds no second copy of a larger value. It shares the encoded rows only until a collection. */
const CACHED_BYTES_MAX = 2 ** 20;

/** Most versions never need theirs, because the undo log answers. */
const changedKeys = new WeakMap<ShardValue, ReadonlySet<KeyValue>>();

/** What `ShardValue.restated` needs to know of a value. */
export interface ValueState {
  readonly rows: Rows;
  readonly hash: number;
  /** The number of chunks before its changes. */
  readonly changedFrom: number;
  chunks(): ChunkList;
}

export class ShardValue {
  /** A function until they are needed. */
  #list: ChunkList | (() => ChunkList);
  /** The value before the last chunk. It is kept until this one is decoded. */
  #before: ShardValue | undefined;
  #decoded: StoredValue | undefined;
  /** The hash of the chunks in order. It is the same on every replica. */
  readonly hash: number;
  #byteLength = 0;
  readonly #form: ValueForm;
  /**
   * The chunks after this many are the row changes that produced this value from the previous version.
   * Undefined: the value was written as a whole.
   */
  #changedFrom: number | undefined = undefined;
  #rows: Uint8Array | WeakRef<Uint8Array> | undefined;
  #hasDictionaries: boolean | undefined;

  private constructor(
    list: ChunkList | (() => ChunkList),
    form: ValueForm,
    hash: number,
    decoded?: StoredValue,
  ) {
    this.#list = list;
    this.#form = form;
    this.hash = hash;
    this.#decoded = decoded;
  }

  /** @internal */
  get chunkList(): ChunkList {
    if (typeof this.#list === "function") this.#list = this.#list();
    return this.#list;
  }

  /**
   * `before` followed by a chunk.
   *
   * @internal
   * @param decoded the rows afterwards, if they are known
   */
  static following(
    before: ShardValue | undefined,
    last: Uint8Array,
    decoded?: StoredValue,
    chunk: TableChunk | undefined = readTableChunk(last),
  ): ShardValue {
    const count = countWith(before?.chunkCount ?? 0, chunk);
    const value = new ShardValue(
      new ChunkList(before?.chunkList, last, count, chunk?.kind === "change" ? chunk : undefined),
      formWith(before === undefined ? undefined : before.#form, chunk),
      hashWith(before?.hash, last, chunk),
      decoded,
    );
    value.#byteLength = value.table?.byteLength ?? (before?.byteLength ?? 0) + last.length;
    if (before === undefined) return value;
    if (decoded === undefined) value.#before = before;
    if (chunk?.kind !== "definition") value.#hasDictionaries = before.#hasDictionaries;
    // Otherwise each version that was read would keep its own copy of the table until it is purged.
    before.#rows = undefined;
    return value;
  }

  /** A table whose rows stand for all of its chunks (TX-49). @internal */
  static holding(held: HeldRows, count: number): ShardValue {
    const { definition, hash, keyColumn, rows } = held;
    const form = { keyColumn, definition, isTable: true, isWhole: false };
    return new ShardValue(ChunkList.holding(held, count), form, hash, rows);
  }

  /** Spares the decoding of the chunks, whose result a checkpoint has stored. @internal */
  restoreRows(rows: Rows): void {
    this.#decoded ??= rows;
    this.#before = undefined;
  }

  /** This table after other changes by its key. @internal */
  restated({ rows, hash, changedFrom, chunks }: ValueState): ShardValue {
    const value = new ShardValue(chunks, this.#form, hash, rows);
    value.#byteLength = rows.byteLength;
    value.#changedFrom = changedFrom;
    return value;
  }

  /**
   * Packs the changes of this table after `before`, and no longer keeps the chunks of that in memory.
   *
   * @internal
   * @returns false, with nothing done, unless only rows have changed
   */
  detachFrom(before: ShardValue, packed: PackedBytes): boolean {
    if (this.#form !== before.#form || this.#changedFrom !== before.chunkCount) return false;
    const { definition, hash, keyColumn } = before;
    this.chunkList.detach(before.chunkList, { rows: before.table!, keyColumn, hash, definition }, packed);
    return true;
  }

  /**
   * @param bytes the result of `encodeBatches`, which is not checked here
   * @throws RowError `KHONSU_STORAGE_CORRUPT` if they are a chunk that only a shard creates
   */
  static of(bytes: Uint8Array): ShardValue {
    if (readTableChunk(bytes) === undefined) return ShardValue.following(undefined, bytes);
    throw new RowError(new KhonsuError("KHONSU_STORAGE_CORRUPT", "Cannot write a part of a table"));
  }

  /** `base` followed by these chunks. Without a base there must be a chunk. */
  static ofChunks(chunks: readonly Uint8Array[], base?: ShardValue): ShardValue {
    if (base !== undefined) return chunks.length === 0 ? base : base.#with(chunks, base.chunkCount);
    const [first, ...rest] = chunks;
    if (first === undefined) throw violated("TX-2", "a value has at least one chunk");
    return ShardValue.following(undefined, first).continuedBy(rest);
  }

  /** This value with more of its own chunks, which arrive in several parts. */
  continuedBy(chunks: readonly Uint8Array[]): ShardValue {
    if (chunks.length === 0) return this;
    return this.#with(chunks, this.#form.isWhole ? this.chunkCount : this.#changedFrom);
  }

  #with(chunks: readonly Uint8Array[], changedFrom: number | undefined): ShardValue {
    let value: ShardValue = this;
    let isByKey = true;
    let from = changedFrom;
    for (const chunk of chunks) {
      const before = value;
      const read = readTableChunk(chunk);
      value = ShardValue.following(before, chunk, undefined, read);
      // The whole table replaces the previous version, so the chunks after it are changes.
      if (value.#form.isWhole) from = value.chunkCount;
      else isByKey &&= read?.kind === "change" && isSameKeyName(value.keyColumn, before.keyColumn);
    }
    if (isByKey && !value.#form.isWhole) value.#changedFrom = from;
    return value;
  }

  /**
   * `base` with rows added, or merged by a key column.
   *
   * @throws RowError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`,
   *   `KHONSU_UNSUPPORTED_TYPE`; `KHONSU_STORAGE_CORRUPT` if the rows are not a result of `encodeBatches`
   * @throws ClusterError `KHONSU_INVARIANT_VIOLATED` if the bytes of `base` have changed
   */
  static merge(
    base: ShardValue | undefined,
    rows: Uint8Array,
    by: MergeBy | undefined,
    key: string,
    mode: ChangeMode = { version: ROWS_VERSION },
    origin?: Origin,
  ): ShardValue {
    return finish(ShardValue.merging(base, rows, by, key, mode, origin));
  }

  /** Like `merge`, in steps. @internal */
  static *merging(
    base: ShardValue | undefined,
    rows: Uint8Array,
    by: MergeBy | undefined,
    key: string,
    mode: ChangeMode,
    origin?: Origin,
  ): Steps<ShardValue> {
    const added = wrapRowErrors(() => decodeRows(rows));
    yield;
    if (base === undefined) {
      const column = keyColumnFor(by, added, undefined);
      return ShardValue.following(
        undefined,
        rows,
        wrapRowErrors(() => appendRows(undefined, toBatch(added), column, key)),
      );
    }
    const before = yield* base.decoding();
    const column = keyColumnFor(by, added, before);
    const batch = wrapRowErrors(() => toBatch(added));
    const after = yield* wrapRowErrorsInSteps(mergeInSteps(before, batch, column, key));
    yield;
    const isAppended = rowCount(after) === rowCount(before) + batch.numRows;
    const isAsSent = column === undefined || (isAppended && origin === undefined);
    const chunk = isAsSent ? rows : mergeChunk({ keyColumn: column, put: rows, deleted: undefined, origin });
    if (mode.version >= HELD_ROWS_VERSION) return ShardValue.following(base, chunk, after);
    return released.merged(base, { rows, batch, keyColumn: column, chunk, after }, key, mode);
  }

  /**
   * `base` followed by a definition.
   *
   * @param table the rows of `base` under the new definition, verified
   * @param change how the definition and the columns were derived from those of `base`, if the columns
   * changed
   */
  static declared(base: ShardValue, table: Rows, change?: EncodedChange): ShardValue {
    const { keyColumn, definition } = table;
    const chunk = {
      keyColumn,
      definition: definition!,
      change: change?.change,
      columns: change?.rows ?? new Uint8Array(0),
    };
    return ShardValue.following(base, definitionChunk(chunk), table);
  }

  /**
   * `base` with individual rows changed. Undefined if rows are deleted from an absent value.
   *
   * @param changes at least one, all by one column
   * @throws RowError, ClusterError as thrown by `merge`
   */
  static change(
    base: ShardValue | undefined,
    changes: readonly RowsChange[],
    key: string,
    mode: ChangeMode = { version: LATEST_VERSION },
  ): ShardValue | undefined {
    return ShardValue.#version(base, changes, key, mode, undefined);
  }

  /**
   * TX-39: changes rows of this value, although later versions have changed others.
   *
   * @internal
   * @param changes by the key column of this value
   * @param later the values of the later versions in order, each `isByRow`
   * @param isSameVersion whether the result takes the place of this value, instead of following it
   * @returns the result, and then the new values of the later versions
   * @throws RowError, ClusterError as thrown by `merge`
   */
  changeBefore(
    later: readonly ShardValue[],
    changes: readonly RowsChange[],
    key: string,
    mode: ChangeMode,
    isSameVersion: boolean,
  ): ShardValue[] {
    const tables = this.#tablesAfter(later, changes, key, mode);
    let value = isSameVersion
      ? ShardValue.#changed(this, changes, key, mode, tables?.[0])!
      : ShardValue.#version(this, changes, key, mode, tables?.[0])!;
    if (isSameVersion) value.#changedFrom = this.#changedFrom;
    const values = [value];
    for (const [i, each] of later.entries()) {
      value = tables
        ? each.#onto(value, mode, tables[i + 1]!)
        : ShardValue.change(value, each.changes()!, key, mode)!;
      values.push(value);
    }
    return values;
  }

  /** The rows of the results of `changeBefore`; undefined if the later changes have to be applied again. */
  #tablesAfter(later: readonly ShardValue[], changes: readonly RowsChange[], key: string, mode: ChangeMode) {
    if (later.length === 0 || released.countsDictionaries(this, mode)) return undefined;
    const table = keyedBy(this.decode(), changes[0]!.keyColumn);
    const tables = later.map((value) => value.decode() as Rows);
    return wrapRowErrors(() => table?.changeBefore(tables, partsOf(changes), key));
  }

  /** The changes of this version after another value. @param rows their result */
  #onto(base: ShardValue, mode: ChangeMode, rows: Rows): ShardValue {
    const start = base.#withoutManyChanges(mode);
    const chunks = this.chunkList.after(this.#changedFrom!);
    let value = start;
    for (const chunk of chunks)
      value = ShardValue.following(value, chunk, chunk === chunks.at(-1) ? rows : undefined);
    value.#changedFrom = start.chunkCount;
    return value;
  }

  /** @param known the resulting rows, if they are computed already */
  static #version(
    base: ShardValue | undefined,
    changes: readonly RowsChange[],
    key: string,
    mode: ChangeMode,
    known: Rows | undefined,
  ): ShardValue | undefined {
    const isByKey = base !== undefined && isSameKeyName(base.keyColumn, changes[0]?.keyColumn);
    const start = isByKey ? base.#withoutManyChanges(mode) : base;
    const value = ShardValue.#changed(start, changes, key, mode, known);
    if (isByKey) value!.#changedFrom = start!.chunkCount;
    return value;
  }

  static #changed(
    base: ShardValue | undefined,
    changes: readonly RowsChange[],
    key: string,
    mode: ChangeMode,
    known?: Rows,
  ): ShardValue | undefined {
    if (
      changes.length !== 1 &&
      (changes.length === 0 || base === undefined || released.countsDictionaries(base, mode))
    )
      return changes.reduce((value, change) => ShardValue.#changed(value, [change], key, mode), base);
    const before = base?.decode();
    // The decision uses the rows of the vote, unless another commit comes before it.
    const rows =
      known ??
      precomputed<StoredValue>(changes, before, mode.isVote) ??
      wrapRowErrors(() => withChanges(before, changes, key));
    if (rows === undefined) return undefined;
    let value = base;
    for (let i = 0; i < changes.length; i++) {
      const { keyColumn, put, deleted, origin } = changes[i]!;
      const chunk = { kind: "change", keyColumn, put, deleted, origin } as const;
      value = ShardValue.following(
        value,
        changeChunk(chunk),
        i === changes.length - 1 ? rows : undefined,
        chunk,
      );
    }
    if (base !== undefined && released.countsDictionaries(base, mode))
      released.changed(base, value!, changes[0]!, key, mode);
    return value;
  }

  /**
   * The rows with these keys, as far as they exist: a result of `encodeBatches`.
   *
   * @throws RowError as thrown by `merge`
   */
  find(keys: readonly KeyValue[], keyColumn: string, key: string): Uint8Array {
    return wrapRowErrors(() =>
      encodeFound(findRows(this.decode(), keys, keyColumn, key), this.decode().schema),
    );
  }

  /** The column by which rows were last changed. Undefined: the value was written as a whole. */
  get keyColumn(): string | undefined {
    return this.#form.keyColumn;
  }

  /** A result of `encodeDefinition`. Undefined unless the table is declared. */
  get definition(): string | undefined {
    return this.#form.definition;
  }

  /** Whether some of the chunks are not Arrow streams. */
  get isTable(): boolean {
    return this.#form.isTable;
  }

  /** The size of the chunks, or of the rows of a table that was decoded when this value was made. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** Sets `byteLength` to what it was before a checkpoint, before this becomes a version. @internal */
  restoreSize(bytes: number): void {
    this.#byteLength = bytes;
  }

  get chunkCount(): number {
    return this.chunkList.count;
  }

  /** The chunks in order, at least one. */
  chunks(): readonly Uint8Array[] {
    return this.hasHeldRows ? [...this.chunkList] : this.chunkList.after(0);
  }

  /** Like `chunks`. Those that have to be encoded are encoded as they are consumed. @internal */
  eachChunk(): Iterable<Uint8Array> {
    return this.chunkList;
  }

  /** Whether some of the chunks have to be encoded. @internal */
  get hasHeldRows(): boolean {
    return this.isTable && this.chunkList.hasHeldRows;
  }

  /** Called when this becomes the value of a version. A vote has only checked its changes. @internal */
  install(): void {
    this.table?.install();
  }

  /** Called when no earlier version will be read any more. @internal */
  expireEarlier(): void {
    this.table?.expireEarlier();
  }

  /**
   * Like `decode`, for a client, which may change the rows and may be in the process of the replica.
   *
   * @internal
   */
  borrow(): StoredValue {
    const rows = this.decode();
    return keyColumnOf(rows) === undefined ? rows : (rows as Rows).borrowed();
  }

  /**
   * TX-49: frees the chunks of a table whose rows are decoded, if `next` continues them. This value must no
   * longer be that of a version, because its `changes` are lost.
   *
   * @internal
   * @param isNextPassed whether the GC threshold has passed `next`, so that it may lose its `changes` too
   */
  supersededBy(next: ShardValue, isNextPassed = false): void {
    if (next === this || next.bytesAfter(this) === undefined) return;
    // If `next` has a copy of the rows, these would stay beside it until a further commit is purged.
    const isCopy = next.table !== undefined && next.writesSince(this) === undefined;
    const holder = isNextPassed && isCopy ? next : this;
    const rows = holder.table;
    if (rows === undefined) return;
    const { definition, hash, keyColumn } = holder;
    holder.chunkList.replaceBy({ rows, keyColumn, hash, definition });
    holder.#changedFrom = undefined;
  }

  /** The rows of a table, if they are decoded and have a key. @internal */
  get table(): Rows | undefined {
    const rows = this.#decoded;
    return this.isTable && rows !== undefined && keyColumnOf(rows) !== undefined ? (rows as Rows) : undefined;
  }

  /**
   * The value as plain Arrow streams, as sent to clients. Chunks with dictionaries are combined here, because
   * clients before 0.1.0+3 cannot widen them.
   */
  rows(): readonly Uint8Array[] {
    const isAsStored =
      (!this.isTable || this.#form.isWhole) && (this.chunkCount === 1 || !this.usesDictionaries);
    if (isAsStored) return this.isTable ? this.chunks().map(rowsOfTable) : this.chunks();
    const streams = this.#streamsOfDeclared();
    if (streams !== undefined) return streams;
    // A table caches the batch that combines its rows, which would be a second copy of a large one.
    const isCombined = this.byteLength <= CACHED_BYTES_MAX || this.usesDictionaries;
    const known = this.#rows instanceof WeakRef ? this.#rows.deref() : this.#rows;
    const rows = known ?? encodeBatches(isCombined ? [toBatch(this.decode())] : chunksOf(this.decode()));
    if (known === undefined) this.#rows = rows.length <= CACHED_BYTES_MAX ? rows : new WeakRef(rows);
    return [rows];
  }

  /** The chunks before the last one, if they have all rows and the last one only declares them. */
  #streamsOfDeclared(): readonly Uint8Array[] | undefined {
    const { last } = this.chunkList;
    if (last === undefined || plainDefinition(last) === undefined || this.hasHeldRows) return undefined;
    const streams = this.chunks().slice(0, -1);
    const areAsStored = streams.every((chunk) => readTableChunk(chunk) === undefined);
    return areAsStored && (streams.length === 1 || !this.usesDictionaries) ? streams : undefined;
  }

  /** The chunks that follow those of `older`, if appends or changes produced this value from it. */
  chunksAfter(older: ShardValue): readonly Uint8Array[] | undefined {
    return this.chunkList.since(older.chunkList, older.hash);
  }

  /** The size of `chunksAfter`. @internal */
  bytesAfter(older: ShardValue): number | undefined {
    return this.chunkList.bytesSince(older.chunkList, older.hash);
  }

  /**
   * The row changes that produced this value from the previous version. Undefined: the value was written as a
   * whole.
   */
  changes(): readonly RowsChange[] | undefined {
    if (this.#changedFrom === undefined) return undefined;
    return this.chunkList.after(this.#changedFrom).map(readChange);
  }

  /** Whether there are `changes`. @internal */
  get isByRow(): boolean {
    return this.#changedFrom !== undefined;
  }

  /**
   * Tests whether a row was changed after an earlier version, by the undo log of the table. Undefined if the
   * log does not reach back to it, which differs between replicas.
   *
   * @internal
   * @param older all versions after it up to this one are `isByRow`
   */
  writesSince(older: ShardValue | undefined): ((row: KeyValue) => boolean) | undefined {
    const earlier = older?.table;
    return earlier && this.table?.writesSince(earlier);
  }

  /** The keys of the rows in `changes`. */
  changedKeys(): ReadonlySet<KeyValue> | undefined {
    if (this.isByRow && !changedKeys.has(this))
      changedKeys.set(this, new Set(this.changes()!.flatMap(keysOfChange)));
    return changedKeys.get(this);
  }

  /** @internal */
  get isDecoded(): boolean {
    return this.#decoded !== undefined;
  }

  /** The rows. They are decoded once and cached. */
  decode(): StoredValue {
    return this.#decoded ?? finish(this.decoding());
  }

  /** Like `decode`, in steps. @internal */
  *decoding(): Steps<StoredValue> {
    if (this.#decoded !== undefined) return this.#decoded;
    const earlier: ShardValue[] = [];
    let base: ShardValue | undefined = this.#before;
    for (; base !== undefined && base.#decoded === undefined; base = base.#before) earlier.push(base);
    let isOvertaken = false;
    // The versions of a table must be revisions of one chain, or reading one would revert the others.
    const steps = this.#decodingOnto(base, (rowsSoFar, chunksLeft) => {
      const value = earlier[chunksLeft - 1];
      if (value === undefined || keyColumnOf(rowsSoFar) === undefined) return rowsSoFar;
      isOvertaken = value.#decoded !== undefined;
      value.#before = undefined;
      value.#decoded ??= rowsSoFar;
      return value.#decoded;
    });
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      yield;
      // A read has decoded later versions meanwhile, and each further step would copy the table.
      if (isOvertaken || this.#decoded !== undefined) return yield* this.decoding();
    }
    this.#decoded ??= step.value;
    this.#before = undefined;
    return this.#decoded;
  }

  /**
   * Like `decode`, but caches nothing for a value that was only written, because decoded rows take memory.
   */
  peek(): StoredValue {
    const isKept = this.#decoded !== undefined || this.isTable;
    return isKept ? this.decode() : this.decodeAfresh();
  }

  /** Like `decode`, from the chunks alone. @internal */
  decodeAfresh(): StoredValue {
    return finish(this.#decodingOnto(undefined));
  }

  /** @param base is decoded, or undefined */
  *#decodingOnto(base: ShardValue | undefined, onRows?: OnRows): Steps<StoredValue> {
    const chunks = base === undefined ? this.chunks() : this.chunksAfter(base)!;
    try {
      return yield* withChunks(base === undefined ? undefined : base.#decoded, chunks, onRows);
    } catch (error) {
      // If the bytes are still those that were logged, every replica finds the same fault in them. Otherwise
      // only this replica is corrupt.
      if (hashOf(chunks, base?.hash) !== this.hash)
        throw violated("TX-2", "the bytes of a value have changed");
      // Replicas that have cached the decoded rows would vote differently from this one.
      if (this.isTable && isKhonsuError(error)) {
        throw violated("TX-41", `rows that were accepted cannot be combined again: ${error.message}`);
      }
      throw isKhonsuError(error) ? new RowError(error) : error;
    }
  }

  /** @internal */
  get usesDictionaries(): boolean {
    this.#hasDictionaries ??=
      this.#decoded === undefined
        ? startsWithDictionaries(this.chunkList)
        : hasDictionaries(this.#decoded.schema);
    return this.#hasDictionaries;
  }

  /** This value, or before `HELD_ROWS_VERSION` its compaction if there are many changes. */
  #withoutManyChanges({ version }: ChangeMode): ShardValue {
    return version >= HELD_ROWS_VERSION ? this : released.compacted(this, version);
  }
}

const released = new ReleasedValues<ShardValue>(ShardValue.following);

/** False for bytes that are not rows: the client reports these. */
function startsWithDictionaries([first]: Iterable<Uint8Array>): boolean {
  const read = readTableChunk(first!);
  if (read?.kind === "definition") return false;
  const rows = read?.kind === "table" ? read.rows : (read?.put ?? first!);
  try {
    return hasDictionaries(decodeBatches(rows)[0]!.schema);
  } catch (error) {
    if (isKhonsuError(error)) return false;
    throw error;
  }
}

function rowsOfTable(chunk: Uint8Array): Uint8Array {
  const read = readTableChunk(chunk);
  if (read?.kind !== "table") throw violated("TX-2", "a whole table consists only of table chunks");
  return read.rows;
}

function readChange(chunk: Uint8Array): RowsChange {
  const read = readTableChunk(chunk);
  if (read?.kind !== "change") throw violated("TX-2", "row changes consist only of change chunks");
  return read;
}

function hashOf(chunks: readonly Uint8Array[], start: number | undefined): number | undefined {
  return chunks.reduce<number | undefined>(
    (before, chunk) => hashWith(before, chunk, readTableChunk(chunk)),
    start,
  );
}

/** The key column to merge by. A default column is used only if both sides have it. */
function keyColumnFor(
  by: MergeBy | undefined,
  rows: StoredValue,
  base: StoredValue | undefined,
): string | undefined {
  if (by === undefined || by.isRequired) return by?.keyColumn;
  const has = (side: StoredValue) => side.schema.fields.some(({ name }) => name === by.keyColumn);
  return has(rows) && (base === undefined || has(base)) ? by.keyColumn : undefined;
}
