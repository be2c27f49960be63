/** The errors of commands, and the text that a failed command prints on standard error. */
import { codeOf, isError } from "@khonsu/core/errors";
import { printable } from "@khonsu/files/printable";

/** Advice for library errors, whose messages say what happened but do not know the options of commands. */
export const NEXT_STEPS: Readonly<Record<string, string>> = {
  KHONSU_CLUSTER_MISMATCH: "Give addresses of one cluster with --address",
  KHONSU_KEY_COLUMN_DUPLICATE: "Name a column that identifies the rows with --key-column",
  KHONSU_KEY_COLUMN_MISSING: "Name the key column of --upsert with --key-column",
  KHONSU_LISTEN_FAILED: "Choose another port or address, or stop the process that uses it",
  KHONSU_PROTOCOL_VERSION: "Install the same release here and on the nodes",
  KHONSU_RETRIES_EXHAUSTED: "Other clients write to the same keys: run the command again",
  KHONSU_SCHEMA_MISMATCH: "Give the types of the key's columns with --schema, or write to another key",
  KHONSU_STORAGE_CORRUPT:
    "Start a node whose shards have other replicas on an empty directory. Otherwise restore a backup. If one key of a --dir is unreadable, backup --skip-unreadable saves the others",
  KHONSU_STORAGE_LOCKED: "Stop the process that has the store open, or wait until it ends",
  KHONSU_UNAUTHENTICATED: "Give a valid token with --token-file or KHONSU_TOKEN",
  KHONSU_VERSION_MISMATCH: "Check the key with get and its version with scan --keys, then try again",
  KHONSU_WATCH_TOO_OLD: "Begin later, or without --from-timestamp",
};

/** A user request that cannot be carried out. The message says what failed and why. */
export class CommandError extends Error {
  override readonly name: string = "CommandError";
  /** A stable code, for errors that programs may want to recognise. */
  readonly code: string | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly code?: string }) {
    super(message, options);
    this.code = options?.code;
  }
}

/**
 * The message of an expected error with its causes, or the stack of an unexpected one. A cause that the
 * message already contains is omitted.
 */
export function describeFailure(error: unknown): string {
  // Messages may quote stored text. Line breaks are kept, because SQL errors and stacks have several lines.
  return failureText(error).split("\n").map(printable).join("\n");
}

function failureText(error: unknown): string {
  if (!isError(error)) return String(error);
  // The message of a failed call of the file system names the cause and the path.
  const code = codeOf(error) ?? ("syscall" in error && "path" in error ? "KHONSU_FILE_FAILED" : undefined);
  // The error is unexpected, so its stack is printed for a report.
  if (code === undefined && !isCommandError(error))
    return `KHONSU_INTERNAL: this is a bug in Khonsu, please report it with the following details\n${error.stack ?? error.message}`;
  // Attempts also run out while a shard is down, which no other client has caused.
  const isOutage = code === "KHONSU_RETRIES_EXHAUSTED" && error.message.endsWith("KHONSU_UNAVAILABLE");
  const advice = isOutage ? "A shard cannot be reached: khonsu status shows which" : NEXT_STEPS[code ?? ""];
  const next = isCommandError(error) ? undefined : advice;
  const what = next === undefined ? error.message : `${error.message}. ${next}`;
  const lines = [code === undefined ? what : `${code}: ${what}`];
  for (let cause = error.cause; isError(cause); cause = cause.cause) {
    const { message } = cause;
    if (!lines.some((line) => line.includes(message))) lines.push(`  ${message}`);
  }
  return lines.join("\n");
}

/** The demo may run from separate modules, which have another copy of the class. So this compares names. */
function isCommandError(error: Error): boolean {
  return error.name === "CommandError";
}
