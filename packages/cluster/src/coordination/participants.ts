/**
 * Sends a coordinator's requests to the shards of a transaction. The first request goes directly to the
 * leader, on this node or another. If that fails, or if the coordinator resends the request, the router looks
 * for a replica that responds. A shard may receive a request twice (TX-1).
 */

import { ClusterError } from "../errors.ts";
import type { Router } from "../node/router.ts";
import type { CommitRequest, ShardResponse } from "../ports/messages.ts";
import type { Transport } from "../ports/transport.ts";
import type { ShardReplica } from "../replica/shard-replica.ts";
import type { ShardStatus } from "../shard/state-machine.ts";

export interface ParticipantsOptions {
  readonly router: Pick<Router, "callParticipant">;
  /** The replica of a shard on this node, if it is the leader. */
  readonly ledHere: (shard: number) => Pick<ShardReplica, "participate"> | undefined;
  /** The node that leads a shard, if this node knows it. It may be out of date. */
  readonly leaderOf: (shard: number) => number | undefined;
  readonly transport: Transport;
}

/**
 * The response to a request whose timestamps are too far ahead of the shard's. Nothing was recorded, and
 * another leader may admit the same request, so the coordinator makes home abort the transaction.
 */
const TOO_FAR_AHEAD: ShardStatus = { kind: "refused", reason: { kind: "timestamp-limit" } };

export class Participants {
  readonly #options: ParticipantsOptions;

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
    const route = (): void => {
      this.#options.router.callParticipant(shard, request).then(onStatus, (error: unknown) => {
        if (error instanceof ClusterError && error.code === "KHONSU_CLOCK_SKEW") onStatus(TOO_FAR_AHEAD);
      });
    };
    const response = isAgain ? undefined : this.#callDirectly(shard, request);
    if (response === undefined) route();
    else response.then((status) => (status === undefined ? route() : onStatus(status)), route);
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
