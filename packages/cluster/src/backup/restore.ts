/**
 * Loads a backup into an empty cluster. It reads the backup twice: first to check that it is complete, then
 * to write the keys in batches, one transaction each. A restore that fails halfway leaves some of the keys
 * and reports that. It can be restarted from the beginning, because rewriting a key changes nothing (BK-3).
 *
 * A large value is uploaded, so that each value appears atomically and with its definition (BK-4).
 */
import { type LoadOptions, loadRows, type TableDefinition } from "@khonsu/core/tables";
import { ClusterError } from "../errors.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import type { BackupManifest, BackupProgress } from "./backup-frames.ts";
import { type BackupValue, groupForRestore, readValues, type SmallValue } from "./backup-values.ts";
import { verifyBackup } from "./read-backup.ts";

export interface RestoreOptions {
  /**
   * Whether this resumes an earlier restore of the same backup, so that the cluster may have keys. Default:
   * false.
   */
  readonly resume?: boolean | undefined;
  /** The number of keys in one transaction. At least 1. Default 200. */
  readonly keysPerTransaction?: number | undefined;
  /** The number of concurrent transactions. At least 1. Default 4. */
  readonly transactionsMax?: number | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/**
 * Restores a backup. No other client may write meanwhile.
 *
 * @param open starts reading the backup from the beginning; called twice
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`, `KHONSU_RESTORE_NOT_EMPTY`: nothing was written
 * @throws any other error: some keys may have been written; retry with `resume`
 */
export async function restore(
  session: ClusterSession,
  open: () => AsyncIterable<Uint8Array>,
  options: RestoreOptions = {},
): Promise<BackupManifest> {
  const manifest = await verifyBackup(open());
  if (options.resume !== true) await assertEmpty(session);
  const loader = new Loader(session, options);
  const onEntry = (bytes: number): void => loader.noteRead(bytes);
  for await (const part of groupForRestore(
    readValues(open(), { onEntry }),
    options.keysPerTransaction ?? 200,
  )) {
    await (Array.isArray(part) ? loader.addSmall(part) : loader.addLarge(part));
  }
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

/** Writes the values, several transactions at a time. */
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

  noteRead(bytes: number): void {
    this.#bytes += bytes;
  }

  async addLarge(value: Exclude<BackupValue, SmallValue>): Promise<void> {
    const upload = await this.#session.upload(value.key, value.batches, { inlineBytes: 0 });
    await this.#session
      .transact((tx) => tx.load(upload, howToWrite(value.definition)))
      .finally(() => upload.drop());
    this.#count(1);
  }

  async end(): Promise<void> {
    await Promise.all(this.#writing);
    this.#assertNotFailed();
  }

  async addSmall(values: readonly SmallValue[]): Promise<void> {
    while (this.#writing.size >= (this.#options.transactionsMax ?? 4)) await Promise.race(this.#writing);
    this.#assertNotFailed();
    const writing = this.#write(values).catch((error: unknown) => {
      this.#failure ??= error;
    });
    this.#writing.add(writing);
    void writing.finally(() => this.#writing.delete(writing));
  }

  #assertNotFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #write(values: readonly SmallValue[]): Promise<void> {
    await this.#session.transact((tx) => {
      for (const { key, batch, definition } of values) loadRows(tx, key, batch, howToWrite(definition));
    });
    this.#count(values.length);
  }

  #count(keys: number): void {
    this.#keys += keys;
    this.#options.onProgress?.({ keys: this.#keys, bytes: this.#bytes });
  }
}

/**
 * Two transactions with the same key write the same rows, so that either may win. This happens after an
 * unknown outcome. The cluster has no other definitions, so a plain write is enough for an undeclared value.
 */
function howToWrite(definition: TableDefinition | undefined): LoadOptions {
  return { mode: definition === undefined ? "write" : "replace", definition, onConflict: "replace" };
}
