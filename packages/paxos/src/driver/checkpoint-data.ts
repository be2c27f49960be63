/**
 * The driver's handling of checkpoint data: producing and storing it, reading chunks, and restoring. A large
 * checkpoint is spread over many event loop turns, so that other work can continue.
 */

import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import type { EffectOf } from "../effect.ts";
import { PaxosError } from "../errors.ts";
import type { InputOf } from "../input.ts";
import type { AcceptorStorage } from "../log/acceptor-storage.ts";
import { crc32c } from "../log/checksum.ts";
import type { DriverClock, StateMachine } from "./interfaces.ts";

/** Checkpoint data is read from disk in chunks of this size and passed on in smaller ones. */
const READ_BYTES = 2 ** 20;
const SLICE_BYTES = 2 ** 18;
const READS_AHEAD = 3;
/** A pause takes a millisecond or more, so at startup and at a close it follows only this much work. */
const WORK_MS = 8;
const WORK_BYTES = 2 ** 23;

export interface CheckpointSource {
  readonly clock: DriverClock;
  readonly stateMachine: StateMachine;
  readonly storage: AcceptorStorage;
}

/**
 * Stores a checkpoint of the current state. The state is captured before the first `await`, and one chunk is
 * then consumed per event loop turn.
 *
 * @param isUrgent whether to consume several chunks in a turn, because little other work is left
 */
export async function takeCheckpoint(
  { clock, stateMachine, storage }: CheckpointSource,
  { preface, slot }: EffectOf<"takeCheckpoint">,
  isUrgent = (): boolean => false,
): Promise<InputOf<"checkpointTaken">> {
  const saved = stateMachine.save()[Symbol.iterator]();
  let next = saved.next();
  let size = preface.length;
  let checksum = crc32c(preface);
  const pieces = async function* (): AsyncGenerator<Uint8Array, void> {
    try {
      yield preface;
      for (const pacer = new Pacer(clock); next.done !== true; next = saved.next()) {
        size += next.value.length;
        checksum = crc32c(next.value, checksum);
        yield next.value;
        if (pacer.isPauseDue(next.value.length) || !isUrgent()) await pacer.pause();
      }
    } finally {
      saved.return?.();
    }
  };
  if (storage.saveImageFrom === undefined) await storage.saveImage(slot, await joined(pieces()));
  else await storage.saveImageFrom(slot, pieces());
  return { kind: "checkpointTaken", slot, size, checksum };
}

export async function readChunk(
  storage: AcceptorStorage,
  { length, offset, slot, to }: EffectOf<"readChunk">,
): Promise<InputOf<"chunkRead">> {
  const bytes = await storage.readImage(slot, offset, length);
  return { kind: "chunkRead", to, slot, offset, bytes };
}

/** @throws PaxosError `KHONSU_STORAGE_CORRUPT` if the checksum of the checkpoint does not match */
export async function restore(
  source: CheckpointSource,
  checkpoint: Checkpoint,
): Promise<InputOf<"restored">> {
  const { clock, stateMachine, storage } = source;
  const preface = new Uint8Array(checkpoint.prefaceSize);
  const pieces = readState(storage, checkpoint, preface);
  if (stateMachine.restoreFrom === undefined) stateMachine.restore(await joined(pieces));
  else await stateMachine.restoreFrom(inSlices(clock, pieces));
  return { kind: "restored", slot: checkpoint.slot, preface };
}

/**
 * Fills `preface` from the start of the checkpoint data and yields the rest. Throws at the end if the overall
 * checksum does not match.
 */
async function* readState(
  storage: AcceptorStorage,
  { checksum, size, slot }: Checkpoint,
  preface: Uint8Array,
): AsyncGenerator<Uint8Array, void> {
  let running = 0;
  const ahead = new Map<number, Promise<Uint8Array | undefined>>();
  for (let offset = 0; offset < size;) {
    // A storage may return fewer bytes than it was asked for.
    if (!ahead.has(offset)) ahead.clear();
    for (let at = offset; at < size && ahead.size <= READS_AHEAD; at += READ_BYTES) {
      if (ahead.has(at)) continue;
      ahead.set(at, storage.readImage(slot, at, Math.min(READ_BYTES, size - at)));
      // The failure is reported if its turn comes.
      ahead.get(at)!.catch(() => {});
    }
    const read = await ahead.get(offset);
    ahead.delete(offset);
    if (read === undefined || read.length === 0) throw damaged(slot);
    running = crc32c(read, running);
    const ofPreface = Math.min(read.length, Math.max(0, preface.length - offset));
    if (ofPreface > 0) preface.set(read.subarray(0, ofPreface), offset);
    offset += read.length;
    if (ofPreface < read.length) yield read.subarray(ofPreface);
  }
  if (running !== checksum) throw damaged(slot);
}

/** Yields a small part of the data in each event loop turn. */
async function* inSlices(
  clock: DriverClock,
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  const pacer = new Pacer(clock);
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; at += SLICE_BYTES) {
      yield piece.subarray(at, at + SLICE_BYTES);
      if (pacer.isPauseDue(SLICE_BYTES)) await pacer.pause();
    }
  }
  await pacer.pause();
}

function damaged(slot: number): PaxosError {
  const message = `Cannot read the checkpoint at slot ${slot}: its checksum does not match`;
  return new PaxosError("KHONSU_STORAGE_CORRUPT", message);
}

/** Counts the work since the last pause. */
class Pacer {
  private readonly clock: DriverClock;
  private start: number;
  private bytes = 0;

  constructor(clock: DriverClock) {
    this.clock = clock;
    this.start = clock.now();
  }

  isPauseDue(bytes: number): boolean {
    this.bytes += bytes;
    return this.bytes >= WORK_BYTES || this.clock.now() - this.start >= WORK_MS;
  }

  async pause(): Promise<void> {
    await new Promise<void>((resolve) => this.clock.after(0, resolve));
    this.start = this.clock.now();
    this.bytes = 0;
  }
}

async function joined(pieces: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  for await (const piece of pieces) all.push(piece);
  if (all.length === 1) return all[0]!;
  const checkpointData = new Uint8Array(all.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of all) {
    checkpointData.set(piece, at);
    at += piece.length;
  }
  return checkpointData;
}
