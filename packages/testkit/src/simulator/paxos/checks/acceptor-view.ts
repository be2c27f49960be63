// The true contents of a replica's disk, recorded from outside as records become durable. Checks compare the
// replica's messages with it. The code under test never sees it.

import type { Ballot, DurableRecord, Entry } from "@khonsu/paxos";

/** The durable contents of one slot. */
export interface DurableEntry {
  readonly ballot: Ballot;
  readonly identity: string;
  /** Whether the entry was learned as decided, rather than accepted. */
  readonly learned: boolean;
}

export interface AcceptorView {
  promised: Ballot | undefined;
  readonly slots: Map<number, DurableEntry>;
  decided: number;
  checkpoint: number;
  trimmed: number;
}

export function newAcceptorView(): AcceptorView {
  return { promised: undefined, slots: new Map(), decided: 0, checkpoint: 0, trimmed: 0 };
}

/**
 * Returns -1, 0 or 1 as `one` is below, equal to or above `other`. It is separate from the product's
 * function, so that the check does not depend on the code that it checks.
 */
export function compare(one: Ballot, other: Ballot): number {
  return (
    Math.sign(one.round - other.round) ||
    Math.sign(one.priority - other.priority) ||
    Math.sign(one.replica - other.replica)
  );
}

/** A text that identifies the effect of an entry. Equal entries have equal texts. */
export function identityOf(entry: Entry): string {
  if (entry.kind === "noop") return "no-op";
  if (entry.kind === "membership") return `membership ${JSON.stringify(entry.configuration)}`;
  return `command ${entry.client}.${entry.sequence} ${digest(entry.command)}`;
}

export function digest(bytes: Uint8Array): string {
  let hash = 0x811c9dc5;
  for (let at = 0; at < bytes.length; at += 1) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return (hash >>> 0).toString(16);
}

/** Applies a record that has become durable. A record has at most one accepted entry. */
export function noteDurable(view: AcceptorView, header: DurableRecord, entry: Entry | undefined): void {
  switch (header.kind) {
    case "promised":
      view.promised = header.ballot;
      break;
    case "accepted":
    case "learned":
      if (entry !== undefined && header.first > view.trimmed) {
        const learned = header.kind === "learned";
        const ballot = learned ? { round: 0, priority: 0, replica: 0 as Ballot["replica"] } : header.ballot;
        view.slots.set(header.first, { ballot, identity: identityOf(entry), learned });
      }
      break;
    case "decided":
      view.decided = Math.max(view.decided, header.slot);
      break;
    case "checkpoint":
      view.checkpoint = Math.max(view.checkpoint, header.checkpoint.slot);
      view.decided = Math.max(view.decided, header.checkpoint.slot);
      trim(view, header.trimmed);
      break;
    case "trimmed":
      trim(view, header.slot);
      break;
    default:
      break;
  }
}

function trim(view: AcceptorView, through: number): void {
  view.trimmed = Math.max(view.trimmed, through);
  for (const slot of view.slots.keys()) if (slot <= view.trimmed) view.slots.delete(slot);
}
