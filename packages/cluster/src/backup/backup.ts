/**
 * Backs up a whole cluster: all keys at one snapshot, which is a state of the serial order (BK-1). Other
 * clients can read and write meanwhile. Memory holds one page of each shard and one frame.
 */
import { KhonsuError } from "@khonsu/core";
import type { ClusterSession } from "../session/cluster-session.ts";
import type { ClusterTransaction } from "../session/cluster-transaction.ts";
import {
  type BackupManifest,
  type BackupOptions,
  backupFrames,
  keysToBackUp,
  tablesToBackUp,
} from "./backup-frames.ts";
import { lacksRows, missingPartitionsText, partitionedTables } from "./partitioned-tables.ts";

export interface BackupSink {
  /** Accepts bytes, which are not modified afterwards. Resolves once the sink can accept more. */
  write(bytes: Uint8Array): Promise<void>;
}

/**
 * Writes all keys of a cluster at one snapshot to `sink`. The snapshot includes every commit that was
 * acknowledged to any client before the call. Shards keep it while it is read, up to
 * `retention.snapshotMaxMs`.
 *
 * @throws ClusterError `KHONSU_SNAPSHOT_TOO_OLD` if reading took too long; `KHONSU_UNAVAILABLE`
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if a table lacks partitions. `sink` has a valid backup of all
 *   other keys by then.
 * @throws the error of `sink`. The bytes written until then are an incomplete backup, which a reader detects.
 */
export async function backup(
  session: ClusterSession,
  sink: BackupSink,
  options: BackupOptions = {},
): Promise<BackupManifest> {
  const body = async (tx: ClusterTransaction) => {
    const tables = await tablesToBackUp(tx);
    const frames = backupFrames(keysToBackUp(tx), { snapshot: () => tx.snapshot ?? 0, ...options, tables });
    for (;;) {
      const { done, value } = await frames.next();
      if (done === true) return { manifest: value, tables };
      await sink.write(value);
    }
  };
  await session.catchUp();
  // The body runs once, because bytes in the sink cannot be taken back.
  const { manifest, tables } = await session.transact(body, { consistency: "snapshot", maxRetries: 0 });
  const missing = [...partitionedTables(tables).values()].filter(lacksRows).map(missingPartitionsText);
  if (missing.length === 0) return manifest;
  throw new KhonsuError("KHONSU_STORAGE_CORRUPT", `The backup is written, but ${missing.join(", and ")}`);
}
