/**
 * CL-5: serves client requests, with per-client and total limits. Long polls (requests that wait for a
 * change) have separate limits, because they take long and cost little.
 */
import {
  ClusterError,
  type CommitCoordinator,
  type CoordinatorRequest,
  decodeCoordinatorRequest,
  decodeShardRequest,
  encodeCommitResult,
  encodeShardResponse,
  type ShardAccess,
  type ShardRequest,
} from "@khonsu/cluster";
import { TransportError } from "../../errors.ts";
import type { HeldResponses } from "../../wire/held-responses.ts";
import { toFailure } from "../failure.ts";
import { PART_BYTES } from "../protocol.ts";
import type { ReceivedRequest, ReplyItem } from "../session-codec.ts";
import { assertMayWrite, type Principal } from "./principal.ts";
import type { RequestValidator } from "./request-validator.ts";

export interface DeskLimits {
  /**
   * The maximum number of concurrent requests per client. Further ones get `KHONSU_OVERLOADED`. Default
   * 1,024.
   */
  readonly questionsMax: number;
  /** The maximum number of long polls per client. Default 4,096. */
  readonly waitsMax: number;
  /**
   * The maximum number of concurrent requests across all clients, including disconnected ones. Default
   * 16,384.
   */
  readonly questionsTotalMax: number;
  /** The same for long polls. Default 65,536. */
  readonly waitsTotalMax: number;
  /** The maximum total size of concurrent requests across all clients, in bytes. Default 256 MiB. */
  readonly questionBytesTotalMax: number;
}

export const DEFAULT_DESK_LIMITS: DeskLimits = Object.freeze({
  questionsMax: 1024,
  waitsMax: 4096,
  questionsTotalMax: 16_384,
  waitsTotalMax: 65_536,
  questionBytesTotalMax: 256 * 1024 * 1024,
});

export interface DeskOptions {
  readonly shards: ShardAccess;
  readonly coordinator: CommitCoordinator;
  readonly gate: RequestValidator;
  readonly limits: DeskLimits;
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

type Count = { questions: number; waits: number };
type Account = Count & { readonly room: () => number; readonly principal: (() => Principal) | undefined };

/** Receives a reply, or one part of a response. `isLast` is true once for each request. */
export type OnReply = (reply: ReplyItem, bytes: number, isLast: boolean) => void;

export class RequestDispatcher {
  readonly limits: DeskLimits;
  readonly #options: DeskOptions;
  readonly #total: Count = { questions: 0, waits: 0 };
  #bytes = 0;

  constructor(options: DeskOptions) {
    this.#options = options;
    this.limits = options.limits;
  }

  /** The pending requests of all clients. */
  get underWay(): Readonly<Count> {
    return this.#total;
  }

  /**
   * Opens the account of one client.
   *
   * @param room the bytes of responses that can currently be queued for the client
   * @param principal the current owner of the client's token. Default: the client may write
   */
  seat(room: () => number, principal?: () => Principal): ClientAccount {
    return new ClientAccount(this, { questions: 0, waits: 0, room, principal });
  }

  /** @internal Never throws. */
  answer(request: ReceivedRequest, mine: Account, onReply: OnReply): void {
    const { body, shard } = request;
    try {
      if (body === undefined)
        throw new ClusterError("KHONSU_REQUEST_MALFORMED", "Cannot serve the request: it is empty");
      const piece = this.#options.held.pieceFor(body, mine.room());
      if (piece !== undefined) reply(request.number, piece, onReply);
      else if (shard === undefined) this.#coordinate(request, body, mine, onReply);
      else this.#callShard(request, shard, body, mine, onReply);
    } catch (error) {
      this.#refuse(request, error, onReply);
    }
  }

