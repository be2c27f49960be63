/**
 * Advice for library errors. Their messages say what happened, but they do not know the options of commands.
 */
export const NEXT_STEPS: Readonly<Record<string, string>> = {
  KHONSU_CLUSTER_MISMATCH: "Give addresses of one cluster with --address",
  KHONSU_KEY_COLUMN_DUPLICATE: "Name a column that identifies the rows with --key-column",
  KHONSU_KEY_COLUMN_MISSING: "Name the key column of --upsert with --key-column",
  KHONSU_LISTEN_FAILED: "Choose another port or address, or stop the process that uses it",
  KHONSU_PROTOCOL_VERSION: "Install the same release here and on the nodes",
  KHONSU_RETRIES_EXHAUSTED: "Other clients write to the same keys: run the command again",
  KHONSU_SCHEMA_MISMATCH: "Give the types of the key's columns with --schema, or write to another key",
  KHONSU_STORAGE_CORRUPT:
    "Restore a backup. If one key of a --dir is unreadable, backup --skip-unreadable saves the others",
  KHONSU_STORAGE_LOCKED: "Stop the process that has the store open, or wait until it ends",
  KHONSU_UNAUTHENTICATED: "Give a valid token with --token-file or KHONSU_TOKEN",
  KHONSU_VERSION_MISMATCH: "Check the key with get and its version with scan --keys, then try again",
  KHONSU_WATCH_TOO_OLD: "Begin later, or without --from-timestamp",
};
