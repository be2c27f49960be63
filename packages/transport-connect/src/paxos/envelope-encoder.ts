/**
 * Encodes envelopes one after another into the same buffer, from which they are copied into a batch
 * immediately. A message to several replicas, such as an accept, is encoded once. For the other receivers
 * only their id changes.
 */
import { WireWriter } from "@khonsu/cluster/wire";
import type { Envelope, Message } from "@khonsu/paxos";
import { Envelope as EnvelopeCodec } from "./gen/message.ts";

/**
 * The position of the receiver's id: after the sender and two tags. An id of 0, which no replica has, would
 * not be written at all.
 */
const TO_AT = 10;
const TWO_32 = 0x1_0000_0000;
const CAPACITY = 4096;
/** A buffer that has grown beyond this many bytes is not kept. */
const CAPACITY_MAX = 2 ** 18;

export class EnvelopeEncoder {
  #writer = new WireWriter(CAPACITY);
  #from: number | undefined;
  #message: Message | undefined;
  #bytes: Uint8Array = new Uint8Array();

  /** The bytes of an envelope, as a view that the next call overwrites. Messages must not change. */
  encode(envelope: Envelope): Uint8Array {
    const { from, message, to } = envelope;
    if (message === this.#message && from === this.#from && to !== 0) {
      setReceiver(this.#bytes, to);
      return this.#bytes;
    }
    if (this.#writer.capacity > CAPACITY_MAX) this.#writer = new WireWriter(CAPACITY);
    this.#writer.reset();
    this.#message = undefined;
    EnvelopeCodec.write(this.#writer, envelope);
    this.#bytes = this.#writer.finish();
    this.#from = from;
    if (from !== 0 && to !== 0) this.#message = message;
    return this.#bytes;
  }
}

function setReceiver(bytes: Uint8Array, to: number): void {
  const low = to % TWO_32;
  const high = Math.floor(to / TWO_32);
  for (let i = 0; i < 4; i++) {
    bytes[TO_AT + i] = low >>> (8 * i);
    bytes[TO_AT + 4 + i] = high >>> (8 * i);
  }
}
