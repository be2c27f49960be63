/** Creates the entries that a leader proposes. Each entry gets the checksum for its slot. */

import type { Configuration } from "../membership/configuration.ts";
import { entryChecksum } from "./checksum.ts";
import type { CommandEntry, MembershipEntry, NoOpEntry, Proposal } from "./entry.ts";
import type { Slot } from "./slot.ts";

/** A no-op for slot `at`. */
export function noOp(at: Slot): NoOpEntry {
  return { kind: "noop", checksum: entryChecksum({ kind: "noop" }, at) };
}

export function sealCommand({ client, sequence, command }: Proposal, at: Slot): CommandEntry {
  const checksum = entryChecksum({ kind: "command", client, sequence, command }, at);
  return { kind: "command", client, sequence, command, checksum };
}

export function sealMembership(configuration: Configuration, at: Slot): MembershipEntry {
  return {
    kind: "membership",
    configuration,
    checksum: entryChecksum({ kind: "membership", configuration }, at),
  };
}
