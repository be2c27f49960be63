/**
 * `KhonsuService`, for programs in any language. Each call runs as a separate transaction in a session on
 * this node. Rows are Arrow IPC in both directions. Received rows are checked before they are stored, because
 * other software may have written them.
 */
import { create } from "@bufbuild/protobuf";
import type { ConnectRouter, HandlerContext, ServiceImpl } from "@connectrpc/connect";
import {
  ClusterSession,
  type ClusterTransaction,
  type ClusterTransactOptions,
  type CommitCoordinator,
} from "@khonsu/cluster";
import type { HybridClock, ShardAccess } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { decodeForeign } from "@khonsu/core/values";
import { Budget } from "../../flow/budget.ts";
import * as pb from "../../gen/khonsu/client/v1/khonsu_pb.ts";
import { outcomeOf, parseOutcomeId } from "../outcome.ts";
import { toConnectError } from "./client-error.ts";
import {
  ageOf,
  expectationOf,
  fromChange,
  ISOLATION,
  malformed,
  mapped,
  nameOf,
  ON_CONFLICT,
  readKey,
  selectionOf,
  staleReadOptions,
  toStep,
  toTimestamp,
} from "./operations.ts";
import {
  type Authenticator,
  admissionKey,
  assertMayWrite,
  assertStillAdmitted,
  type Principal,
} from "./principal.ts";
import { ResponseSize } from "./response-size.ts";

export interface KhonsuServiceOptions {
  readonly shards: ShardAccess;
  readonly coordinator: CommitCoordinator;
  readonly clock: HybridClock;
  readonly runtime: Runtime;
  readonly authenticator: Authenticator;
  readonly onFailure: (what: string, error: unknown) => void;
  /** The maximum number of operations in a transaction. */
  readonly operationsMax: number;
  /** The maximum number of concurrent Scan and Watch streams across all clients. */
  readonly streamsMax: number;
}

const OUTCOME = {
  committed: pb.OutcomeClass.COMMITTED,
  "not-applied": pb.OutcomeClass.NOT_APPLIED,
  "unknown-settled": pb.OutcomeClass.UNKNOWN_SETTLED,
  "unknown-in-flight": pb.OutcomeClass.UNKNOWN_IN_FLIGHT,
} as const;

export function registerKhonsuService(router: ConnectRouter, options: KhonsuServiceOptions): void {
  const calls = new Calls(options);
  const streams = new Budget(
    options.streamsMax,
    (used) => `Cannot open the stream: ${used} scans and watches are open`,
  );
  const toError = (what: string) => (error: unknown) =>
    toConnectError(error, (inner) => options.onFailure(what, inner));
  const call =
    <I, O>(what: string, run: (request: I, context: HandlerContext) => Promise<O>) =>
    (request: I, context: HandlerContext): Promise<O> =>
      run(request, context).catch((error: unknown) => {
        throw toError(what)(error);
      });
  async function* stream<T>(what: string, responses: AsyncGenerator<T>): AsyncGenerator<T, void, undefined> {
    let release: (() => void) | undefined;
    try {
      release = streams.lease();
      yield* responses;
    } catch (error) {
      throw toError(what)(error);
    } finally {
      release?.();
    }
  }
  const implementation: ServiceImpl<typeof pb.KhonsuService> = {
    get: call("Get", (request, context) => calls.get(request, context)),
    put: call("Put", (request, context) => calls.put(request, context)),
    delete: call("Delete", (request, context) => calls.delete(request, context)),
    transact: call("Transact", (request, context) => calls.transact(request, context)),
    outcome: call("Outcome", (request, context) => calls.outcome(request, context)),
    scan: (request, context) => stream("Scan", calls.scan(request, context)),
    watch: (request, context) => stream("Watch", calls.watch(request, context)),
  };
  router.service(pb.KhonsuService, implementation);
}

class Calls {
  readonly #options: KhonsuServiceOptions;

  constructor(options: KhonsuServiceOptions) {
    this.#options = options;
  }

