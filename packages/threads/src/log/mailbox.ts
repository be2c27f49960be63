/**
 * Carries buffers between members, since shared memory cannot refer to one. A message stays in the
 * receiver's queue when its sender dies, and the receiver can take it without returning to its event loop.
 *
 * Each ordered pair of members has its own channel, because a channel object receives whatever other
 * objects of its name post.
 */
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { Field, type SharedMemory } from "./shared-memory.ts";

/** Encoded data, and the large buffers that it refers to by their indexes. */
export interface Payload {
  readonly body: Uint8Array;
  readonly buffers: readonly SharedArrayBuffer[];
}

/** The store's contents before a log position. */
export interface Checkpoint extends Payload {
  readonly position: number;
  /** Why the sender could not make the checkpoint, which is then empty. */
  readonly failure?: string;
}

/** Copies of the entries from `from` to `to`, each preceded by its writer and its number of words. */
export interface Spill {
  readonly from: number;
  readonly to: number;
  readonly words: Int32Array;
}

export type Message =
  | {
      readonly kind: "attachments";
      readonly position: number;
      readonly buffers: readonly SharedArrayBuffer[];
    }
  | ({ readonly kind: "spill" } & Spill)
  | ({ readonly kind: "checkpoint" } & Checkpoint);

interface Envelope {
  readonly message: Message;
  readonly kibibytes: number;
}

const ballast = new WeakMap<ArrayBufferLike, ArrayBuffer>();
/** The allocator may serve a smaller request from resident memory, and clear it. */
const BALLAST_BYTES_MIN = 2 ** 25;
let unweighedBytes = 0;

/**
 * V8 does not count shared buffers towards a garbage collection. It counts ordinary buffers of the same total
 * size that are tied to them, and whose pages are never touched.
 */
export function weigh<B extends ArrayBufferLike>(buffer: B): B {
  unweighedBytes += buffer.byteLength;
  if (unweighedBytes < BALLAST_BYTES_MIN) return buffer;
  const bytes = unweighedBytes;
  unweighedBytes = 0;
  ballast.set(buffer, new ArrayBuffer(bytes));
  return buffer;
}

export class Mailbox {
  readonly #store: string;
  readonly #memory: SharedMemory;
  readonly #member: number;
  readonly #incoming: readonly BroadcastChannel[];
  readonly #outgoing = new Map<number, BroadcastChannel>();
  /** Keyed by position, and then by sender, because several writers may compete for one position. */
  readonly #attachments = new Map<number, Map<number, readonly SharedArrayBuffer[]>>();
  #spills: Spill[] = [];
  #checkpoint: Checkpoint | undefined = undefined;

  constructor(store: string, memory: SharedMemory, member: number, onMessage: () => void) {
    this.#store = store;
    this.#memory = memory;
    this.#member = member;
    this.#incoming = memory.records.map((_, sender) => {
      const channel = this.#channel(sender, member);
      channel.onmessage = ({ data }) => {
        this.#receive(sender, data as Envelope);
        onMessage();
      };
      return channel.unref();
    });
  }

  /** @param bytes how much memory the message keeps alive until it is received */
  post(receiver: number, message: Message, bytes: number): void {
    const channel = this.#outgoing.getOrInsertComputed(receiver, () =>
      this.#channel(this.#member, receiver).unref(),
    );
    const envelope: Envelope = { message, kibibytes: Math.ceil(bytes / 1024) };
    channel.postMessage(envelope);
    // Only a receipt subtracts the bytes, so a sender that is terminated before its post must not add them.
    Atomics.add(this.#memory.records[receiver]!, Field.backlog, envelope.kibibytes);
  }

  /** Receives all messages that have been posted. */
  drain(): void {
    for (let sender = 0; sender < this.#incoming.length; sender++) this.#drainFrom(sender);
  }

  takeAttachments(position: number, writer: number): readonly SharedArrayBuffer[] | undefined {
    // A later message replaces that of a failed attempt.
    this.#drainFrom(writer);
    const buffers = this.#attachments.get(position)?.get(writer);
    this.#attachments.delete(position);
    return buffers;
  }

  spillWith(position: number): Spill | undefined {
    const holds = ({ from, to }: Spill) => from <= position && position < to;
    if (!this.#spills.some(holds)) this.drain();
    this.#spills = this.#spills.filter(({ to }) => to > position);
    return this.#spills.find(holds);
  }

  takeCheckpoint(): Checkpoint | undefined {
    this.drain();
    const checkpoint = this.#checkpoint;
    this.#checkpoint = undefined;
    return checkpoint;
  }

  /** Drops everything that only concerns earlier positions. */
  discardBefore(position: number): void {
    if (this.#spills.length > 0) this.#spills = this.#spills.filter(({ to }) => to > position);
    if (this.#checkpoint !== undefined && this.#checkpoint.position <= position) this.#checkpoint = undefined;
    if (this.#attachments.size === 0) return;
    for (const at of this.#attachments.keys()) if (at < position) this.#attachments.delete(at);
  }

  close(): void {
    for (const channel of [...this.#incoming, ...this.#outgoing.values()]) channel.close();
    this.discardBefore(Number.POSITIVE_INFINITY);
  }

  #channel(sender: number, receiver: number): BroadcastChannel {
    return new BroadcastChannel(`khonsu/${this.#store}/${sender}/${receiver}`);
  }

  #drainFrom(sender: number): void {
    const port = this.#incoming[sender] as unknown as MessagePort;
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) {
      this.#receive(sender, next.message as Envelope);
    }
  }

  #receive(sender: number, { message, kibibytes }: Envelope): void {
    Atomics.sub(this.#memory.records[this.#member]!, Field.backlog, kibibytes);
    if (message.kind === "spill") {
      weigh(message.words.buffer);
      this.#spills.push(message);
      return;
    }
    for (const buffer of message.buffers) weigh(buffer);
    if (message.kind === "attachments") {
      this.#attachments.getOrInsertComputed(message.position, () => new Map()).set(sender, message.buffers);
    } else if (message.position > (this.#checkpoint?.position ?? -1)) {
      this.#checkpoint = message;
    }
  }
}
