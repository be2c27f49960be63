/**
 * The commit log as one member uses it: entries with their attachments, checkpoints for members that join or
 * were evicted, and the end of the store. It does not interpret the body of a commit.
 */
import { messageOf } from "@khonsu/core/errors";
import { Reader, Writer } from "../codec/bytes.ts";
import { ThreadsError } from "../errors.ts";
import { type Checkpoint, Mailbox, type Payload, weigh } from "./mailbox.ts";
import type { Membership } from "./membership.ts";
import { Ring } from "./ring.ts";
import { OPENER, type SharedMemory } from "./shared-memory.ts";

/** The first byte of an entry. */
const Kind = {
  commit: 1,
  /** A commit whose body refers to attachments. */
  attached: 2,
  /** A commit whose body is its last attachment. */
  detached: 3,
  /** Makes a swap in progress fail, so that its writer sends its attachments to a new member too (TH-7). */
  fence: 4,
  final: 5,
} as const;

/** Unneeded messages are dropped this often, even in a thread that never returns to its event loop. */
const DRAINED_ENTRIES = 4096;
const NO_BUFFERS: readonly SharedArrayBuffer[] = [];

/** A commit, the end of the log, an entry that is no longer available, or the final entry. */
export type Next = Reader | "end" | "missing" | "final";

export class SharedLog {
  readonly membership: Membership;
  readonly memory: SharedMemory;
  /** Whether the commit that was staged last is still there, for another `claim`. */
  hasStagedCommit = false;
  readonly #mailbox: Mailbox;
  readonly #ring: Ring;
  readonly #reader: Reader;
  readonly #writer = new Writer();
  readonly #hasRemoteStorage: boolean;
  #attachments = NO_BUFFERS;
  #attachedBytes = 0;
  #nextDrain = DRAINED_ENTRIES;

  constructor(membership: Membership, hasStorage: boolean, onMessage: () => void) {
    const { store, memory, member } = membership;
    this.membership = membership;
    this.memory = memory;
    this.#mailbox = new Mailbox(store, memory, member, onMessage);
    this.#ring = new Ring(memory, this.#mailbox, member, hasStorage);
    this.#reader = new Reader({ body: new Uint8Array(this.#ring.entry.buffer), buffers: NO_BUFFERS });
    this.#hasRemoteStorage = hasStorage && member !== OPENER;
  }

  get position(): number {
    return this.#ring.position;
  }

  findEnd(): number {
    return this.#ring.findEnd();
  }

  prefetch(): void {
    this.#ring.prefetch();
  }

  /** See `Ring.mayBeAtEnd`. */
  mayBeAtEnd(): boolean {
    return this.#ring.mayBeAtEnd();
  }

  /** Whether `next` has nothing to return, and no other member needs anything. */
  isQuiet(): boolean {
    return !this.needsService && this.#ring.isAtEnd();
  }

  /** Whether another member needs something, or `tidy` is due. */
  get needsService(): boolean {
    return this.memory.needsAttention || this.#ring.position >= this.#nextDrain;
  }

  /** Reads the next entry. The reader is valid until the next call. */
  next(): Next {
    const ring = this.#ring;
    for (;;) {
      const result = ring.read();
      if (result !== "entry") return result;
      const reader = this.#reader.rewind();
      const kind = reader.byte();
      if (kind === Kind.final) return "final";
      if (kind === Kind.attached || kind === Kind.detached) return this.#withAttachments(kind);
      ring.advance();
      if (kind === Kind.commit) return reader;
    }
  }

  /** The writer for the body of a commit. */
  compose(): Writer {
    this.hasStagedCommit = false;
    this.#writer.reset(this.memory.layout.maxCommitBytes);
    this.#writer.byte(Kind.commit);
    return this.#writer;
  }