  get({ available, key }: pb.GetRequest, context: HandlerContext): Promise<pb.GetResponse> {
    // The signal ends a call at its deadline, and when its client disconnects.
    const { signal } = context;
    return this.#session().transact(
      async (tx) => {
        const response = await readKey(tx, key, new ResponseSize(context));
        return Object.assign(response, ageOf(tx));
      },
      { readOnly: true, signal, ...(available !== undefined && staleReadOptions(available)) },
    );
  }

  async put({ expect, key, rows }: pb.PutRequest, context: HandlerContext): Promise<pb.PutResponse> {
    assertMayWrite(this.#principal(context));
    const batch = decodeForeign(rows);
    const timestamp = await this.#commit((tx) => tx.write(key, batch, expectationOf(expect)), context);
    return create(pb.PutResponseSchema, { timestamp });
  }

  async delete({ key, expect }: pb.DeleteRequest, context: HandlerContext): Promise<pb.DeleteResponse> {
    const timestamp = await this.#commit((tx) => tx.delete(key, expectationOf(expect)), context);
    return create(pb.DeleteResponseSchema, { timestamp });
  }

  async transact(request: pb.TransactRequest, context: HandlerContext): Promise<pb.TransactResponse> {
    const { operations, isolation, onConflict, keyColumn, retriesMax } = request;
    const { operationsMax } = this.#options;
    if (operations.length < 1 || operations.length > operationsMax) {
      throw malformed(`a transaction has 1 to ${operationsMax} operations, this has ${operations.length}`);
    }
    const isWrite = operations.some(
      ({ operation }) => operation.case !== "get" && operation.case !== "expect",
    );
    const steps = operations.map(({ operation }) => toStep(operation));
    const gets: pb.GetResponse[] = [];
    const size = new ResponseSize(context, { isLimited: true });
    const timestamp = await this.#commit(
      async (tx) => {
        gets.length = 0;
        size.reset();
        for (const step of steps) {
          const got = await step(tx, size);
          if (got !== undefined) gets.push(got);
        }
      },
      context,
      isWrite,
      {
        isolation: nameOf(ISOLATION, isolation, "an isolation level"),
        onConflict: nameOf(ON_CONFLICT, onConflict, "a resolution"),
        keyColumn,
        maxRetries: retriesMax,
      },
    );
    return create(pb.TransactResponseSchema, { gets, ...(isWrite && { timestamp }) });
  }

  async outcome({ transactionId }: pb.OutcomeRequest, context: HandlerContext): Promise<pb.OutcomeResponse> {
    // The request aborts a transaction that is not decided yet.
    assertMayWrite(this.#principal(context));
    const id = parseOutcomeId(transactionId, this.#options.shards.placement);
    const { outcome, timestamp } = await outcomeOf(this.#options.coordinator, id);
    const response = create(pb.OutcomeResponseSchema, { outcome: OUTCOME[outcome] });
    if (timestamp !== undefined) response.timestamp = BigInt(timestamp);
    return response;
  }

  /** A scan reads a snapshot, so it never has to be retried: rows that were sent cannot be taken back. */
  async *scan(request: pb.ScanRequest, context: HandlerContext): AsyncGenerator<pb.ScanResponse> {
    const { available, limit, reverse } = request;
    const selection = selectionOf(request.selection);
    const session = this.#session();
    // The snapshot is as recent as this node's clock, so that a client finds what it has just written.
    if (available === undefined) session.observe(this.#options.clock.next());
    const kind =
      available === undefined ? ({ consistency: "snapshot" } as const) : staleReadOptions(available);
    using tx = session.begin({ readOnly: true, ...kind });
    const size = new ResponseSize(context);
    for await (const [key, batch] of tx.scan({ ...selection, reverse, ...(limit > 0 && { limit }) })) {
      context.signal.throwIfAborted();
      this.#principal(context);
      size.reset();
      const rows = size.encode(batch);
      yield create(pb.ScanResponseSchema, { key, rows, ...ageOf(tx) });
    }
  }

  /** The first message reports the position of the watch, and the following ones the commits. */
  async *watch(request: pb.WatchRequest, context: HandlerContext): AsyncGenerator<pb.WatchResponse> {
    const { fromTimestamp, resume } = request;
    const watch = this.#session().watch({
      ...selectionOf(request.selection),
      signal: context.signal,
      ...(fromTimestamp !== undefined && { fromTimestamp: toTimestamp(fromTimestamp) }),
      ...(Object.keys(resume).length > 0 && { resume: mapped(resume, toTimestamp) }),
    });
    // If the request gives the position, the watch need not wait for it.
    if (watch.position === undefined) await watch.started;
    let position = mapped(watch.position ?? {}, BigInt);
    yield create(pb.WatchResponseSchema, { position });
    const size = new ResponseSize(context);
    for await (const { shard, timestamp, changes } of watch) {
      this.#principal(context);
      // A watch of one shard extends to the others when it meets a partitioned table (PT-15).
      const now = Object.keys(position).length === 1 ? watch.position! : {};
      const isExtended = Object.keys(now).length > 1;
      if (isExtended) position = mapped(now, BigInt);
      const fields = {
        ...(isExtended && { position }),
        shard,
        timestamp: BigInt(timestamp),
        changes: changes.map((change) => fromChange(change, size)),
      };
      yield create(pb.WatchResponseSchema, fields);
      size.reset();
    }
  }

  /** @throws TransportError `KHONSU_UNAUTHENTICATED` if the token was revoked during the call */
  #principal({ values }: HandlerContext): Principal {
    return assertStillAdmitted(this.#options.authenticator, values.get(admissionKey));
  }

  #session(): ClusterSession {
    return new ClusterSession(this.#options);
  }

  /** @returns the commit timestamp */
  #commit(
    body: (tx: ClusterTransaction) => void | Promise<void>,
    context: HandlerContext,
    isWrite = true,
    options: ClusterTransactOptions = {},
  ): Promise<bigint> {
    let committed = 0n;
    const noting = async (tx: ClusterTransaction) => {
      await body(tx);
      const principal = this.#principal(context);
      if (isWrite) assertMayWrite(principal);
      tx.onCommit((timestamp) => {
        committed = BigInt(timestamp);
      });
    };
    return this.#session()
      .transact(noting, { ...options, signal: context.signal })
      .then(() => committed);
  }
}
