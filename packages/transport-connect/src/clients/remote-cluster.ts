/**
 * Access to a cluster's shards and coordinator for the sessions of a remote client. A request goes to its
 * shard's leader if the client knows it, and a commit to the leader of its home shard. If a node does not
 * respond, the client tries another one. Requests may be retried. A commit is retried under the same id, so
 * that it takes effect at most once and every node gives the same response (CL-1). It is in doubt only if no
 * node responds in time (CL-2).
 */

import type { TransactionId } from "@khonsu/2pc";
import {
  ClusterError,
  type ClusterErrorCode,
  type CommitCoordinator,
  type CommitResult,
  decodeShardResponse,
  encodeShardRequest,
  type ShardRequest,
} from "@khonsu/cluster";
import {
  backoff,
  type CoordinatorRequest,
  changesDefinition,
  decodeCommitResult,
  isSentOnce,
  type KeyPlacement,
  pause,
  pooledCoordinatorRequest,
  pooledShardRequest,
  type ServedResponse,
  type ShardAccess,
  type ShardTransaction,
  SLOW_BYTES_PER_MS,
  uploadApplyMs,
} from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { wholeResponse } from "../wire/held-responses.ts";
import type { ClientLink, ClientRequest } from "./client-link.ts";
import type { Connections } from "./connections.ts";
import { isCoded } from "./failure.ts";

export interface ClientTimeouts {
  /** How long one node may take to respond, in milliseconds. Default 3,000. */
  readonly responseMs: number;
  /** How long one node may take to commit, in milliseconds. Default 5,000. */
  readonly commitMs: number;
  /** How long all nodes together may take, in milliseconds. Default 10,000. */
  readonly totalMs: number;
  /**
   * Whether a transaction fails if no node has responded in time. By default `transact` retries it, as after
   * a conflict, so that an outage only delays it.
   */
  readonly isFinal?: boolean;
  /** Called for a request that has no response after two seconds, unless it is a long poll. */
  readonly onSlow?: () => void;
}

export const DEFAULT_CLIENT_TIMEOUTS: ClientTimeouts = Object.freeze({
  responseMs: 3000,
  commitMs: 5000,
  totalMs: 10_000,
});

/** The given timeouts, with the default for each one that is missing or undefined. */
export function resolveTimeouts(given: Partial<ClientTimeouts> = {}): ClientTimeouts {
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...DEFAULT_CLIENT_TIMEOUTS, ...Object.fromEntries(defined) };
}

/** Codes after which another node, or a later attempt, may succeed. */
const ELSEWHERE: ReadonlySet<string> = new Set([
  "KHONSU_PEER_UNREACHABLE",
  "KHONSU_PEER_TIMEOUT",
  "KHONSU_UNAVAILABLE",
  "KHONSU_OVERLOADED",
  "KHONSU_CLIENT_TOO_SLOW",
]);

/** Codes that guarantee that the node has not executed the request. */
const UNTOUCHED: ReadonlySet<string> = new Set([
  "KHONSU_OVERLOADED",
  "KHONSU_REQUEST_MALFORMED",
  "KHONSU_UNAUTHENTICATED",
  "KHONSU_PERMISSION_DENIED",
  "KHONSU_FRAME_TOO_LARGE",
  "KHONSU_STORAGE_FULL",
]);

const NO_RESPONSE = "The cluster did not answer in time";
/** The client does not know the size of a table, so it allows this time for its indexes, in milliseconds. */
const INDEX_BUILD_MS = 120_000;
const SLOW_MS = 2000;
const PAUSE_MIN_MS = 5;
const PAUSE_MAX_MS = 200;

export class RemoteCluster implements ShardAccess, CommitCoordinator {
  readonly placement: KeyPlacement;
  readonly #connections: Connections;
  readonly #runtime: Runtime;
  readonly #timeouts: ClientTimeouts;
  /** By shard and token. */
  readonly #claimWaits = new Map<string, Promise<ServedResponse>>();

  constructor(placement: KeyPlacement, connections: Connections, runtime: Runtime, timeouts: ClientTimeouts) {
    this.placement = placement;
    this.#connections = connections;
    this.#runtime = runtime;
    this.#timeouts = timeouts;
  }

