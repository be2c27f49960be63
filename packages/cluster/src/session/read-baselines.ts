/**
 * What the writes of a read committed transaction are based on (RW-11). It has no snapshot, so a write
 * conflicts with the commits since the program last read that key or row. A lookup, whose value the program
 * does not get, leaves the earlier read as the basis. Other isolation levels have none of this.
 */
import type { Baselines } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { WriteSet } from "@khonsu/core/transactions";
import type { KeyValue } from "@khonsu/core/values";
import type { KeyTable } from "../placement/placement.ts";
import type { ShardClient } from "../ports/shard-access.ts";
import { type Basis, isPresent, type ReadLog, type SeenKey } from "./read-log.ts";
import type { SeenRow } from "./row-reads.ts";
import { type Intent, replacesRows, type WriteIntent } from "./write-intent.ts";

interface BaselineOwner {
  readonly host: ShardClient;
  readonly reads: ReadLog;
  readonly writes: WriteSet<WriteIntent>;
  followKeys(): KeyTable | undefined;
}

export class ReadBaselines {
  readonly #tx: BaselineOwner;
  /** The keys of which the program may have seen a newer version than the one that writes are based on. */
  readonly #outdatedKeys = new Set<string>();
  /** The timestamp of the first read in each shard. */
  readonly #firstReadTimes = new Map<number, CommitTimestamp>();

  constructor(tx: BaselineOwner) {
    this.#tx = tx;
  }

  noteResponse(shard: number, at: CommitTimestamp): void {
    if (!this.#firstReadTimes.has(shard)) this.#firstReadTimes.set(shard, at);
  }

  firstReadTime(shard: number): CommitTimestamp | undefined {
    return this.#firstReadTimes.get(shard);
  }

  /** Records the read of a key. */
  addKey(key: string, seen: SeenKey, isLookup: boolean): void {
    const { reads } = this.#tx;
    const earlier = isLookup ? this.#lastReadOf(key) : "unread";
    if (earlier !== "unread" && (earlier === "not found" ? isPresent(seen) : earlier !== seen.version))
      this.#outdatedKeys.add(key);
    reads.addKey(key, seen);
    reads.restoreBasis(key, earlier);
  }

  /** Records the read of a row. */
  addRow(table: string, keyColumn: string, row: KeyValue, seen: SeenRow, isLookup: boolean): void {
    const { rows } = this.#tx.reads;
    rows.noteVersion(table, seen.version);
    if (isLookup && this.takeOfRow(table, keyColumn, row) !== undefined) return;
    if (isLookup && this.#lastReadOf(table) === "not found") return;
    rows.add(table, keyColumn, row, seen);
  }

  /** Own rows hide committed ones from a whole read. A rollback forgets which. */
  noteOwnRead(key: string): void {
    const { reads, writes } = this.#tx;
    if (writes.savepoints === 0 || !writes.get(key)) return;
    this.#tx.followKeys();
    const earlier = this.#lastReadOf(key);
    writes.onRollback(() => {
      if (earlier !== "unread" && earlier !== this.#lastReadOf(key)) this.#outdatedKeys.add(key);
      reads.restoreBasis(key, earlier);
    });
  }

  /** The basis of a write made at this moment (`WriteIntent.basis`). */
  ofWrite(key: string, intent: Intent): Basis | undefined {
    if (!replacesRows(intent)) return undefined;
    this.#tx.followKeys();
    return this.#lastReadOf(key);
  }

  /** Whether `ignore` might drop a row whose newest state the program has seen. */
  hasUnknownChanges(key: string): boolean {
    return this.#outdatedKeys.has(key);
  }

  /** Whether row writes to the table have their own baselines. */
  hasOfRows(table: string): boolean {
    return this.#tx.reads.rows.firstVersion(table) !== undefined;
  }

  /**
   * The baseline of a row change: the version of the table in which the row, or the whole table, was last
   * read. It also records whether that version is uncertain (`hasUnknownChanges`).
   */
  takeOfRow(table: string, keyColumn: string, row: KeyValue): Baselines | undefined {
    const { reads } = this.#tx;
    const whole = reads.get(table)?.version;
    const alone = reads.rows.get(table, keyColumn, row)?.version;
    // Any read by another key column may have returned the row.
    const byOtherKey = reads.rows.firstVersionByOtherKey(table, keyColumn);
    if (byOtherKey !== undefined) this.#outdatedKeys.add(table);
    const isRead = (whole ?? alone) !== undefined;
    const version = isRead ? Math.max(whole ?? 0, alone ?? 0) : byOtherKey;
    // A scan that missed the table is older still.
    if (version === undefined || (!isRead && this.#lastReadOf(table) === "not found")) return undefined;
    return { row: version, table: version };
  }

  #lastReadOf(key: string): Basis {
    const { host, reads } = this.#tx;
    const basis = reads.basisOf(host.shards.placement.shardOf(key), key);
    return basis === "unread" ? (reads.rows.firstVersion(key) ?? basis) : basis;
  }
}
