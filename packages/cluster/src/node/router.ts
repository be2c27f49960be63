/**
 * Finds a replica that can serve a request for a shard. It tries the leader first if it is known, then the
 * replica that responded last, then the others, and repeats this until the timeout.
 */

import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { EarliestTimer } from "@khonsu/core/internal";
import { ClusterError } from "../errors.ts";
import type { Placement } from "../placement/placement.ts";
import { releaseOf } from "../ports/claim-request.ts";
import {
  type CommitRequest,
  isSentOnce,
  type ServedResponse,
  type ShardRequest,
  type ShardResponse,
} from "../ports/messages.ts";
import type { LocalRead, ShardAccess } from "../ports/shard-access.ts";
import { transferMs } from "../ports/transfer-time.ts";
import type { Transport } from "../ports/transport.ts";
import { isEmptyRead } from "../shard/read.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import { backoff, pause } from "../time/pause.ts";

export interface RouterOptions {
  readonly placement: Placement;
  readonly transport: Transport;
  readonly runtime: Runtime;
  /** The node of this router, if it has replicas itself. It is tried first. */
  readonly self?: number | undefined;
  /** The node that leads a shard, if this node knows it. It may be out of date. Default: never known. */
  readonly leaderOf?: (shard: number) => number | undefined;
  /**
   * The clock of the replica on this node, if there is one. It can serve reads at any snapshot up to there.
   */
  readonly clockOf?: (shard: number) => CommitTimestamp | undefined;
  readonly readLocally?: LocalRead;
  readonly locksOf?: ShardAccess["locksOf"];
  readonly predictLocally?: ShardAccess["predictLocally"];
  /** Called when a shard has rejected a timestamp as too far ahead. */
  readonly onClockSkew?: () => void;
  /** How long all nodes together may take, in milliseconds. Default 10,000. */
  readonly totalMs?: number;
}

/** The timeout for one node, in milliseconds. */
const CALL_MS = 2000;
/** The interval at which pending requests are checked for a leader change or a timeout, in milliseconds. */
const LEADER_POLL_MS = 50;
/** The timeout for one node to report its safe timestamp, in milliseconds. */
const REACH_MS = 1000;
/** How long a reader waits for the follower on its node before it turns to the leader, in milliseconds. */
const OWN_FOLLOWER_MS = 250;
/** The maximum delay after the first round without a response, and the overall maximum, in milliseconds. */
const PAUSE_MIN_MS = 10;
const PAUSE_MAX_MS = 200;

/** How often a node without a replica looks for the leader of a shard while it commits there. */
const LEADER_SEARCH_MS = 1000;
/** Only a leader serves this request, and it has no effect. */
const FOR_LEADER: ShardRequest = { kind: "claim", request: releaseOf(0) };

/** A request to which the node has not responded yet. */
interface PendingCall {
  readonly node: number;
  readonly shard: number;
  /** Whether the node was chosen because it was the leader. */
  readonly isLeader: boolean;
  /** The deadline, by the runtime's clock. Each part of the response extends it. */
  until: number;
  readonly resolve: (response: ShardResponse) => void;
}

/** @internal */
export class Router implements ShardAccess {
  readonly readLocally: LocalRead | undefined;
  /** @internal */
  readonly isLocal = (shard: number): boolean => this.#options.clockOf?.(shard) !== undefined;
  /** @internal */
  readonly locksOf: ShardAccess["locksOf"];
  readonly predictLocally: ShardAccess["predictLocally"];
  readonly #options: RouterOptions;
  readonly #totalMs: number;
  /** The node that responded last, by shard. */
  readonly #preferred = new Map<number, number>();
  /** By node: when it last served a request for any shard, by the runtime's clock. */
  readonly #servedAt = new Map<number, number>();
  /** The leaders that `leaderOf` does not know, and when each shard may be searched again. */
  readonly #found = new Map<number, { leader: number | undefined; nextSearchAt: number }>();
  #open = new Set<PendingCall>();
  readonly #timer: EarliestTimer;
  /** A leader that did not respond. It is not tried first before `until`, by the runtime's clock. */
  readonly #avoided = new Map<number, { readonly node: number; readonly until: number }>();

