/**
 * The content of one slot of the log.
 *
 * The checksum of an entry covers its slot, so that an entry read from the wrong place is detected. It does
 * not cover the ballot, which changes each time a new leader proposes the entry again.
 */
import type { Configuration } from "../membership/configuration.ts";
import type { Slot } from "./slot.ts";

/**
 * Identifies a command by its client and its number among that client's commands (PX-15).
 *
 * A client numbers its commands from 1 without gaps. It sends number n only once all commands up to n -
 * `options.sessionWindow` are answered. A command is applied once, even if it is proposed several times and
 * through several replicas.
 */
export interface ProposalId {
  /** A safe integer that the caller chooses, different for each client. 53 random bits are enough. */
  readonly client: number;
  /** Starts at 1 and increases by one for each new command of this client. */
  readonly sequence: number;
}

export interface Proposal extends ProposalId {
  /** Opaque bytes. The replica keeps the array, so the caller must not change it afterwards. */
  readonly command: Uint8Array;
}

export interface CommandEntry extends Proposal {
  readonly kind: "command";
  readonly checksum: number;
  /** Only from `withoutCommand`: the size of the command, which is intact on the disk. `command` is empty. */
  readonly omittedBytes?: number;
}

/** Fills a gap, or is the first entry of a new leader. */
export interface NoOpEntry {
  readonly kind: "noop";
  readonly checksum: number;
}

/** The configuration that governs every later slot. */
export interface MembershipEntry {
  readonly kind: "membership";
  readonly configuration: Configuration;
  readonly checksum: number;
}

export type Entry = CommandEntry | NoOpEntry | MembershipEntry;

/** A command that an earlier slot has already decided. The state machine must not apply it. */
export interface DuplicateEntry extends ProposalId {
  readonly kind: "duplicate";
  /** The slot where the command was applied; 0 if that is too long ago to know (see `sessionWindow`). */
  readonly appliedAt: Slot;
}

/** An entry as delivered to the state machine. It applies only entries of kind `command`. */
export type DecidedEntry = Entry | DuplicateEntry;

/** The size of an entry for the purpose of limits, which is the size of its command. */
export function sizeOf(entry: Entry | undefined): number {
  return entry?.kind === "command" ? (entry.omittedBytes ?? entry.command.length) : 0;
}
