/**
 * Saves a busy leader and its followers the messages that are not needed for a decision.
 *
 * The leader needs responses from an accept quorum only. The followers that respond first receive each accept
 * immediately. The others are deferred: they receive several milliseconds of accepts as one message and write
 * them with one sync. A deferred follower that responds sooner than one of the first takes its place.
 *
 * To the replicas this looks like a network that delays messages, so safety does not depend on it (PX-22).
 */
import { type Ballot, sameBallot } from "../ballot.ts";
import { type Entry, sizeOf } from "../log/entry.ts";
import type { Configuration } from "../membership/configuration.ts";
import { acceptQuorumSize } from "../membership/quorum.ts";
import type { Envelope, MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { DriverClock, DriverTransport } from "./interfaces.ts";
import type { BatchLimits } from "./proposal-batcher.ts";

/** Larger messages save nothing further, and a transport may let other messages overtake them. */
const JOINED_BYTES_MAX = 96 * 1024;
/**
 * After this fraction of the delay, the held accepts are sent with the next one. All followers then receive
 * the same entries at the same time, which shows which is fastest.
 */
const RACE_AT = 0.75;
/**
 * After a follower sends a request on behalf of its own clients, it receives each accept immediately for this
 * many delay periods.
 */
const SERVING_DELAYS = 100;

export interface DeferredFollowersOptions {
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
  /** The slot in its last response. */
  through: number;
  sentAt: number;
  /** Until this time it is not deferred, because its own clients wait for entries (`SERVING_DELAYS`). */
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
  private readonly options: DeferredFollowersOptions;
  private configuration: Configuration | undefined;
  /** The other voters, in descending order of the highest slot that each has acknowledged. */
  private followers: Follower[] = [];
  /** How many of them a quorum needs. */
  private needed = 0;
  /** The ballot of the last response. */
  private ballot: Ballot | undefined;

  constructor(options: DeferredFollowersOptions) {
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

  /** Sends all held accepts. No timer remains afterwards. */
  releaseAll(): void {
    for (const follower of this.followers) this.release(follower);
  }

  /** @returns false if the caller has to send `accept` itself */
  private take(follower: Follower, accept: MessageOf<"accept">, isDeferred: boolean): boolean {
    const { clock, delayMs } = this.options;
    const now = clock.now();
    const mayWait = isDeferred && now >= follower.servesUntil && now < follower.sentAt + RACE_AT * delayMs;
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

  /**
   * The leader re-ranks its followers under each ballot, because a fast one may have failed in the meantime.
   */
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
