/**
 * CRC-32C (Castagnoli), and the checksums of entries and of the log that are built from it.
 *
 * The computation takes sixteen bytes at a time (slicing, Kounavis & Berry 2005). The package has its
 * own implementation because it uses no dependency and no platform API. Tests check it against the published
 * test vectors.
 */
import type { Entry } from "./entry.ts";
import type { Slot } from "./slot.ts";

const POLYNOMIAL = 0x82f63b78;
/** V8 stores up to this many bytes without an `ArrayBuffer`. A view would make it allocate one. */
const UNBUFFERED_BYTES_MAX = 64;
/** V8 optimizes a function that is called often sooner, and better, than one long loop. */
const BLOCK_BYTES = 2048;
const TABLES = makeTables();

function makeTables(): Int32Array {
  const tables = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    tables[byte] = crc;
  }
  for (let i = 256; i < tables.length; i++) {
    const previous = tables[i - 256]!;
    tables[i] = (previous >>> 8) ^ tables[previous & 0xff]!;
  }
  return tables;
}

/**
 * The CRC-32C of `bytes`, from 0 to 2^32 - 1. With `previous`, the checksum of the earlier bytes followed by
 * `bytes`.
 */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  const t = TABLES;
  let crc = ~previous;
  let i = 0;
  if (bytes.length > UNBUFFERED_BYTES_MAX) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    i = bytes.length - (bytes.length % 16);
    for (let from = 0; from < i; from += BLOCK_BYTES)
      crc = addBlock(crc, view, from, Math.min(i, from + BLOCK_BYTES));
  }
  while (i < bytes.length) crc = (crc >>> 8) ^ t[(crc ^ bytes[i++]!) & 0xff]!;
  return ~crc >>> 0;
}

/** Continues the checksum with a multiple of 16 bytes. */
function addBlock(before: number, view: DataView, from: number, to: number): number {
  const t = TABLES;
  let crc = before;
  for (let i = from; i < to; i += 16) {
    const a = crc ^ view.getInt32(i, true);
    const b = view.getInt32(i + 4, true);
    const c = view.getInt32(i + 8, true);
    const d = view.getInt32(i + 12, true);
    crc =
      t[768 + (d & 0xff)]! ^
      t[512 + ((d >>> 8) & 0xff)]! ^
      t[256 + ((d >>> 16) & 0xff)]! ^
      t[d >>> 24]! ^
      t[1792 + (c & 0xff)]! ^
      t[1536 + ((c >>> 8) & 0xff)]! ^
      t[1280 + ((c >>> 16) & 0xff)]! ^
      t[1024 + (c >>> 24)]! ^
      t[2816 + (b & 0xff)]! ^
      t[2560 + ((b >>> 8) & 0xff)]! ^
      t[2304 + ((b >>> 16) & 0xff)]! ^
      t[2048 + (b >>> 24)]! ^
      t[3840 + (a & 0xff)]! ^
      t[3584 + ((a >>> 8) & 0xff)]! ^
      t[3328 + ((a >>> 16) & 0xff)]! ^
      t[3072 + (a >>> 24)]!;
  }
  return crc;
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
