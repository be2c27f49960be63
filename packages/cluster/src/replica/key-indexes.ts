/**
 * An undeclared table gets the index of its key when a row is first read or changed, and the tree of that
 * index at the first range read. A restore also leaves a table that was replaced without its indexes. For a
 * large table the replica builds them in slices beforehand, once for all requests that wait (TB-16). It
 * unpacks the undo records for an old snapshot likewise. It changes no state.
 */
import { isKhonsuError, type Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { decodeQuery, type IndexRange, isSameKeyName, ownKeyOf, type Steps } from "@khonsu/core/tables";
import { NO_ITEMS } from "../protobuf/lists.ts";
import { loading } from "../shard/tables/index-rebuild.ts";
import { LARGE_BYTES } from "../shard/tables/precomputed.ts";
import type { KeyOperation, MergeStep, RowsRead, ShardTransaction, Write } from "../shard/transaction.ts";
import { indexingKeys } from "../shard/values/decode-chunks.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import type { Versions } from "../shard/versions.ts";
import { inSlices } from "../time/slices.ts";
import type { Rows } from "../values/rows.ts";
import { combiningForTable, isCopiedForTable, tableBy } from "../values/stored-value.ts";

/** A commit, or a validation of reads. */
type Examined = Pick<ShardTransaction, "guards" | "rows" | "snapshot"> & {
  readonly writes?: readonly Write[];
};

/** @internal */
export class KeyIndexes {
  readonly #runtime: Runtime;
  /** By value and by what is built. Undefined once the build has ended. */
  readonly #builds = new WeakMap<ShardValue, Map<string, Promise<void> | undefined>>();
  /** The trees that are being built, by table. A commit meanwhile would make them start again in one step. */
  readonly #sorting = new Map<string, Promise<void>>();

  /** By table. */
  readonly #unpacking = new Map<string, Promise<void>>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Resolves once the tables are indexed. Undefined if there is nothing to wait for. */
  forReads(
    reads: readonly RowsRead[],
    versions: Versions,
    at: CommitTimestamp,
  ): Promise<unknown> | undefined {
    let waiting: Promise<unknown> | undefined;
    for (const read of reads) {
      const value = versions.at(read.key, at)?.value;
      if (isLarge(value)) waiting = both(waiting, this.#forRead(value, read));
      waiting = both(waiting, this.#forUndo(read.key, value?.table?.revision));
    }
    return waiting;
  }

  /** Resolves once the undo logs of a transaction's tables reach back to its snapshot (TX-68). */
  forSnapshot(
    { guards, rows, snapshot, writes = NO_ITEMS }: Examined,
    versions: Versions,
  ): Promise<unknown> | undefined {
    if (snapshot >= versions.lastInstalled || snapshot < versions.gcThreshold) return undefined;
    let waiting: Promise<unknown> | undefined;
    let last: string | undefined;
    for (const { key } of rows ?? NO_ITEMS) {
      if (key !== last) waiting = both(waiting, this.#forChanges(key, versions, snapshot));
      last = key;
    }
    for (const { key, ranges, since } of guards ?? NO_ITEMS)
      if (ranges.length > 0 && since === undefined)
        waiting = both(waiting, this.#forChanges(key, versions, snapshot));
    for (const { key, operation } of writes) {
      if (operation.kind === "rows" && operation.steps.some(({ baseline }) => baseline !== undefined))
        waiting = both(waiting, this.#forChanges(key, versions, snapshot));
    }
    return waiting;
  }

  #forChanges(key: string, versions: Versions, since: CommitTimestamp): Promise<void> | undefined {
    let last: Promise<void> | undefined;
    for (const revision of versions.packedSince(key, since)) last = this.#forUndo(key, revision);
    return last;
  }

  #forUndo(key: string, revision: Rows["revision"] | undefined): Promise<void> | undefined {
    if (revision?.isPacked !== true) return undefined;
    // One request after another, because the later ones mostly find their records unpacked.
    const unpack = () => inSlices(this.#runtime, revision.unpacking()).catch(() => {});
    const all: Promise<void> = (this.#unpacking.get(key)?.then(unpack) ?? unpack()).then(() => {
      if (this.#unpacking.get(key) === all) this.#unpacking.delete(key);
    });
    this.#unpacking.set(key, all);
    return all;
  }

  /** Like `forReads`. */
  forWrites(writes: readonly Write[], versions: Versions): Promise<unknown> | undefined {
    let waiting: Promise<unknown> | undefined;
    for (const { key, operation } of writes) {
      if (operation.kind !== "merge" && operation.kind !== "rows") continue;
      const value = versions.newest(key)?.value;
      if (!isLarge(value) || value.definition !== undefined) continue;
      // An append makes another table, which would not get the index of this one.
      const isAppend = operation.kind === "merge" && operation.steps[0]!.keyColumn === undefined;
      const keyColumn = isAppend ? undefined : unindexedKeyOf(operation, value);
      if (keyColumn !== undefined) waiting = both(waiting, this.#forKeys(value, keyColumn));
      waiting = both(waiting, this.#sorting.get(key));
    }
    return waiting;
  }

  #forRead(value: ShardValue, read: RowsRead): Promise<void> | undefined {
    const { key, keyColumn } = read;
    if (value.definition !== undefined)
      return value.table?.isIndexed === true ? undefined : this.#build(value, "table", loading(value, key));
    if (read.rows.length > 0) return this.#forKeys(value, keyColumn);
    if (decodedBy(value, keyColumn)?.isIndexed === true) return undefined;
    const range = sortedRangeOf(read);
    if (range === undefined)
      return value.isDecoded || !value.isTable ? undefined : this.#build(value, "table", loading(value, key));
    const build = this.#build(value, `tree ${keyColumn}`, sorting(value, keyColumn, range));
    if (build === undefined) return undefined;
    // Several versions of the table may be sorted at once.
    const all: Promise<void> = both(this.#sorting.get(key), build)!.then(() => {
      if (this.#sorting.get(key) === all) this.#sorting.delete(key);
    });
    this.#sorting.set(key, all);
    return build;
  }

  #forKeys(value: ShardValue, keyColumn: string): Promise<void> | undefined {
    if (decodedBy(value, keyColumn)?.hasKeyIndex === true) return undefined;
    return this.#build(value, `keys ${keyColumn}`, indexing(value, keyColumn));
  }

  #build(value: ShardValue, name: string, steps: Steps<void>): Promise<void> | undefined {
    const builds = this.#builds.get(value) ?? new Map<string, Promise<void> | undefined>();
    if (!builds.has(name)) {
      const end = () => void builds.set(name, undefined);
      // The request meets the same error, and reports it.
      builds.set(name, inSlices(this.#runtime, steps).then(end, end));
      this.#builds.set(value, builds);
    }
    return builds.get(name);
  }
}

/** The first step of `operation` that finds rows by a key. */
export function keyedStepOf(
  operation: KeyOperation,
): Pick<MergeStep, "keyColumn" | "isDefaultKey"> | undefined {
  const steps = operation.kind === "merge" ? operation.steps : operation.kind === "rows" ? [operation] : [];
  return steps.find(({ keyColumn }) => keyColumn !== undefined);
}

/** The column by which `operation` first finds rows of an undeclared table. */
export function lookupKeyOf(operation: KeyOperation, value: ShardValue): string | undefined {
  const keyed = keyedStepOf(operation);
  return (keyed?.isDefaultKey === true ? ownKeyOf(value) : undefined) ?? keyed?.keyColumn;
}

/** Like `lookupKeyOf`, unless that column has its index. */
export function unindexedKeyOf(operation: KeyOperation, value: ShardValue): string | undefined {
  const keyColumn = lookupKeyOf(operation, value);
  if (keyColumn === undefined || !value.isDecoded || isCopiedForTable(value.decode())) return keyColumn;
  try {
    return tableBy(value.decode(), keyColumn, "").hasKeyIndex ? undefined : keyColumn;
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

function isLarge(value: ShardValue | undefined): value is ShardValue {
  return value !== undefined && value.byteLength >= LARGE_BYTES;
}

function decodedBy({ table }: ShardValue, keyColumn: string): Rows | undefined {
  return isSameKeyName(table?.keyColumn, keyColumn) ? table : undefined;
}

/** Undefined if the read needs no tree, like a count of all rows. */
function sortedRangeOf({ changedSince, isCountOnly, query }: RowsRead): IndexRange | undefined {
  if (!query || changedSince !== undefined) return undefined;
  try {
    const range = decodeQuery(query);
    return isCountOnly === true && range.low.values.length + range.high.values.length === 0
      ? undefined
      : range;
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

function* indexing(value: ShardValue, keyColumn: string): Steps<void> {
  const rows = yield* value.decoding();
  yield;
  yield* indexingKeys(rows, keyColumn);
}

function* sorting(value: ShardValue, keyColumn: string, range: IndexRange): Steps<void> {
  const rows = yield* value.decoding();
  yield* combiningForTable(rows);
  yield* tableBy(rows, keyColumn, "").sortingFor(range);
}

function both(
  a: Promise<unknown> | undefined,
  b: Promise<unknown> | undefined,
): Promise<unknown> | undefined {
  return a === undefined || b === undefined ? (a ?? b) : Promise.all([a, b]);
}