  #coordinate(request: ReceivedRequest, body: Uint8Array, mine: Account, onReply: OnReply): void {
    const { coordinator, gate } = this.#options;
    const asked = decodeCoordinatorRequest(body);
    gate.checkCoordinatorRequest(asked);
    if (mine.principal !== undefined && isWrite(asked)) assertMayWrite(mine.principal());
    this.#enter("questions", body.length, mine);
    const ask = () =>
      asked.kind === "commit"
        ? coordinator.commit(asked.id, asked.requests)
        : coordinator.recover(asked.id, asked.participants);
    this.#follow(ask, encodeCommitResult, "questions", request, mine, onReply);
  }

  #callShard(
    request: ReceivedRequest,
    shard: number,
    body: Uint8Array,
    mine: Account,
    onReply: OnReply,
  ): void {
    const { gate, shards } = this.#options;
    const asked = decodeShardRequest(body);
    gate.checkShardRequest(shard, asked);
    if (mine.principal !== undefined && asked.kind === "upload") assertMayWrite(mine.principal());
    const kind = isWait(asked) ? "waits" : "questions";
    this.#enter(kind, body.length, mine);
    const { patienceMs } = request;
    const timeout = patienceMs === 0 ? undefined : Math.min(patienceMs, TIMEOUT_MAX_MS);
    const ask = () => shards.ask(shard, asked, timeout);
    this.#follow(ask, encodeShardResponse, kind, request, mine, onReply);
  }

  /** Executes a request, replies with the result, and releases its slot. */
  #follow<T>(
    ask: () => Promise<T>,
    encode: (result: T) => Uint8Array,
    kind: keyof Count,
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
      void ask().then(onResult, onError);
    } catch (error) {
      onError(error);
    }
  }

  /** @internal Releases the resources held for a client. */
  leave(mine: Account): void {
    this.#options.held.forget(mine);
  }

  #refuse({ number }: ReceivedRequest, error: unknown, onReply: OnReply): void {
    const failure = toFailure(error, (what) => this.#options.onFailure("a client request", what));
    onReply({ kind: "failure", number, failure }, FAILURE_BYTES, true);
  }

  #enter(kind: keyof Count, bytes: number, mine: Count): void {
    const { limits } = this;
    const total = kind === "questions" ? limits.questionsTotalMax : limits.waitsTotalMax;
    const own = kind === "questions" ? limits.questionsMax : limits.waitsMax;
    const what = kind === "questions" ? "requests" : "long polls";
    if (mine[kind] >= own) throw overloaded(`${own} ${what} of this client are in progress`);
    if (this.#total[kind] >= total) throw overloaded(`${total} ${what} of all clients are in progress`);
    // A single request is accepted at any size below the per-request limit when no other is in progress.
    if (this.#bytes > 0 && this.#bytes + bytes > limits.questionBytesTotalMax) {
      throw overloaded(`client requests with ${this.#bytes} bytes are in progress`);
    }
    mine[kind]++;
    this.#total[kind]++;
    this.#bytes += bytes;
  }

  #leave(kind: keyof Count, { body }: ReceivedRequest, mine: Count): void {
    mine[kind]--;
    this.#total[kind]--;
    this.#bytes -= body?.length ?? 0;
  }
}

/** The pending requests of one client. */
export class ClientAccount {
  readonly #desk: RequestDispatcher;
  readonly #mine: Account;

  constructor(desk: RequestDispatcher, account: Account) {
    this.#desk = desk;
    this.#mine = account;
  }

  answer(request: ReceivedRequest, onReply: OnReply): void {
    this.#desk.answer(request, this.#mine, onReply);
  }

  /** The client has disconnected. */
  leave(): void {
    this.#desk.leave(this.#mine);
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

/** A recovery counts as a write, because it aborts a transaction that is not decided yet. */
function isWrite(request: CoordinatorRequest): boolean {
  return request.kind === "recover" || [...request.requests.values()].some(({ writes }) => writes.length > 0);
}

function isWait({ kind }: ShardRequest): boolean {
  return kind === "changes" || kind === "awaitChange";
}

function overloaded(why: string): TransportError {
  return new TransportError("KHONSU_OVERLOADED", `Cannot serve the request: ${why}`);
}
