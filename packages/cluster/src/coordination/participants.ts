/**
 * Sends a coordinator's requests to the shards of a transaction. The first request goes directly to the
 * leader, on this node or another. If that fails, or if the coordinator resends the request, the router looks
 * for a replica that responds. A shard may receive a request twice (TX-1).
 *
 * While a shard is down, only one request keeps looking for it. Each unfinished transaction resends its
 * requests several times a second, and a search for each of them would leave the node no time for other work.
 * A few resends still ask each replica once, because that one request may be failing for its own reasons.
 */

import type { Runtime } from "@khonsu/core";
import { ClusterError } from "../errors.ts";
import type { CommitRequest, ShardResponse } from "../ports/messages.ts";
import { transferMs } from "../ports/transfer-time.ts";
import type { Transport } from "../ports/transport.ts";
import type { ShardReplica } from "../replica/shard-replica.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";

export interface ParticipantsOptions {
  /** Sends a request to the leader of a shard, and looks for that leader if necessary. */
  readonly router: {
    callParticipant(shard: number, request: CommitRequest, mayRetry?: () => boolean): Promise<ShardStatus>;
  };
  /** The replica of a shard on this node, if it is the leader. */
  readonly ledHere: (shard: number) => Pick<ShardReplica, "participate"> | undefined;
  /** The node that leads a shard, if this node knows it. It may be out of date. */
  readonly leaderOf: (shard: number) => number | undefined;
  readonly transport: Transport;
  readonly runtime: Pick<Runtime, "now">;
}

/** A shard counts as down after this many milliseconds without a serving replica. An election is shorter. */
const DOWN_AFTER_MS = 1000;

/** How many resends pass in each `DOWN_AFTER_MS` meanwhile. Their jitter makes transactions take turns. */
const RESENDS_MAX = 8;

/** A request with a shorter `transferMs` has arrived before its first resend. */
const LARGE_MS = 100;

/** A large request that may still be on its way. */
interface Transfer {
  readonly leader: number | undefined;
  readonly until: number;
}

/** A time in which no replica has served a request for a shard. */
interface Outage {
  readonly since: number;
  /** The request that keeps looking, once the shard counts as down. */
  probe: object | undefined;
  /** The resends that have passed since `countedFrom`. */
  resends: number;
  countedFrom: number;
}

/**
 * The response to a request whose timestamps are too far ahead of the shard's. Nothing was recorded, and
 * another leader may admit the same request, so the coordinator makes home abort the transaction.
 */
const TOO_FAR_AHEAD: ShardStatus = { kind: "refused", reason: { kind: "timestamp-limit" } };

export class Participants {
  readonly #options: ParticipantsOptions;
  /** By shard. */
  readonly #outages = new Map<number, Outage>();
  readonly #transfers = new WeakMap<ShardTransaction, Transfer>();

  constructor(options: ParticipantsOptions) {
    this.#options = options;
  }

  /**
   * @param isAgain whether the request was sent before
   * @param onStatus receives the response, once; it is never called if there is none
   */
  call(
    shard: number,
    request: CommitRequest,
    isAgain: boolean,
    onStatus: (status: ShardStatus) => void,
  ): void {
    const transaction = request.kind === "prepare" || request.kind === "commit" ? request.request : undefined;
    if (isAgain && (this.#isInTransit(shard, transaction) || !this.#mayResend(shard))) return;
    if (transaction !== undefined) this.#noteTransfer(shard, transaction);
    const onResponse = (status: ShardStatus): void => {
      this.#outages.delete(shard);
      onStatus(status);
    };
    const route = (): void => {
      this.#options.router
        .callParticipant(shard, request, () => this.#mayRetry(shard, route))
        .then(onResponse, (error: unknown) => {
          const outage = this.#outages.get(shard);
          if (outage?.probe === route) outage.probe = undefined;
          if (error instanceof ClusterError && error.code === "KHONSU_CLOCK_SKEW") onResponse(TOO_FAR_AHEAD);
        });
    };
    const response = isAgain ? undefined : this.#callDirectly(shard, request);
    if (response === undefined) route();
    else response.then((status) => (status === undefined ? route() : onResponse(status)), route);
  }

  #noteTransfer(shard: number, transaction: ShardTransaction): void {
    const { leaderOf, runtime } = this.#options;
    const milliseconds = transferMs(transaction);
    if (milliseconds < LARGE_MS) return;
    this.#transfers.set(transaction, { leader: leaderOf(shard), until: runtime.now() + milliseconds });
  }

  /** A new leader gets the request at once, since the old one may hang. */
  #isInTransit(shard: number, transaction: ShardTransaction | undefined): boolean {
    const { leaderOf, runtime } = this.#options;
    const transfer = transaction && this.#transfers.get(transaction);
    if (transfer === undefined || runtime.now() >= transfer.until) return false;
    return (leaderOf(shard) ?? transfer.leader) === transfer.leader;
  }

  #mayResend(shard: number): boolean {
    const outage = this.#outages.get(shard);
    if (outage?.probe === undefined) return true;
    const now = this.#options.runtime.now();
    if (now - outage.countedFrom >= DOWN_AFTER_MS) [outage.resends, outage.countedFrom] = [0, now];
    return outage.resends++ < RESENDS_MAX;
  }

  /** @param search identifies a request that no replica has served */
  #mayRetry(shard: number, search: object): boolean {
    const now = this.#options.runtime.now();
    const outage = this.#outages.getOrInsertComputed(shard, () => ({
      since: now,
      probe: undefined,
      resends: 0,
      countedFrom: now,
    }));
    if (now - outage.since < DOWN_AFTER_MS) return true;
    outage.probe ??= search;
    return outage.probe === search;
  }

  /**
   * @returns undefined if no leader is known; resolves with undefined if the leader has no status to report
   */
  #callDirectly(shard: number, request: CommitRequest): Promise<ShardStatus | undefined> | undefined {
    const { ledHere, leaderOf, transport } = this.#options;
    const here = ledHere(shard);
    if (here !== undefined) return here.participate(request);
    const leader = leaderOf(shard);
    return leader === undefined
      ? undefined
      : transport.ask(leader, shard, { kind: "commit", request }).then(statusIn);
  }
}

function statusIn(response: ShardResponse): ShardStatus | undefined {
  return response.kind === "status" ? response.status : undefined;
}
