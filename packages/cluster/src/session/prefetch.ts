/**
 * The keys and rows that an attempt fetches before its body runs: those that the previous attempt has read.
 * Each round trip of a lock's holder delays all transactions that wait for the lock. A batch of calls
 * likewise fetches what its calls are known to need from another shard (AP-60).
 */
import { isSameKeyName } from "@khonsu/core/tables";
import { type AdvisoryLockRequest, LOCK_SHARD } from "../ports/advisory-lock-request.ts";
import type { LockResponse } from "../ports/messages.ts";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import type { RowsRead } from "../shard/transaction.ts";
import type { ClusterState, PrefetchedReads } from "./cluster-state.ts";
import type { SeenKey } from "./read-log.ts";
import { READS_MAX, withFormat } from "./row-requests.ts";

const KEYS_MAX = 64;

/** A result counts as read, and a failure is reported, only once the body asks for it. */
export class Prefetch implements PrefetchedReads {
  readonly #keys = new Map<string, Promise<SeenKey>>();
  readonly #rows: readonly RowsRead[];
  readonly #found: readonly Promise<FoundRows>[];

  /**
   * @param withLock the results for `rows`, if they came with the lock. The state has read nothing then.
   */
  constructor(
    state: ClusterState,
    keys: Iterable<string>,
    rows: readonly RowsRead[],
    withLock: LockResponse["prefetched"],
  ) {
    const isUsable = withLock !== undefined && state.adoptSnapshot(LOCK_SHARD, withLock.at, rows);
    this.#rows = rows;
    this.#found = rows.map((read, i) =>
      isUsable ? Promise.resolve(withLock.rows[i]!) : state.fetchRows(read),
    );
    for (const key of keys) {
      if (state.isolation === "read-committed" || this.#keys.size === KEYS_MAX) break;
      this.#keys.set(key, state.fetchKey(key));
    }
    for (const result of [...this.#found, ...this.#keys.values()]) result.catch(() => {});
  }

  get hasRows(): boolean {
    return this.#rows.length > 0;
  }

  key(key: string): Promise<SeenKey> | undefined {
    return this.#keys.get(key);
  }

  row(read: RowsRead): Promise<FoundRows> | undefined {
    return this.#found.find((_, i) => isSameRead(this.#rows[i]!, read));
  }
}

function isSameRead(a: RowsRead, b: RowsRead): boolean {
  const isAlike =
    a.key === b.key &&
    (a.query ?? "") === (b.query ?? "") &&
    a.isCountOnly === b.isCountOnly &&
    a.changedSince === b.changedSince &&
    a.rows.length === b.rows.length;
  // Unlike `===`, `includes` finds the key NaN.
  return (
    isAlike && isSameKeyName(a.keyColumn, b.keyColumn) && a.rows.every((row, i) => [row].includes(b.rows[i]!))
  );
}

/** One read for each row. */
export function rowsToPrefetch(former: ClusterState): readonly RowsRead[] {
  // A prefetch takes the snapshot early. That may have caused the conflict, if the body reads late.
  if (former.isolation === "read-committed" || former.prefetch?.hasRows) return [];
  const tables = former.reads.rows.of(() => true) ?? [];
  if (tables.reduce((count, { rows }) => count + rows.length, 0) > READS_MAX) return [];
  return tables.flatMap(({ key, keyColumn, rows }) =>
    rows.map((row) => withFormat({ key, keyColumn, rows: [row], query: "" })),
  );
}

/** TX-57: the rows come with the lock if its shard serves all reads, and so may choose the snapshot. */
export function prefetchWithLock(
  former: ClusterState,
  rows: readonly RowsRead[],
): AdvisoryLockRequest["prefetch"] {
  if (rows.length === 0) return undefined;
  const epoch = former.followKeys()?.epochOf(LOCK_SHARD);
  return former.reads.shards().every((shard) => shard === LOCK_SHARD) ? { rows, epoch } : undefined;
}
