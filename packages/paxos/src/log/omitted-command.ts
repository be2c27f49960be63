/**
 * An entry whose command is left on the disk (PX-25). A replica can start from such entries, because it needs
 * only their ids, checksums and sizes. The driver reads each command when the application is ready for it.
 */
import { isIntact } from "./checksum.ts";
import type { CommandEntry, DecidedEntry, Entry } from "./entry.ts";
import type { Slot } from "./slot.ts";

const NO_BYTES = new Uint8Array(0);

/** For a storage: the entry of slot `at` without its command. A damaged entry is returned as it is. */
export function withoutCommand(entry: Entry, at: Slot): Entry {
  if (entry.kind !== "command" || !isIntact(entry, at)) return entry;
  const { checksum, client, command, sequence } = entry;
  return { kind: "command", client, sequence, command: NO_BYTES, checksum, omittedBytes: command.length };
}

export function isOmitted(
  entry: DecidedEntry | undefined,
): entry is CommandEntry & { readonly omittedBytes: number } {
  return entry?.kind === "command" && entry.omittedBytes !== undefined;
}
