/// <reference path="./zlib.d.ts" />
/** The checksums of entries and of the log, which are built from CRC-32C (Castagnoli). */
import { crc32c as nativeCrc32c } from "node:zlib";
import type { Entry } from "./entry.ts";
import type { Slot } from "./slot.ts";

/**
 * The CRC-32C of `bytes`, from 0 to 2^32 - 1. With `previous`, the checksum of the earlier bytes followed by
 * `bytes`.
 */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  return nativeCrc32c(bytes, previous >>> 0);
}

/**
 * Mixes an integer of up to 53 bits into a 32-bit state. For a fixed integer this is a bijection of the
 * state, so the state loses no information.
 */
function mixInteger(value: number, state: number): number {
  let mixed = Math.imul(state ^ value, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 15) ^ (value / 0x100000000), 0x85ebca6b);
  return mixed ^ (mixed >>> 13);
}

const KIND_CODE: Record<Entry["kind"], number> = { noop: 1, command: 2, membership: 3 };

/** An entry without its checksum. */
export type UnsealedEntry =
  | {
      readonly kind: "command";
      readonly client: number;
      readonly sequence: number;
      readonly command: Uint8Array;
    }
  | { readonly kind: "noop" }
  | {
      readonly kind: "membership";
      readonly configuration: Extract<Entry, { kind: "membership" }>["configuration"];
    };

/**
 * The checksum of `entry` in slot `at`: the CRC-32C of the command, started from a mix of all other fields
 * and the slot.
 */
export function entryChecksum(entry: UnsealedEntry, at: Slot): number {
  const start = mixInteger(at, KIND_CODE[entry.kind]);
  switch (entry.kind) {
    case "noop":
      return start >>> 0;
    case "command":
      return crc32c(entry.command, mixInteger(entry.sequence, mixInteger(entry.client, start)));
    case "membership":
      return (
        configurationNumbers(entry.configuration).reduce((sum, number) => mixInteger(number, sum), start) >>>
        0
      );
  }
}

export function isIntact(entry: Entry, at: Slot): boolean {
  return entryChecksum(entry, at) === entry.checksum;
}

/**
 * A configuration as a list of numbers. Each inner list is prefixed with its length, so different
 * configurations give different lists.
 */
function configurationNumbers(
  configuration: Extract<Entry, { kind: "membership" }>["configuration"],
): number[] {
  const { voters, learners, retired, quorums } = configuration;
  return [
    ...(quorums === "majority" ? [0, 0] : [quorums.prepare, quorums.accept]),
    voters.length,
    ...voters,
    learners.length,
    ...learners.flatMap((learner) => [learner.replica, learner.promote ? 1 : 0]),
    retired.length,
    ...retired,
  ];
}

/**
 * The chain checksum at slot `at`, computed from the one at the previous slot. It has 53 bits, computed in
 * two halves. It is never 0, because 0 means "not known".
 */
export function chainAfter(previous: number, at: Slot, checksum: number): number {
  const low = Math.imul((previous | 0) ^ checksum, 0x9e3779b1) ^ at;
  const high = Math.imul((previous / 0x100000000) ^ (checksum >>> 11) ^ low, 0x85ebca6b);
  const mixed = Math.imul(low ^ (low >>> 15), 0xc2b2ae35) ^ (high >>> 13);
  return (high >>> 11) * 0x100000000 + (mixed >>> 0) || 1;
}
