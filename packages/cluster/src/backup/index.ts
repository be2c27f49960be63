/**
 * Backup and restore of a whole cluster. A backup is one consistent snapshot in checksummed frames. Any
 * client with a session can create one. Start at `backup.ts`.
 */

export { type BackupSink, backup } from "./backup.ts";
export {
  type BackupManifest,
  type BackupOptions,
  type BackupProgress,
  backupFrames,
  tablesToBackUp,
} from "./backup-frames.ts";
export { type BackupValue, readValues, type SmallValue } from "./backup-values.ts";
export { type BackupEntry, readBackup, verifyBackup } from "./read-backup.ts";
export { type RestoreOptions, restore } from "./restore.ts";
export { openStoppedNode, type StoppedNode, type StoppedNodeOptions } from "./stopped-node.ts";
