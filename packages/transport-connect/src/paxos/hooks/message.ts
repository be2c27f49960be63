/** Converts the two messages whose types in `@khonsu/paxos` have another shape than their fields. */

import { NO_BYTES } from "@khonsu/cluster/wire";
import type { Configuration, Entry, QuorumSizes } from "@khonsu/paxos";
import { malformed } from "../../wire/malformed.ts";

/** The fields of all kinds of entries. Those that a kind lacks are zero. */
interface EntryMessage {
  readonly kind: "command" | "no-op" | "membership";
  readonly checksum: number;
  readonly client: number;
  readonly sequence: number;
  readonly command: Uint8Array;
  readonly membership: Configuration | undefined;
}

export function toEntry({ kind, checksum, client, sequence, command, membership }: EntryMessage): Entry {
  if (kind === "command") return { kind, client, sequence, command, checksum };
  if (kind === "no-op") return { kind: "noop", checksum };
  if (membership === undefined) throw malformed("a membership entry has no configuration");
  return { kind, configuration: membership, checksum };
}

export function fromEntry(entry: Entry): EntryMessage {
  const { checksum } = entry;
  if (entry.kind === "command") {
    const { client, sequence, command } = entry;
    return { kind: "command", checksum, client, sequence, command, membership: undefined };
  }
  const kind = entry.kind === "noop" ? "no-op" : entry.kind;
  const membership = entry.kind === "membership" ? entry.configuration : undefined;
  return { kind, checksum, client: 0, sequence: 0, command: NO_BYTES, membership };
}

interface ConfigurationMessage {
  readonly voters: readonly number[];
  readonly learners: readonly { readonly replica: number; readonly promote: boolean }[];
  readonly retired: readonly number[];
  readonly quorums: QuorumSizes | undefined;
}

export function toConfiguration(message: ConfigurationMessage): Configuration {
  return { ...message, quorums: message.quorums ?? "majority" } as Configuration;
}

export function fromConfiguration(configuration: Configuration): ConfigurationMessage {
  const { quorums } = configuration;
  return { ...configuration, quorums: quorums === "majority" ? undefined : quorums };
}
