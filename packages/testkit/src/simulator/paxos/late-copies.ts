// Delivers very late copies of old messages at the moment when they can do harm. Two examples are a response
// to an earlier ballot while its receiver sends requests under the next one, and an accept of a replaced
// leader while its receiver learns another entry for that slot. A datagram network can do this, but it would
// rarely happen by chance.

import type { Envelope, Message } from "@khonsu/paxos";
import type { MessageOf } from "@khonsu/paxos/internal";
import { compareBallots } from "@khonsu/paxos/internal";
import type { Prng } from "../prng.ts";

/** How many messages of one kind to one receiver are remembered. */
const KEPT = 64;
/**
 * The copy is picked from this many of the latest harmful messages. Much older ones are rejected for other
 * reasons.
 */
const LATEST = 4;

export class LateCopies {
  readonly #prng: Prng;
  readonly #probability: number;
  readonly #kept = new Map<string, Envelope[]>();

  constructor(prng: Prng, probability: number) {
    this.#prng = prng;
    this.#probability = probability;
  }

  /** Remembers a message that is sent. Returns an older message to deliver with it, if any. */
  onSend(envelope: Envelope): Envelope | undefined {
    if (this.#probability === 0) return undefined;
    const harmful = this.#prng.chance(this.#probability) ? this.#harmfulWith(envelope) : [];
    this.#keep(envelope);
    return harmful.length === 0 ? undefined : this.#prng.pick(harmful.slice(-LATEST));
  }

  #harmfulWith({ from, to, message }: Envelope): Envelope[] {
    switch (message.kind) {
      case "prepare":
        return this.#responses(from, to, "promise").filter(
          ({ message: old }) => isOlder(old, message) && old.from === message.from,
        );
      case "accept":
        return this.#responses(from, to, "accepted").filter(({ message: old }) => isOlder(old, message));
      case "learn":
        return this.#to(to, "accept").filter(({ message: old }) => contradicts(old, message));
      default:
        return [];
    }
  }

  #responses<K extends Message["kind"]>(caller: number, responder: number, kind: K) {
    return this.#to(caller, kind).filter(({ from }) => from === responder);
  }

  #to<K extends Message["kind"]>(receiver: number, kind: K) {
    return (this.#kept.get(`${receiver} ${kind}`) ?? []) as (Envelope & { readonly message: MessageOf<K> })[];
  }

  #keep(envelope: Envelope): void {
    const { to, message } = envelope;
    if (message.kind === "accept" && message.entries.length === 0) return;
    if (message.kind !== "promise" && message.kind !== "accepted" && message.kind !== "accept") return;
    const name = `${to} ${message.kind}`;
    const kept = this.#kept.get(name) ?? [];
    kept.push(envelope);
    if (kept.length > KEPT) kept.shift();
    this.#kept.set(name, kept);
  }
}

function isOlder(
  old: MessageOf<"promise" | "accepted">,
  { ballot }: MessageOf<"prepare" | "accept">,
): boolean {
  return compareBallots(old.ballot, ballot) < 0;
}

/** Whether an accept has an entry for a slot that differs from the decided one. */
function contradicts({ first, entries }: MessageOf<"accept">, learned: MessageOf<"learn">): boolean {
  return entries.some((entry, i) => {
    const decided = learned.entries[first + i - learned.first];
    return decided !== undefined && decided.checksum !== entry.checksum;
  });
}
