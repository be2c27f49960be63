/**
 * The layout of the memory that all threads of a store share:
 *
 *     control words | messages | a record for each member | slots | an entry space for each member
 *
 * The operating system commits a page when it is first written, so unused entry spaces cost nothing.
 */
import type { Layout } from "../layout.ts";

/** The indexes of the control words. */
export const Control = {
  /** The first position that the ring still holds, modulo 2^32. */
  horizon: 0,
  /** 1 if a member requests a checkpoint, or the store has ended. */
  attention: 1,
  /** 1 once the opener has closed the store. */
  closed: 2,
  /** 1 if a member wants a notification of the next entry. */
  armed: 3,
  /** Incremented by each notification. */
  signal: 4,
  /** When the priority of a starving writer expires; 0 if there is none. */
  priority: 5,
  /** The lengths of the messages; 0 if there is none. */
  failure: 6,
  refusal: 7,
} as const;

/** The indexes of the words in a member's record. */
export const Field = {
  status: 0,
  /** The next position that the member reads, modulo 2^32. */
  position: 1,
  /** The size of the messages that it has not yet received, in KiB. */
  backlog: 2,
  wantsCheckpoint: 3,
  hasReplica: 4,
  /** The segment of its entry space that it writes. */
  segment: 5,
} as const;

/** Only an active member is sent attachments and spilled entries. */
export const Status = { absent: 0, active: 1, evicted: 2 } as const;

export const OPENER = 0;
export const SEGMENTS = 8;

const CONTROL_BYTES = 128;
const MESSAGE_BYTES = 1024;
const RECORDS_AT = CONTROL_BYTES + 2 * MESSAGE_BYTES;
/** Half is padding, so that members never write to the same cache line, wherever the buffer starts. */
const RECORD_BYTES = 256;
const FIELD_BYTES = 64;
const BYTES_PER_SLOT = 64;

type MessageWord = typeof Control.failure | typeof Control.refusal;

export class SharedMemory {
  readonly buffer: SharedArrayBuffer;
  readonly layout: Layout;
  readonly control: Int32Array<SharedArrayBuffer>;
  readonly records: readonly Int32Array[];
  /** For each member and segment, the position after the last entry that was written there. */
  readonly segmentEnds: readonly Float64Array[];
  readonly slots: BigInt64Array;
  /** The entry spaces of all members. */
  readonly entries: Int32Array;
  readonly #durable: BigInt64Array;

  constructor(layout: Layout, buffer?: SharedArrayBuffer) {
    const { maxThreads, logBytes } = layout;
    const slots = logBytes / BYTES_PER_SLOT;
    const slotsAt = RECORDS_AT + maxThreads * RECORD_BYTES;
    const entriesAt = slotsAt + 8 * slots;
    this.layout = layout;
    this.buffer = buffer ?? new SharedArrayBuffer(entriesAt + maxThreads * logBytes);
    this.control = new Int32Array(this.buffer, 0, 16);
    this.#durable = new BigInt64Array(this.buffer, CONTROL_BYTES / 2, 1);
    const starts = Array.from({ length: maxThreads }, (_, member) => RECORDS_AT + member * RECORD_BYTES);
    this.records = starts.map((start) => new Int32Array(this.buffer, start, 16));
    this.segmentEnds = starts.map((start) => new Float64Array(this.buffer, start + FIELD_BYTES, SEGMENTS));
    this.slots = new BigInt64Array(this.buffer, slotsAt, slots);
    this.entries = new Int32Array(this.buffer, entriesAt, (maxThreads * logBytes) / 4);
  }

  /** The storage holds all commits up to this timestamp. */
  get durable(): number {
    return Number(Atomics.load(this.#durable, 0));
  }

  set durable(timestamp: number) {
    Atomics.store(this.#durable, 0, BigInt(timestamp));
  }

  /** A call that a plain read misses is seen after the notification that follows it. */
  get needsAttention(): boolean {
    return this.control[Control.attention] !== 0 && Atomics.load(this.control, Control.attention) === 1;
  }

  get isClosed(): boolean {
    return Atomics.load(this.control, Control.closed) === 1;
  }

  readMessage(word: MessageWord): string | undefined {
    const length = Atomics.load(this.control, word);
    return length === 0 ? undefined : this.#message(word).toString("utf8", 0, length);
  }

  /** An existing message is kept, because another thread may be reading it. */
  writeMessage(word: MessageWord, text: string | undefined): void {
    if (text === undefined) Atomics.store(this.control, word, 0);
    else if (Atomics.load(this.control, word) === 0) {
      Atomics.store(this.control, word, this.#message(word).write(text));
    }
  }

  /** Wakes all members. */
  notify(): void {
    Atomics.store(this.control, Control.armed, 0);
    Atomics.add(this.control, Control.signal, 1);
    Atomics.notify(this.control, Control.signal);
  }

  /** Also reaches members that run transactions without returning to their event loop. */
  callAttention(): void {
    Atomics.store(this.control, Control.attention, 1);
    this.notify();
  }

  #message(word: MessageWord): Buffer {
    return Buffer.from(this.buffer, CONTROL_BYTES + (word - Control.failure) * MESSAGE_BYTES, MESSAGE_BYTES);
  }
}
