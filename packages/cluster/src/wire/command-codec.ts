/** Encodes and decodes the entries of a shard's log (proto/khonsu/shard/v1/entry.proto). */

import { ClusterError } from "../errors.ts";
import { decode, encode } from "../protobuf/fields.ts";
import type { Command } from "../shard/command.ts";
import { Entry } from "./gen/entry.ts";

/** @throws RangeError for keys or column names that are not well-formed strings */
export function encodeCommand(command: Command): Uint8Array {
  return encode(Entry, command);
}

/**
 * Decodes a command. Byte arrays in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_ENTRY_MALFORMED` if the bytes are not an entry; `KHONSU_ENTRY_UNSUPPORTED` if
 * a later version wrote them. Nothing else is thrown, whatever the bytes are.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  return decode(Entry, bytes);
}

/**
 * Encodes a command that is to be proposed. In the log, an entry that cannot be decoded would stop every
 * replica, and no decoder has checked the parts that come from a session on the leader's node.
 *
 * @param decoded gets what the check has decoded, by the result
 * @throws ClusterError as `decodeCommand`
 */
export function encodeChecked(command: Command, decoded?: WeakMap<Uint8Array, Command>): Uint8Array {
  const bytes = encodeCommand(command);
  const checked = decodeCommand(bytes);
  decoded?.set(bytes, checked);
  return bytes;
}

/**
 * Checks that the command is for this shard. The home shard of a transaction gets no prepare, because its
 * commit is its vote. The leader checks before it proposes: a wrong command in the log would stop every
 * replica.
 *
 * @throws ClusterError `KHONSU_ENTRY_MALFORMED` if it is for another shard
 * @internal
 */
export function assertAddressed(command: Command, shard: number): void {
  const isAddressed =
    command.kind === "prepare"
      ? command.participants.includes(shard) && command.id.home !== shard
      : (command.kind !== "commit" && command.kind !== "acknowledge") || command.id.home === shard;
  if (isAddressed) return;
  throw new ClusterError(
    "KHONSU_ENTRY_MALFORMED",
    `Cannot propose: a ${command.kind} for another shard than ${shard}`,
  );
}
