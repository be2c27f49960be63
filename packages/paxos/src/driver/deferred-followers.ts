/**
 * Spares a busy leader and its followers the messages that decide nothing.
 *
 * The leader needs the answers of an accept quorum only. The followers that answer first get each accept at
 * once. The others are reserves: they get the accepts of some milliseconds as one, and write them with one
 * sync. A reserve that answers before one of the first takes its place.
 *
 * To the replicas this is a network that delays messages, so safety does not depend on it (PX-22).
 */
import { type Ballot, sameBallot } from "../ballot.ts";
import { type Entry, sizeOf } from "../log/entry.ts";
import type { Configuration } from "../membership/configuration.ts";
import { acceptQuorumSize } from "../membership/quorum.ts";
import type { Envelope, MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { DriverClock, DriverTransport } from "./interfaces.ts";
import type { BatchLimits } from "./proposal-batcher.ts";

/** Larger messages save no more, and a transport may let others overtake them. */
const JOINED_BYTES_MAX = 96 * 1024;
/**
 * After this share of the delay, the held accepts leave with the next one. All followers then get the same
 * entries at the same time, which shows who is fastest.
 */
const RACE_AT = 0.75;
/** For so many delays after it has asked for its own clients, a follower gets each accept at once. */
const SERVING_DELAYS = 100;

export interface ReservesOptions {
  readonly self: ReplicaId;
  readonly transport: DriverTransport;
  readonly clock: DriverClock;
  readonly limits: BatchLimits;
  /** The longest time that an accept is held. */
  readonly delayMs: number;
  readonly configuration: () => Configuration | undefined;
}

interface Follower {
  readonly replica: ReplicaId;
  /** The slot in its last answer. */
  through: number;
  sentAt: number;
  servesUntil: number;
  held: Held | undefined;
}

/** Accepts of one ballot for consecutive slots. */
interface Held {
  readonly first: MessageOf<"accept">;
  last: MessageOf<"accept">;
  readonly entries: Entry[];
  bytes: number;
  readonly cancel: () => void;
}

export class DeferredFollowers {
  private readonly options: ReservesOptions;
  private configuration: Configuration | undefined;
  /** The other voters, from the one that has answered for the highest slot first. */
  private followers: Follower[] = [];
  /** How many of them a quorum needs. */
  private needed = 0;
  /** That of the last answer. */
  private ballot: Ballot | undefined;

  constructor(options: ReservesOptions) {
    this.options = options;
  }

  /** Sends a message, now or soon. Messages to one replica stay in order. */
  send(envelope: Envelope): void {
    this.followConfiguration();
    const { message, to } = envelope;
    const rank = this.rankOf(to);
    const follower = this.followers[rank];
    if (follower !== undefined) {
      if (message.kind === "accept" && this.take(follower, message, rank >= this.needed)) return;
      this.release(follower);
    }
    this.options.transport.send(envelope);
  }

  onReceived({ from, message }: Envelope): void {
    this.followConfiguration();
    let rank = this.rankOf(from);
    const { followers, options } = this;
    const follower = followers[rank];
    if (follower === undefined) return;
    if (message.kind === "accepted") {
      this.followBallot(message.ballot);
      follower.through = message.through;
      for (; rank > 0 && followers[rank - 1]!.through < message.through; rank--)
        followers[rank] = followers[rank - 1]!;
      followers[rank] = follower;
      if (rank < this.needed) this.release(follower);
    } else if (message.kind === "forward" || message.kind === "readRequest") {
      follower.servesUntil = options.clock.now() + SERVING_DELAYS * options.delayMs;
    }
  }

  /** Sends all that is held. No timer is left afterwards. */
  releaseAll(): void {
    for (const follower of this.followers) this.release(follower);
  }

  /** @returns false if the caller has to send `accept` by itself */
  private take(follower: Follower, accept: MessageOf<"accept">, isReserve: boolean): boolean {
    const { clock, delayMs } = this.options;
    const now = clock.now();
    const mayWait = isReserve && now >= follower.servesUntil && now < follower.sentAt + RACE_AT * delayMs;
    if (!mayWait) follower.sentAt = now;
    if (!mayWait && follower.held === undefined) return false;
    const bytes = accept.entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
    if (!this.fits(follower.held, accept, bytes)) return false;
    follower.held ??= {
      first: accept,
      last: accept,
      entries: [],
      bytes: 0,
      cancel: clock.after(delayMs, () => this.release(follower)),
    };
    const { held } = follower;
    held.last = accept;
    held.bytes += bytes;
    for (const entry of accept.entries) held.entries.push(entry);
    if (!mayWait) this.release(follower);
    return true;
  }

  /** Whether `accept` continues `held`, and both are small enough for one message. */
  private fits(held: Held | undefined, accept: MessageOf<"accept">, bytes: number): boolean {
    const { batchBytesMax, batchEntriesMax } = this.options.limits;
    if ((held?.bytes ?? 0) + bytes > Math.min(batchBytesMax, JOINED_BYTES_MAX)) return false;
    if (held === undefined) return true;
    const { entries, first } = held;
    return (
      sameBallot(first.ballot, accept.ballot) &&
      first.first + entries.length === accept.first &&
      entries.length + accept.entries.length <= batchEntriesMax
    );
  }

  private release(follower: Follower): void {
    const { held, replica: to } = follower;
    if (held === undefined) return;
    const { clock, self: from, transport } = this.options;
    follower.held = undefined;
    follower.sentAt = clock.now();
    held.cancel();
    transport.send({ from, to, message: { ...held.last, first: held.first.first, entries: held.entries } });
  }

  private rankOf(replica: ReplicaId): number {
    return this.followers.findIndex((follower) => follower.replica === replica);
  }

  /** The leader ranks its followers again under each ballot, because a fast one may have died since. */
  private followBallot(ballot: Ballot): void {
    if (this.ballot !== undefined && sameBallot(this.ballot, ballot)) return;
    this.ballot = ballot;
    for (const follower of this.followers) follower.through = 0;
  }

  private followConfiguration(): void {
    const configuration = this.options.configuration();
    if (configuration === this.configuration || configuration === undefined) return;
    this.releaseAll();
    this.configuration = configuration;
    const never = Number.NEGATIVE_INFINITY;
    const { voters } = configuration;
    const others = voters.filter((voter) => voter !== this.options.self);
    this.followers = others.map((replica) => ({
      replica,
      through: 0,
      sentAt: never,
      servesUntil: never,
      held: undefined,
    }));
    this.needed = acceptQuorumSize(configuration) - (voters.length - others.length);
  }
}