  ask(shard: number, request: ShardRequest, timeoutMs = 0): Promise<ServedResponse> {
    if (request.kind === "awaitClaim") return this.#awaitClaim(shard, request);
    const isWait = request.kind === "changes" || request.kind === "awaitChange";
    const response = this.#callShard(shard, request, timeoutMs, isWait);
    // Renewals continue while the shard applies a large commit, and no caller waits for them.
    const isRenewal = request.kind === "upload" && request.step === "renew";
    return isWait || isRenewal ? response : this.#watched(response);
  }

  /** The writers that a claim holds back share one request, so that they leave room for other requests. */
  #awaitClaim(
    shard: number,
    request: Extract<ShardRequest, { kind: "awaitClaim" }>,
  ): Promise<ServedResponse> {
    const name = `${shard} ${request.token}`;
    const response =
      this.#claimWaits.get(name) ??
      this.#watched(this.#callShard(shard, request, 0, false)).finally(() => this.#claimWaits.delete(name));
    this.#claimWaits.set(name, response);
    return response;
  }

  #watched<T>(work: Promise<T>): Promise<T> {
    const { onSlow } = this.#timeouts;
    return onSlow === undefined ? work : work.finally(this.#runtime.schedule(SLOW_MS, onSlow));
  }

  /** The timeout of an attempt. If the deadline is final, the last attempt ends with it. */
  #limitWithin(limitMs: number, deadline: number): number {
    if (!this.#timeouts.isFinal) return limitMs;
    return Math.max(1, Math.min(limitMs, Math.ceil(deadline - this.#runtime.now())));
  }

  async #callShard(
    shard: number,
    request: ShardRequest,
    timeoutMs: number,
    isWait: boolean,
  ): Promise<ServedResponse> {
    const call: ClientRequest = {
      shard,
      // A long poll would keep a whole pool in memory.
      body: isWait ? encodeShardRequest(request) : pooledShardRequest(request),
      timeoutMs,
      isWait,
      isSent: false,
    };
    const { responseMs, totalMs } = this.#timeouts;
    const limitMs = responseMs + timeoutMs;
    const fromNow = () => this.#runtime.now() + Math.max(totalMs, limitMs);
    let deadline = fromNow();
    for (let attempt = 0; ; attempt++) {
      const link = this.#connections.linkTo(shard) ?? (await this.#anyLink(deadline));
      const sentAt = this.#runtime.now();
      try {
        const fetchPiece = async (body: Uint8Array) => {
          const piece = await link.call({ ...call, body, isWait: false }, limitMs);
          deadline = fromNow();
          return piece;
        };
        const first = await link.call(call, isWait ? limitMs : this.#limitWithin(limitMs, deadline));
        return toResponse(await wholeResponse(first, fetchPiece));
      } catch (error) {
        // A node that cannot reach a replica reports that immediately, and the transaction reads the other
        // shards. If a claim reaches no leader, the attempt runs without one.
        const isResponse = isSentOnce(request) && isCoded(error) && error.code === "KHONSU_UNAVAILABLE";
        if (isResponse || !this.#goesElsewhere(error, link)) throw toClusterError(error);
        // A healthy node holds a long poll, so the retries begin only when its connection breaks.
        const isBroken = isCoded(error) && error.code === "KHONSU_PEER_UNREACHABLE";
        if (isWait && isBroken && this.#runtime.now() - sentAt > responseMs) deadline = fromNow();
        // A long poll at a silent node takes all of its time, and the other nodes may be healthy.
        const mayEnd = !isWait || attempt > 0;
        if (mayEnd && this.#runtime.now() >= deadline) throw await this.#unavailable(NO_RESPONSE, error);
      }
      await pause(this.#runtime, backoff(this.#runtime, attempt, PAUSE_MIN_MS, PAUSE_MAX_MS));
    }
  }

  async #anyLink(deadline: number): Promise<ClientLink> {
    try {
      return await this.#connections.link(deadline);
    } catch (error) {
      if (!this.#timeouts.isFinal || !isCoded(error) || !ELSEWHERE.has(error.code)) throw error;
      throw await this.#unavailable(NO_RESPONSE, error);
    }
  }

  commit(id: TransactionId, requests: ReadonlyMap<number, ShardTransaction>): Promise<CommitResult> {
    const extraMs = uploadApplyMs(requests);
    const mayIndex = [...requests.values()].some(({ writes }) => writes.some(changesDefinition));
    const request = { kind: "commit", id, requests } as const;
    const result = this.#coordinate(request, extraMs, mayIndex ? INDEX_BUILD_MS : 0);
    return extraMs === 0 && !mayIndex ? this.#watched(result) : result;
  }

  recover(id: TransactionId, participants: readonly number[]): Promise<CommitResult> {
    return this.#coordinate({ kind: "recover", id, participants: [...participants].sort((a, b) => a - b) });
  }

  /**
   * @param applyMs the time that the shards may need for uploaded rows
   * @param resendMs how much longer the request is resent. It does not prolong the wait for one node.
   */
  async #coordinate(request: CoordinatorRequest, applyMs = 0, resendMs = 0): Promise<CommitResult> {
    const body = pooledCoordinatorRequest(request);
    const extraMs = applyMs + Math.floor(body.length / SLOW_BYTES_PER_MS);
    const call: ClientRequest = { shard: undefined, body, timeoutMs: 0, isWait: false, isSent: false };
    const deadline = this.#runtime.now() + this.#timeouts.totalMs + extraMs + resendMs;
    for (let attempt = 0; ; attempt++) {
      const wasSent = call.isSent;
      let link: ClientLink | undefined;
      try {
        link = this.#connections.linkTo(request.id.home) ?? (await this.#connections.link(deadline));
        const limitMs = this.#limitWithin(this.#timeouts.commitMs + Math.ceil(extraMs), deadline);
        const result = decodeCommitResult(await link.call(call, limitMs));
        if (result.kind !== "inDoubt" || this.#runtime.now() >= deadline) return result;
        this.#connections.leave(link);
      } catch (error) {
        if (isCoded(error) && UNTOUCHED.has(error.code)) call.isSent = wasSent;
        const goesOn =
          link !== undefined && this.#goesElsewhere(error, link) && this.#runtime.now() < deadline;
        if (!goesOn && call.isSent) return { kind: "inDoubt" };
        if (!goesOn) throw await this.#notApplied(request.id, error);
      }
      await pause(this.#runtime, backoff(this.#runtime, attempt, PAUSE_MIN_MS, PAUSE_MAX_MS));
    }
  }

  /** Whether another attempt may help. If the link is at fault, the client stops using it. */
  #goesElsewhere(error: unknown, link: ClientLink): boolean {
    if (!isCoded(error) || !ELSEWHERE.has(error.code)) return false;
    if (error.code !== "KHONSU_OVERLOADED") this.#connections.leave(link);
    return true;
  }

  /** The error if nothing was applied and nothing will be applied. */
  async #notApplied(id: TransactionId, cause: unknown): Promise<unknown> {
    if (!isCoded(cause) || !ELSEWHERE.has(cause.code)) return toClusterError(cause);
    return this.#unavailable("Cannot commit: no node accepted the request, nothing was applied", cause, id);
  }

  /** The error if no node has responded in time. It names the nodes that are missing. */
  async #unavailable(what: string, cause: unknown, transactionId?: TransactionId): Promise<ClusterError> {
    const missing = await this.#connections.missing();
    const which = missing.length === 0 ? "" : `; no node answers at ${missing.join(", ")}`;
    const retryable = !this.#timeouts.isFinal;
    const details = { retryable, cause, ...(transactionId !== undefined && { transactionId }) };
    return new ClusterError("KHONSU_UNAVAILABLE", `${what}: ${messageOf(cause)}${which}`, details);
  }
}

function toResponse(bytes: Uint8Array): ServedResponse {
  const response = decodeShardResponse(bytes);
  if (response.kind !== "unavailable" && response.kind !== "clock-skew") return response;
  throw new ClusterError("KHONSU_UNAVAILABLE", `A node answered ${response.kind}`, { retryable: true });
}

/**
 * A session treats an error that is not a `ClusterError` as an unknown outcome. Here it is known that the
 * request had no effect.
 */
function toClusterError(error: unknown): unknown {
  if (error instanceof ClusterError || !isCoded(error)) return error;
  if (error.code === "KHONSU_TRANSPORT_CLOSED") {
    return new ClusterError("KHONSU_STORE_CLOSED", "The client was closed", { cause: error });
  }
  const { code, message, retryable = false } = error;
  return new ClusterError(code as ClusterErrorCode, message, { retryable, cause: error });
}
