/**
 * Builds the parts of a replica from the state of its disk. It checks which replica owns the disk, finds out
 * which entries are readable, and determines from which slot to apply.
 */

import { sameBallot } from "./ballot.ts";
import type { Checkpoint } from "./checkpoint/checkpoint.ts";
import type { Context } from "./context.ts";
import { invariant, PaxosError } from "./errors.ts";
import type { Recovered, RecoveredEntry } from "./log/acceptor-storage.ts";
import { isIntact } from "./log/checksum.ts";
import { Log } from "./log/log.ts";
import { isOmitted } from "./log/omitted-command.ts";
import { NO_SLOT, type Slot, slotAfter } from "./log/slot.ts";
import type { Configuration } from "./membership/configuration.ts";
import { isMember, problemOf } from "./membership/membership.ts";
import { type ReplicaOptions, type ResolvedOptions, resolveOptions } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { formatReplica } from "./replica-id.ts";
import { Acceptor } from "./replication/acceptor.ts";
import { Learner, type LearnerEvents } from "./replication/learner.ts";

/**
 * A replica without a readable checkpoint applies from slot 1 if at most this many slots are trimmed.
 * Otherwise it needs a checkpoint from a peer.
 */
const REPLAY_SLOTS_MAX = 2 ** 20;

export interface Parts {
  readonly context: Context;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly checkpoint: Checkpoint | undefined;
  readonly genesis: Configuration | undefined;
  /** Whether the disk was used before. */
  readonly restarted: boolean;
}

/** @throws PaxosError `KHONSU_INVALID_OPTION` or `KHONSU_IDENTITY_MISMATCH`. */
export function startUp(given: ReplicaOptions, recovered: Recovered, events: LearnerEvents): Parts {
  const options = resolveOptions(given);
  const genesis = genesisOf(options, recovered);
  const { self } = options;
  // An unreadable checkpoint is ignored: the replica applies from slot 1, or from a peer's checkpoint.
  const usable = recovered.preface === undefined ? undefined : recovered.checkpoint;
  const replays = usable === undefined && recovered.trimmed <= REPLAY_SLOTS_MAX;
  const log = new Log(replays ? NO_SLOT : recovered.trimmed);
  const context: Context = { self, options, outbox: new Outbox(self), log, now: 0, elapsed: 0 };
  const certain = certainThrough(recovered);
  const doubtful = fillLog(log, recovered, certain);
  const lostThrough = certain < recovered.decided ? recovered.decided : NO_SLOT;
  const acceptor = new Acceptor(context, recovered.promised, doubtful, certain, lostThrough);
  const learner = new Learner(context, genesis ?? recovered.checkpoint?.configuration, events);
  learner.decide(certain);
  if (usable !== undefined && recovered.preface !== undefined) learner.startFrom(usable, recovered.preface);
  return {
    context,
    acceptor,
    learner,
    checkpoint: usable,
    genesis,
    restarted: recovered.replica !== undefined,
  };
}

function genesisOf({ self, start }: ResolvedOptions, recovered: Recovered): Configuration | undefined {
  const name = formatReplica(self);
  if (recovered.replica !== undefined) {
    if (recovered.replica === self) return recovered.genesis;
    const owner = formatReplica(recovered.replica);
    throw new PaxosError(
      "KHONSU_IDENTITY_MISMATCH",
      `Cannot start replica ${name}: the disk belongs to ${owner}`,
    );
  }
  switch (start.kind) {
    case "restart":
      throw new PaxosError("KHONSU_IDENTITY_MISMATCH", `Cannot restart replica ${name}: the disk is empty`);
    case "join":
      return undefined;
    case "found": {
      const member = isMember(start.configuration, self) ? undefined : `${name} is not in it`;
      const problem = problemOf(start.configuration) ?? member;
      if (problem === undefined) return start.configuration;
      throw new PaxosError(
        "KHONSU_INVALID_OPTION",
        `Cannot bootstrap a group with this configuration: ${problem}`,
      );
    }
  }
}

/**
 * The decided index that this replica can report, which ends before the first unreadable entry.
 *
 * Later entries may be readable only here. If the replica reported them as decided, other members would wait
 * for entries that no member can send (PX-14).
 */
export function certainThrough({ checkpoint, decided, entries, preface }: Recovered): Slot {
  let certain = checkpoint === undefined || preface === undefined ? NO_SLOT : checkpoint.slot;
  for (const each of entries)
    if (certain < decided && each.slot === slotAfter(certain) && isReadable(each)) certain = each.slot;
  return certain;
}

function isReadable({ entry, slot }: RecoveredEntry): boolean {
  return entry !== undefined && (isOmitted(entry) || isIntact(entry, slot));
}

/** Fills the log. Returns the slots above the decided index whose accepted entry is unreadable (PX-14). */
function fillLog(log: Log, recovered: Recovered, certain: Slot): Slot[] {
  const doubtful: Slot[] = [];
  const { promised } = recovered;
  for (const each of recovered.entries) {
    const { ballot, entry, slot } = each;
    if (slot <= log.trimmed) continue;
    invariant(slot <= certain || !isOmitted(entry), "PX-25", "an entry that may be sent has its command");
    // The acceptor compares ballots by identity, so equal ballots must be the same object.
    if (isReadable(each)) log.set(slot, sameBallot(ballot, promised) ? promised : ballot, entry!);
    else if (slot > recovered.decided) doubtful.push(slot);
  }
  return doubtful;
}