  constructor(options: RouterOptions) {
    this.readLocally = options.readLocally;
    this.locksOf = options.locksOf;
    this.predictLocally = options.predictLocally;
    this.#options = options;
    this.#timer = new EarliestTimer(options.runtime, (now) => this.#giveUp(now));
    this.#totalMs = options.totalMs ?? 10_000;
  }

  get placement(): Placement {
    return this.#options.placement;
  }

  /**
   * Sends a request to a shard.
   *
   * @param timeoutMs the timeout of one attempt, in milliseconds. Default: 2,000
   * @param mayRetry is called each time that no replica has served the request. Default: always true
   * @throws ClusterError `KHONSU_UNAVAILABLE`, `KHONSU_CLOCK_SKEW`
   */
  async ask(
    shard: number,
    request: ShardRequest,
    timeoutMs = CALL_MS,
    mayRetry?: () => boolean,
  ): Promise<ServedResponse> {
    const { runtime } = this.#options;
    const isOnce = isSentOnce(request);
    if (needsHistory(request)) this.#searchLeaderIfDue(shard);
    const callMs = request.kind === "reach" ? Math.min(timeoutMs, REACH_MS) : timeoutMs;
    const deadline = isOnce ? 0 : runtime.now() + Math.max(this.#totalMs, timeoutMs);
    /** Why the nodes have not responded, by node. */
    const reasons = new Map<number, string>();
    for (let round = 0; ; round++) {
      for (const node of this.#candidates(shard, request)) {
        const isDetour = round === 0 && takesSnapshotHere(request) && this.#isOwnFollower(node, shard);
        const waitMs = isDetour ? Math.min(callMs, OWN_FOLLOWER_MS) : callMs;
        const response = await this.#callNode(node, shard, request, waitMs);
        if (response.kind === "clock-skew") {
          this.#options.onClockSkew?.();
          throw skewed(response.clock);
        }
        if (response.kind !== "unavailable") {
          this.#preferred.set(shard, node);
          this.#servedAt.set(node, runtime.now());
          return response;
        }
        reasons.set(node, response.message);
        if (this.#preferred.get(shard) === node) this.#preferred.delete(shard);
        const found = this.#found.get(shard);
        if (found?.leader === node) found.leader = undefined;
        this.#avoided.set(shard, { node, until: runtime.now() + CALL_MS });
        if (!isOnce && runtime.now() > deadline) throw unavailable(shard, reasons);
      }
      if (isOnce || mayRetry?.() === false) throw unavailable(shard, reasons);
      await pause(runtime, backoff(runtime, round, PAUSE_MIN_MS, PAUSE_MAX_MS));
      if (runtime.now() > deadline) throw unavailable(shard, reasons);
    }
  }

  /** Sends a request once to each replica. Resolves with the responses by node. @internal */
  async callEach(shard: number, request: ShardRequest): Promise<Map<number, ShardResponse>> {
    const nodes = this.#options.placement.replicasOf(shard);
    const responses = await Promise.all(nodes.map((node) => this.#callNode(node, shard, request, CALL_MS)));
    return new Map(nodes.map((node, index) => [node, responses[index]!]));
  }

  /** Sends a request to a participant of a transaction. @param mayRetry as for `ask` */
  async callParticipant(
    shard: number,
    request: CommitRequest,
    mayRetry?: () => boolean,
  ): Promise<ShardStatus> {
    const hasTransaction = request.kind === "prepare" || request.kind === "commit";
    if (hasTransaction) this.#searchLeaderIfDue(shard);
    const timeoutMs = CALL_MS + (hasTransaction ? transferMs(request.request) : 0);
    const response = await this.ask(shard, { kind: "commit", request }, timeoutMs, mayRetry);
    if (response.kind !== "status")
      throw new Error(`Invariant: a commit request is answered with a status, not ${response.kind}`);
    return response.status;
  }

  /**
   * Where to send work that is best done at the leader of a shard. A node without a replica looks for the
   * leader in the background, and names another replica meanwhile. Undefined during an election.
   *
   * @param isLinked whether another node is reachable at present
   */
  nodeFor(shard: number, isLinked: (node: number) => boolean): number | undefined {
    const { leaderOf, placement, self } = this.#options;
    const isReachable = (node: number | undefined) => node !== undefined && (node === self || isLinked(node));
    const leader = leaderOf?.(shard);
    if (isReachable(leader)) return leader;
    const replicas = placement.replicasOf(shard);
    if (self !== undefined && replicas.includes(self)) return undefined;
    this.#searchLeaderIfDue(shard);
    return [this.#found.get(shard)?.leader, ...replicas].find(isReachable);
  }

  /** A follower forwards a commit to the leader's log, past the leader's claims (TX-50, TX-56). */
  #searchLeaderIfDue(shard: number): void {
    const { leaderOf, runtime } = this.#options;
    if (leaderOf === undefined || leaderOf(shard) !== undefined) return;
    const found = this.#found.get(shard) ?? { leader: undefined, nextSearchAt: Number.NEGATIVE_INFINITY };
    if (runtime.now() < found.nextSearchAt) return;
    found.nextSearchAt = Number.POSITIVE_INFINITY;
    this.#found.set(shard, found);
    void this.#searchLeader(shard).then((leader) => {
      found.leader = leader;
      found.nextSearchAt = runtime.now() + LEADER_SEARCH_MS;
    });
  }

  async #searchLeader(shard: number): Promise<number | undefined> {
    for (const node of this.#candidates(shard, FOR_LEADER))
      if ((await this.#callNode(node, shard, FOR_LEADER, CALL_MS)).kind === "valid") return node;
    return undefined;
  }

  callHome(id: TransactionId, request: CommitRequest): Promise<ShardStatus> {
    return this.callParticipant(id.home, request);
  }

  /**
   * Calls one node. If another node becomes the leader meanwhile, the router stops waiting, because the old
   * leader may have stopped. Every request may be resent, so a late response is harmless.
   */
  #callNode(node: number, shard: number, request: ShardRequest, timeoutMs: number): Promise<ShardResponse> {
    const { leaderOf, runtime, self, transport } = this.#options;
    const isLeader = node !== self && leaderOf?.(shard) === node;
    const now = runtime.now();
    return new Promise((resolve) => {
      const open: PendingCall = { node, shard, isLeader, until: now + timeoutMs, resolve };
      this.#open.add(open);
      this.#timer.setFor(now + LEADER_POLL_MS);
      const settle = (response: ShardResponse): void => {
        if (this.#open.delete(open)) resolve(response);
      };
      const goOn = (): void => {
        open.until = runtime.now() + timeoutMs;
      };
      transport.ask(node, shard, request, goOn).then(settle, (error) => settle(toUnavailable(error)));
    });
  }

  /** Stops waiting for nodes that have timed out or that no longer lead. @returns when to check again */
  #giveUp(now: number): number {
    // V8 keeps the old tables of a long-lived set, and with them the responses, until a full collection.
    this.#open = new Set(this.#open);
    for (const open of this.#open) {
      const why = this.#reasonToGiveUp(open, now);
      if (why !== undefined && this.#open.delete(open)) open.resolve(without(why));
    }
    return this.#open.size === 0 ? Number.POSITIVE_INFINITY : now + LEADER_POLL_MS;
  }

  #reasonToGiveUp({ node, shard, isLeader, until }: PendingCall, now: number): string | undefined {
    const leader = isLeader ? this.#options.leaderOf?.(shard) : undefined;
    if (leader !== undefined && leader !== node) return `node ${node} no longer leads shard ${shard}`;
    return now >= until ? `node ${node} did not answer in time` : undefined;
  }

  #candidates(shard: number, request: ShardRequest): readonly number[] {
    const { placement, self } = this.#options;
    const replicas = placement.replicasOf(shard);
    // SH-16: every node responds on behalf of a removed shard.
    if (replicas.length === 0 && self !== undefined && placement.removed?.(shard)) return [self];
    const first = this.#first(shard, replicas, request);
    // A request that waits for a lock times out on a healthy node too. The next ones must not try a dead one.
    const servedAt = (node: number) => this.#servedAt.get(node) ?? -1;
    const others = replicas.filter((node) => node !== first).sort((a, b) => servedAt(b) - servedAt(a));
    return first === undefined ? others : [first, ...others];
  }

  #first(shard: number, replicas: readonly number[], request: ShardRequest): number | undefined {
    const { runtime, self, leaderOf } = this.#options;
    if (self !== undefined && replicas.includes(self) && this.#isHere(shard, request)) return self;
    const isForLeader =
      request.kind === "commit" ||
      request.kind === "claim" ||
      request.kind === "awaitClaim" ||
      needsHistory(request);
    const leader = leaderOf?.(shard) ?? (isForLeader ? this.#found.get(shard)?.leader : undefined);
    const avoided = this.#avoided.get(shard);
    const isAvoided = avoided !== undefined && avoided.node === leader && runtime.now() < avoided.until;
    if (leader !== undefined && !isAvoided && replicas.includes(leader)) return leader;
    return this.#preferred.get(shard) ?? (self !== undefined && replicas.includes(self) ? self : undefined);
  }

  /**
   * Whether the replica on this node can serve the request alone. A follower can serve a snapshot that it has
   * reached (TX-18).
   */
  #isHere(shard: number, request: ShardRequest): boolean {
    if (request.kind === "reach") return true;
    if (request.kind !== "read") return false;
    const clock = this.#options.clockOf?.(shard);
    if (clock === undefined) return false;
    if (takesSnapshotHere(request)) return !this.#avoidsSelf(shard);
    return !request.isFresh && request.time.kind === "exact" && clock >= request.time.timestamp;
  }

  #isOwnFollower(node: number, shard: number): boolean {
    const { leaderOf, self } = this.#options;
    return node === self && leaderOf?.(shard) !== self;
  }

  #avoidsSelf(shard: number): boolean {
    const { runtime, self } = this.#options;
    const avoided = this.#avoided.get(shard);
    return avoided !== undefined && avoided.node === self && runtime.now() < avoided.until;
  }
}

/** TX-71: the session goes on to read the replica on its node, which has to reach the read index. */
function takesSnapshotHere(request: ShardRequest): boolean {
  return request.kind === "read" && request.namesPrepared === true && isEmptyRead(request.request);
}

/** TX-60: any replica can serve such a read, but the leader knows best which commits are concurrent. */
function needsHistory(request: ShardRequest): boolean {
  return request.kind === "read" && request.elapsedUs !== undefined;
}

function toUnavailable(error: unknown): ShardResponse {
  return without(messageOf(error));
}

function without(message: string): ShardResponse {
  return { kind: "unavailable", message };
}

function unavailable(shard: number, reasons: ReadonlyMap<number, string>): ClusterError {
  const why = reasons.size === 0 ? "no replica is known" : [...new Set(reasons.values())].join("; ");
  return new ClusterError("KHONSU_UNAVAILABLE", `Shard ${shard} cannot be reached: ${why}`, {
    retryable: true,
  });
}

function skewed(clock: number): ClusterError {
  const message = `A timestamp is too far ahead of the shard, which is at ${clock}: a clock is wrong`;
  return new ClusterError("KHONSU_CLOCK_SKEW", message, { retryable: true, detail: { now: clock } });
}
