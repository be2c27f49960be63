/**
 * CL-5: serves client requests, with per-client and total limits. Long polls (requests that wait for a
 * change) have separate limits, because they take long and cost little.
 */
import { ClusterError, type CommitCoordinator, decodeShardRequest, type ShardRequest } from "@khonsu/cluster";
import {
  type CoordinatorRequest,
  decodeCoordinatorRequest,
  encodeCommitResult,
  pooledShardResponse,
  type ShardAccess,
} from "@khonsu/cluster/internal";
import { unpooled } from "@khonsu/core/internal";
import { Budget } from "../../flow/budget.ts";
import type { HeldResponses } from "../../wire/held-responses.ts";
import { toFailure } from "../failure.ts";
import { PART_BYTES } from "../protocol.ts";
import type { ReceivedRequest, ReplyItem } from "../session-codec.ts";
import { assertMayWrite, type Principal } from "./principal.ts";
import type { RequestValidator } from "./request-validator.ts";

export interface DispatcherLimits {
  /**
   * The maximum number of concurrent requests per client. Further ones get `KHONSU_OVERLOADED`. Default
   * 1,024.
   */
  readonly callsMax: number;
  /** The maximum number of long polls per client. Default 4,096. */
  readonly waitsMax: number;
  /**
   * The maximum number of concurrent requests across all clients, including disconnected ones. Default
   * 16,384.
   */
  readonly callsTotalMax: number;
  /** The same for long polls. Default 65,536. */
  readonly waitsTotalMax: number;
  /** The maximum total size of concurrent requests across all clients, in bytes. Default 256 MiB. */
  readonly callBytesTotalMax: number;
}

export const DEFAULT_DISPATCHER_LIMITS: DispatcherLimits = Object.freeze({
  callsMax: 1024,
  waitsMax: 4096,
  callsTotalMax: 16_384,
  waitsTotalMax: 65_536,
  callBytesTotalMax: 256 * 1024 * 1024,
});

export interface DispatcherOptions {
  readonly shards: ShardAccess;
  readonly coordinator: CommitCoordinator;
  readonly validator: RequestValidator;
  readonly limits: DispatcherLimits;
  /** Holds large responses for which a client has no room. */
  readonly held: HeldResponses;
  /** Responses up to this size are sent even without room, which ends the client's stream. */
  readonly smallBytes: number;
  /** Receives errors without a code. */
  readonly onFailure: (what: string, error: unknown) => void;
}

/** The maximum replica timeout that a request may specify, in milliseconds. */
const TIMEOUT_MAX_MS = 15_000;
/** The assumed size of a failure, in bytes. */
const FAILURE_BYTES = 256;

type Budgets = { readonly calls: Budget; readonly waits: Budget };
type Account = Budgets & { readonly room: () => number; readonly principal: (() => Principal) | undefined };

/** Receives a reply, or one part of a response. `isLast` is true once for each request. */
export type OnReply = (reply: ReplyItem, bytes: number, isLast: boolean) => void;

/** The pending requests of one client. */
export interface ClientAccount {
  /** Never throws. */
  serve(request: ReceivedRequest, onReply: OnReply): void;
  /** The client has disconnected. */
  leave(): void;
}

