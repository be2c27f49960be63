// The contents of a replica's simulated disk: one frame for each durable record, with at most one entry, and
// checkpoint data. The header has the slot, the ballot and the write. It is kept apart from the body, as in
// stores that have a checksum for each.

import type { Ballot, DurableRecord, Entry, StoredRecord } from "@khonsu/paxos";
import type { DiskCodec } from "../disk.ts";
import type { Prng } from "../prng.ts";

export interface RecordFrame {
  readonly kind: "record";
  readonly write: number;
  readonly settled: number;
  /** The record without its entries. */
  readonly header: DurableRecord;
  readonly entry: Entry | undefined;
  /** `torn`: cut short by a crash. `rotten`: complete, but its checksum does not match. */
  readonly state: "whole" | "torn" | "rotten";
}

export interface CheckpointFrame {
  readonly kind: "checkpoint-data";
  readonly slot: number;
  readonly bytes: Uint8Array;
  readonly state: "whole" | "torn";
}

export type StoredFrame = RecordFrame | CheckpointFrame;

export const FRAME_CODEC: DiskCodec<StoredFrame> = {
  tear: (frame) => ({ ...frame, state: "torn" }),
  rot(frame, prng) {
    if (frame.kind === "checkpoint-data") return { ...frame, bytes: flipBit(frame.bytes, prng) };
    // In half of the cases the checksum of the frame reveals the damage. In the others only the checksum of
    // the entry can.
    if (frame.entry === undefined || prng.chance(0.5)) return { ...frame, state: "rotten" };
    return { ...frame, entry: rotEntry(frame.entry, prng) };
  },
};

/** One frame for each record, with at most one entry each. */
export function framesOf(write: number, settled: number, record: DurableRecord): RecordFrame[] {
  const frame = (header: DurableRecord, entry?: Entry): RecordFrame => ({
    kind: "record",
    write,
    settled,
    header,
    entry,
    state: "whole",
  });
  if (record.kind !== "accepted" && record.kind !== "learned") return [frame(record)];
  return record.entries.map((entry, index) =>
    frame({ ...record, first: (record.first + index) as typeof record.first, entries: [] }, entry),
  );
}

/** The slot of a frame that holds an entry. */
export function slotOf(frame: StoredFrame): number | undefined {
  if (frame.kind !== "record") return undefined;
  const { header } = frame;
  return header.kind === "accepted" || header.kind === "learned" ? header.first : undefined;
}

/** The record of a header and an entry. It is damaged if the entry is missing. */
export function recordOf(header: DurableRecord, entry: Entry | undefined, zero: Ballot): StoredRecord {
  if (header.kind !== "accepted" && header.kind !== "learned") return header;
  if (entry !== undefined) return { ...header, entries: [entry] };
  const ballot = header.kind === "accepted" ? header.ballot : zero;
  return { kind: "damaged", ballot, first: header.first, count: 1 };
}

/** A changed entry with the original checksum, as after a flipped bit. */
function rotEntry(entry: Entry, prng: Prng): Entry {
  if (entry.kind !== "command")
    return { ...entry, checksum: (entry.checksum ^ (1 << prng.integer(0, 31))) >>> 0 };
  switch (prng.integer(0, 2)) {
    case 0:
      return { ...entry, client: entry.client + 2 ** prng.integer(0, 5) };
    case 1:
      return { ...entry, sequence: entry.sequence + 1 };
    default:
      return { ...entry, command: flipBit(entry.command, prng) };
  }
}

function flipBit(bytes: Uint8Array, prng: Prng): Uint8Array {
  if (bytes.length === 0) return Uint8Array.of(1);
  const damaged = bytes.slice();
  const at = prng.integer(0, damaged.length - 1);
  damaged[at] = (damaged[at] as number) ^ (1 << prng.integer(0, 7));
  return damaged;
}
