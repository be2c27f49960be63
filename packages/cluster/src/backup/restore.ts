/**
 * Loads a backup into an empty cluster. It reads the backup twice: first to check that it is complete, then
 * to write some keys in each transaction. A restore that fails halfway leaves a part of the keys and reports
 * it. It can start again from the beginning, because writing a key again changes nothing (BK-3).
 *
 * A large value is written in pieces, each by a transaction of its own, while `LARGE_KEY` says so. Each piece
 * replaces the version of `LARGE_KEY` that the one before has written. So a piece of an earlier restore,
 * whose outcome was unknown, cannot be added later.
 */
import type { CommitTimestamp } from "@khonsu/core";
import { concatWidening, decodeBatches } from "@khonsu/core/values";
import { Table, tableFromArrays } from "apache-arrow";
import { ClusterError } from "../errors.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import type { ClusterTransaction } from "../session/cluster-transaction.ts";
import type { BackupManifest, BackupProgress } from "./backup-frames.ts";
import { PIECE_BYTES, piecesOf } from "./pieces.ts";
import { type BackupEntry, readBackup, verifyBackup } from "./read-backup.ts";

export interface RestoreOptions {
  /**
   * Whether this continues an earlier restore of the same backup, so that the cluster may have keys. Default:
   * false.
   */
  readonly resume?: boolean | undefined;
  /** The number of keys in one transaction. From 1. Default 200. */
  readonly keysPerTransaction?: number | undefined;
  /** The number of concurrent transactions. From 1. Default 4. */
  readonly transactionsMax?: number | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/**
 * Restores a backup. No other client may write meanwhile.
 *
 * @param open starts to read the backup from the beginning; called twice
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`, `KHONSU_RESTORE_NOT_EMPTY`: nothing was written
 * @throws any other error: a part may have been written; try again with `resume`
 */
export async function restore(
  session: ClusterSession,
  open: () => AsyncIterable<Uint8Array>,
  options: RestoreOptions = {},
): Promise<BackupManifest> {
  const manifest = await verifyBackup(open());
  if (options.resume !== true) await assertEmpty(session);
  const loader = new Loader(session, options);
  for await (const entries of readBackup(open())) await loader.add(entries);
  await loader.end();
  return manifest;
}

async function assertEmpty(session: ClusterSession): Promise<void> {
  const found = await session.transact(
    async (tx) => {
      for await (const [key] of tx.scan({ limit: 1 })) return key;
      return undefined;
    },
    { readOnly: true },
  );
  if (found === undefined) return;
  throw new ClusterError(
    "KHONSU_RESTORE_NOT_EMPTY",
    `Cannot restore: the cluster holds ${JSON.stringify(found)}. Restore into an empty one, or resume an earlier restore`,
  );
}

/** Present while a value is incomplete. */
const LARGE_KEY = "khonsu.restore";

/** Writes the entries, several transactions at a time. */
class Loader {
  readonly #session: ClusterSession;
  readonly #options: RestoreOptions;
  readonly #writing = new Set<Promise<void>>();
  #failure: unknown = undefined;
  #keys = 0;
  #bytes = 0;

  constructor(session: ClusterSession, options: RestoreOptions) {
    this.#session = session;
    this.#options = options;
  }

  async add(entries: readonly BackupEntry[]): Promise<void> {
    const { keysPerTransaction = 200, transactionsMax = 4 } = this.#options;
    const small = entries.filter(({ value }) => value.length <= PIECE_BYTES);
    for (const entry of entries) if (entry.value.length > PIECE_BYTES) await this.#writeLarge(entry);
    for (let at = 0; at < small.length; at += keysPerTransaction) {
      while (this.#writing.size >= transactionsMax) await Promise.race(this.#writing);
      this.#assertSound();
      const writing = this.#write(small.slice(at, at + keysPerTransaction)).catch((error: unknown) => {
        this.#failure ??= error;
      });
      this.#writing.add(writing);
      void writing.finally(() => this.#writing.delete(writing));
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.#writing);
    this.#assertSound();
  }

  #assertSound(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #write(entries: readonly BackupEntry[]): Promise<void> {
    const values = entries.map(({ key, value }) => [key, new Table(decodeBatches(value))] as const);
    // Two transactions with the same key write the same rows, so that either may win. This happens after an
    // unknown outcome.
    await this.#session.transact(
      (tx) => {
        for (const [key, value] of values) tx.write(key, value);
      },
      { onConflict: "replace" },
    );
    this.#count(entries);
  }

  async #writeLarge(entry: BackupEntry): Promise<void> {
    const { key, value } = entry;
    const [first, ...others] = piecesOf(concatWidening(decodeBatches(value)));
    let mark = await this.#mark(key, undefined, () => {});
    mark = await this.#mark(key, mark, (tx) => tx.write(key, first!));
    for (const rows of others) {
      mark = await this.#mark(key, mark, (tx) => tx.append(key, rows, { keyColumn: null }));
    }
    await this.#session.transact((tx) => tx.delete(LARGE_KEY, { ifVersion: mark }));
    this.#count([entry]);
  }

  /**
   * Replaces the mark in one transaction with `change`.
   *
   * @param before the version of the mark; undefined to begin anew
   * @returns the next version of the mark
   */
  async #mark(
    key: string,
    before: CommitTimestamp | undefined,
    change: (tx: ClusterTransaction) => void,
  ): Promise<CommitTimestamp> {
    let after = before;
    const options = before === undefined ? ({ onConflict: "replace" } as const) : { ifVersion: before };
    await this.#session.transact((tx) => {
      change(tx);
      tx.write(LARGE_KEY, tableFromArrays({ key: [key] }), options);
      tx.onCommit((timestamp) => {
        after = timestamp;
      });
    });
    return after!;
  }

  #count(entries: readonly BackupEntry[]): void {
    this.#keys += entries.length;
    this.#bytes += entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    this.#options.onProgress?.({ keys: this.#keys, bytes: this.#bytes });
  }
}