export class RequestDispatcher {
  readonly limits: DispatcherLimits;
  readonly #options: DispatcherOptions;
  readonly #total: Budgets;
  readonly #bytes: Budget;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    const { limits } = options;
    this.limits = limits;
    this.#total = budgetsOf("all clients", limits.callsTotalMax, limits.waitsTotalMax);
    this.#bytes = budget(limits.callBytesTotalMax, "bytes of client requests");
  }

  /** The pending requests of all clients. */
  get inFlight(): { readonly calls: number; readonly waits: number } {
    return { calls: this.#total.calls.used, waits: this.#total.waits.used };
  }

  /**
   * Opens the account of one client.
   *
   * @param room the bytes of responses that can currently be queued for the client
   * @param principal the current owner of the client's token. Default: the client may write
   */
  openAccount(room: () => number, principal?: () => Principal): ClientAccount {
    const account = {
      ...budgetsOf("this client", this.limits.callsMax, this.limits.waitsMax),
      room,
      principal,
    };
    return {
      serve: (request, onReply) => this.#serve(request, account, onReply),
      leave: () => this.#options.held.forget(account),
    };
  }

  #serve(request: ReceivedRequest, mine: Account, onReply: OnReply): void {
    const { body, shard } = request;
    try {
      if (body === undefined)
        throw new ClusterError("KHONSU_REQUEST_MALFORMED", "Cannot serve the request: it is empty");
      if (!request.knowsPartitions) {
        const message = "Cannot serve the client: it is of a release before 0.5.0. Upgrade it";
        throw new ClusterError("KHONSU_PROTOCOL_VERSION", message);
      }
      const piece = this.#options.held.pieceFor(body, mine.room());
      if (piece !== undefined) reply(request.number, piece, onReply);
      else if (shard === undefined) this.#coordinate(request, body, mine, onReply);
      else this.#callShard(request, shard, body, mine, onReply);
    } catch (error) {
      this.#refuse(request, error, onReply);
    }
  }

  #coordinate(request: ReceivedRequest, body: Uint8Array, mine: Account, onReply: OnReply): void {
    const { coordinator, validator } = this.#options;
    const decoded = decodeCoordinatorRequest(body);
    validator.checkCoordinatorRequest(decoded);
    if (mine.principal !== undefined && isWrite(decoded)) assertMayWrite(mine.principal());
    this.#enter("calls", body.length, mine);
    const run = () =>
      decoded.kind === "commit"
        ? coordinator.commit(decoded.id, decoded.requests)
        : coordinator.recover(decoded.id, decoded.participants);
    this.#follow(run, encodeCommitResult, "calls", request, mine, onReply);
  }

  #callShard(
    request: ReceivedRequest,
    shard: number,
    body: Uint8Array,
    mine: Account,
    onReply: OnReply,
  ): void {
    const { validator, shards } = this.#options;
    const decoded = decodeShardRequest(body);
    validator.checkShardRequest(shard, decoded);
    // A claim makes writers wait, and a build takes memory.
    const isOfWriter = decoded.kind === "upload" || decoded.kind === "claim" || decoded.kind === "build";
    if (mine.principal !== undefined && isOfWriter) assertMayWrite(mine.principal());
    const kind = isWait(decoded) ? "waits" : "calls";
    this.#enter(kind, body.length, mine);
    const { timeoutMs } = request;
    const timeout = timeoutMs === 0 ? undefined : Math.min(timeoutMs, TIMEOUT_MAX_MS);
    const run = () => shards.ask(shard, decoded, timeout);
    // SH-23: without a majority the directory may never publish the layout that the client will use next.
    const runLearning = async () => {
      const response = await run();
      if (response.kind === "moved") shards.placement.learn?.(response.layout);
      return response;
    };
    this.#follow(
      decoded.kind === "reach" ? runLearning : run,
      pooledShardResponse,
      kind,
      request,
      mine,
      onReply,
    );
  }

  /** Executes a request, replies with the result, and releases its slot. */
  #follow<T>(
    run: () => Promise<T>,
    encode: (result: T) => Uint8Array,
    kind: keyof Budgets,
    request: ReceivedRequest,
    mine: Account,
    onReply: OnReply,
  ): void {
    const onError = (error: unknown) => {
      this.#leave(kind, request, mine);
      this.#refuse(request, error, onReply);
    };
    const onResult = (result: T) => {
      let bytes: Uint8Array;
      try {
        bytes = encode(result);
        const { held, smallBytes } = this.#options;
        if (bytes.length > smallBytes && bytes.length > mine.room()) bytes = held.hold(bytes, mine);
      } catch (error) {
        return onError(error);
      }
      this.#leave(kind, request, mine);
      reply(request.number, bytes, onReply);
    };
    try {
      void run().then(onResult, onError);
    } catch (error) {
      onError(error);
    }
  }

  #refuse({ number }: ReceivedRequest, error: unknown, onReply: OnReply): void {
    const failure = toFailure(error, (what) => this.#options.onFailure("a client request", what));
    onReply({ kind: "failure", number, failure }, FAILURE_BYTES, true);
  }

  #enter(kind: keyof Budgets, bytes: number, mine: Budgets): void {
    mine[kind].check();
    this.#total[kind].check();
    this.#bytes.take(bytes);
    mine[kind].take();
    this.#total[kind].take();
  }

  #leave(kind: keyof Budgets, { body }: ReceivedRequest, mine: Budgets): void {
    mine[kind].release();
    this.#total[kind].release();
    this.#bytes.release(body?.length ?? 0);
  }
}

/** Sends a response, in parts if it is too large for one frame. */
function reply(number: number, bytes: Uint8Array, onReply: OnReply): void {
  let at = 0;
  for (; bytes.length - at > PART_BYTES; at += PART_BYTES) {
    onReply({ kind: "part", number, body: bytes.subarray(at, at + PART_BYTES) }, PART_BYTES, false);
  }
  const last = at === 0 ? bytes : bytes.subarray(at);
  onReply({ kind: "answer", number, body: last }, last.length, true);
}

/** A reply for a slow client. Its limit counts only the reply's own bytes, and not those of a whole pool. */
export function unpooledReply(item: ReplyItem): ReplyItem {
  return item.kind === "answer" ? { ...item, body: unpooled(item.body) } : item;
}

/** A recovery counts as a write, because it aborts a transaction that is not decided yet. */
function isWrite(request: CoordinatorRequest): boolean {
  return request.kind === "recover" || [...request.requests.values()].some(({ writes }) => writes.length > 0);
}

function isWait({ kind }: ShardRequest): boolean {
  return kind === "changes" || kind === "awaitChange";
}

function budgetsOf(whose: string, callsMax: number, waitsMax: number): Budgets {
  return {
    calls: budget(callsMax, `requests of ${whose}`),
    waits: budget(waitsMax, `long polls of ${whose}`),
  };
}

function budget(max: number, what: string): Budget {
  return new Budget(max, (used) => `Cannot serve the request: ${used} ${what} are in progress`);
}
