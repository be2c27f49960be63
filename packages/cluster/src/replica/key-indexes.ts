/**
 * An undeclared table gets the index of its key when a row is first read or changed. For a large table the
 * replica builds it in slices beforehand, once for all requests that wait (TB-16). It changes no state.
 */
import type { Runtime } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";
import { LARGE_BYTES } from "../shard/tables/precomputed.ts";
import type { RowsRead, Write } from "../shard/transaction.ts";
import { indexingKeys } from "../shard/values/decode-chunks.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import type { Versions } from "../shard/versions.ts";
import { inSlices } from "../time/slices.ts";

/** @internal */
export class KeyIndexes {
  readonly #runtime: Runtime;
  /** By value and key column. Undefined once the build has ended. */
  readonly #builds = new WeakMap<ShardValue, Map<string, Promise<void> | undefined>>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Resolves once the tables are indexed. Undefined if there is nothing to wait for. */
  forReads(reads: readonly RowsRead[], versions: Versions): Promise<unknown> | undefined {
    let waiting: Promise<unknown> | undefined;
    for (const { key, keyColumn, rows } of reads)
      if (rows.length > 0) waiting = both(waiting, this.#build(key, keyColumn, versions));
    return waiting;
  }

  /** Like `forReads`. */
  forWrites(writes: readonly Write[], versions: Versions): Promise<unknown> | undefined {
    let waiting: Promise<unknown> | undefined;
    for (const { key, operation } of writes) {
      const keyed = operation.kind === "merge" ? operation.steps[0] : operation.kind === "rows" && operation;
      if (keyed && keyed.keyColumn !== undefined)
        waiting = both(waiting, this.#build(key, keyed.keyColumn, versions));
    }
    return waiting;
  }

  #build(key: string, given: string, versions: Versions): Promise<void> | undefined {
    const value = versions.newest(key)?.value;
    if (value === undefined || value.definition !== undefined || value.byteLength < LARGE_BYTES)
      return undefined;
    if (value.table?.hasKeyIndex === true) return undefined;
    const keyColumn = value.keyColumn ?? given;
    const builds = this.#builds.get(value) ?? new Map<string, Promise<void> | undefined>();
    if (!builds.has(keyColumn)) {
      const end = () => void builds.set(keyColumn, undefined);
      // The request meets the same error, and reports it.
      builds.set(keyColumn, inSlices(this.#runtime, indexing(value, keyColumn)).then(end, end));
      this.#builds.set(value, builds);
    }
    return builds.get(keyColumn);
  }
}

function* indexing(value: ShardValue, keyColumn: string): Steps<void> {
  const rows = yield* value.decoding();
  yield;
  yield* indexingKeys(rows, keyColumn);
}

function both(
  a: Promise<unknown> | undefined,
  b: Promise<unknown> | undefined,
): Promise<unknown> | undefined {
  return a === undefined || b === undefined ? (a ?? b) : Promise.all([a, b]);
}