  /**
   * Prepares the composed commit for `claim`.
   *
   * @throws ThreadsError `KHONSU_LOG_FULL`, `KHONSU_COMMIT_TOO_LARGE`
   */
  stage(): void {
    const writer = this.#writer;
    if (this.#hasRemoteStorage && this.#ring.isOverBudget(OPENER)) throw logFull();
    if (writer.length > this.#ring.entry.byteLength) {
      const body = writer.allocate(writer.length);
      body.set(writer.bytes.subarray(0, writer.length));
      writer.buffers.push(body.buffer);
      writer.length = 0;
      writer.byte(Kind.detached);
    } else if (writer.buffers.length > 0) {
      writer.bytes[0] = Kind.attached;
    }
    this.#stage(writer);
    this.hasStagedCommit = true;
  }

  /** Tries to append the staged entry directly after the last one that was read. */
  claim(): boolean {
    const buffers = this.#attachments;
    if (buffers.length === 0) return this.#ring.claim();
    // TH-4: the attachments are in every member's queue before the entry exists.
    this.#ring.send({ kind: "attachments", position: this.position, buffers }, this.#attachedBytes);
    return this.#ring.claim();
  }

  /** Reads the commit that was just appended, as other members will. Undefined if it has no attachments. */
  ownAttached(): Reader | undefined {
    const buffers = this.#attachments;
    const { bytes } = this.#writer;
    return buffers.length === 0 ? undefined : readerOf(bytes[0]!, bytes, buffers);
  }

  /** Frees the memory of the staged commit, whether or not it was appended. */
  discardStaged(): void {
    this.hasStagedCommit = false;
    this.#attachments = NO_BUFFERS;
    this.#writer.reset(0);
  }

  /** Prepares an entry that changes no data for `claim`. */
  stageMarker(kind: "fence" | "final"): void {
    this.compose().bytes[0] = Kind[kind];
    this.#stage(this.#writer);
  }

  /** Call it at the end of a replay that has missed no entry. */
  tidy(): void {
    const { membership, position } = this;
    if (position >= this.#nextDrain) {
      this.#nextDrain = position + DRAINED_ENTRIES;
      this.#mailbox.drain();
    }
    this.#mailbox.discardBefore(position);
    // An evicted member that has missed nothing needs no checkpoint.
    if (!membership.isActive) membership.activate(membership.member, position);
  }

  /** An error of `write` goes to the members that need the checkpoint. This member is not affected. */
  sendCheckpoint(members: readonly number[], write: () => Payload): void {
    const { position } = this;
    let checkpoint: Checkpoint;
    try {
      const { body, buffers } = write();
      checkpoint = { position, body: new Uint8Array(weigh(new SharedArrayBuffer(body.length))), buffers };
      checkpoint.body.set(body);
    } catch (error) {
      checkpoint = { position, body: new Uint8Array(0), buffers: NO_BUFFERS, failure: messageOf(error) };
    }
    for (const member of members) this.#mailbox.post(member, { kind: "checkpoint", ...checkpoint }, 0);
  }

  /** Continues after the newest checkpoint that has arrived, unless it is older than the position. */
  skipToCheckpoint(): Reader | undefined {
    const checkpoint = this.#mailbox.takeCheckpoint();
    if (checkpoint === undefined || checkpoint.position <= this.position) return undefined;
    if (checkpoint.failure !== undefined) throw new Error(`Cannot get a checkpoint: ${checkpoint.failure}`);
    this.#ring.moveTo(checkpoint.position);
    return new Reader(checkpoint);
  }

  close(): Promise<void> {
    this.#mailbox.close();
    return this.membership.leave();
  }

  #stage(writer: Writer): void {
    this.#attachments = writer.buffers.length === 0 ? NO_BUFFERS : writer.buffers;
    this.#attachedBytes = writer.allocated;
    this.#ring.stage(writer.words, (writer.length + 3) >>> 2);
  }

  #withAttachments(kind: number): Next {
    const ring = this.#ring;
    const buffers = this.#mailbox.takeAttachments(ring.position, ring.writer);
    if (buffers === undefined) return "missing";
    ring.advance();
    return readerOf(kind, new Uint8Array(ring.entry.buffer), buffers);
  }
}

function readerOf(kind: number, entry: Uint8Array, buffers: readonly SharedArrayBuffer[]): Reader {
  const reader = new Reader({
    body: kind === Kind.detached ? new Uint8Array(buffers.at(-1)!) : entry,
    buffers,
  });
  reader.byte();
  return reader;
}

function logFull(): ThreadsError {
  const why = "the thread that owns the storage is more than maxLagBytes behind. Keep its event loop free";
  return new ThreadsError("KHONSU_LOG_FULL", `Cannot commit: ${why}`, { retryable: true });
}
