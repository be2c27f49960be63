/**
 * A cluster client. It offers the same sessions as a node, over connections that fail over to another node
 * when one is lost.
 */

import type { TransactionId } from "@khonsu/2pc";
import { formatTransactionId } from "@khonsu/2pc/internal";
import {
  ClusterSession,
  type ClusterTransaction,
  type ClusterTransactionOptions,
  type ClusterTransactOptions,
  type ClusterWatch,
  type ClusterWatchOptions,
} from "@khonsu/cluster";
import { AdvisoryLockTable, decodeKeyLayout, HybridClock, LiveKeyMap } from "@khonsu/cluster/internal";
import { KhonsuError, type LiveOptions, type LiveQuery, type Runtime } from "@khonsu/core";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { TransportError } from "../errors.ts";
import type { DescribeResponse } from "../gen/khonsu/client/v1/client_pb.ts";
import type { OpenLink } from "./client-link.ts";
import { Connections } from "./connections.ts";
import { NodeClock } from "./node-clock.ts";
import { outcomeOf, parseOutcomeId, type TransactionOutcome } from "./outcome.ts";
import { probesOf } from "./protocol.ts";
import { type ClientTimeouts, RemoteCluster, resolveTimeouts } from "./remote-cluster.ts";
import type { LeaderHints } from "./session-codec.ts";

/** The options of clients in Node and in browsers. */
export interface ClientOptions {
  /**
   * Members of the cluster as `host:port`, `http://host:port` or `https://host:port`, at least one. The
   * client discovers the others from them.
   */
  readonly addresses: readonly string[];
  /**
   * Whether `connectCluster` keeps trying until a node responds. Default: false, and it fails with
   * `KHONSU_UNAVAILABLE` after ten seconds.
   */
  readonly waitForReady?: boolean | undefined;
  /** Ends `connectCluster` with `KHONSU_ABORTED`. It has no effect on a client that is connected. */
  readonly signal?: AbortSignal | undefined;
  /** The bearer token, or a function that returns it for each connection. Default: none. */
  readonly token?: string | (() => string) | undefined;
  /** The timeout for connecting to one node, in milliseconds. Default 2,000. */
  readonly connectMs?: number;
  readonly timeouts?: Partial<ClientTimeouts>;
  /** Default: the system runtime. */
  readonly runtime?: Runtime;
}

const CLIENT_OPTIONS = ["addresses", "waitForReady", "signal", "token", "connectMs", "timeouts", "runtime"];
const TIMEOUTS = ["responseMs", "commitMs", "totalMs", "isFinal", "onSlow"];

/**
 * @param more the options that only this kind of client has
 * @throws KhonsuError `KHONSU_INVALID_OPTION`
 */
export function checkClientOptions(options: ClientOptions, more: readonly string[]): void {
  refuseUnknownOptions("connectCluster", options, [...CLIENT_OPTIONS, ...more]);
  refuseUnknownOptions("timeouts", options.timeouts ?? {}, TIMEOUTS);
}

/** Opens links of one kind. They set the client's clock and may report the leaders of shards. */
export type LinkOpener = (
  runtime: Runtime,
  clock: NodeClock,
  onLeaders: (hints: LeaderHints) => void,
) => OpenLink;

export class ClusterClient {
  readonly #connections: Connections;
  readonly #remote: RemoteCluster;
  readonly #clock: HybridClock;
  readonly #runtime: Runtime;
  readonly #advisoryLocks = new AdvisoryLockTable();
  readonly #session: ClusterSession;
  readonly #description: DescribeResponse;

  private constructor(
    connections: Connections,
    remote: RemoteCluster,
    clock: HybridClock,
    runtime: Runtime,
    description: DescribeResponse,
  ) {
    this.#connections = connections;
    this.#remote = remote;
    this.#clock = clock;
    this.#runtime = runtime;
    this.#description = description;
    this.#session = this.session();
  }

  /** @internal */
  static async connect(options: ClientOptions, runtime: Runtime, opener: LinkOpener): Promise<ClusterClient> {
    const nodeClock = new NodeClock(runtime);
    const open = opener(runtime, nodeClock, (hints) => connections.onLeaders(hints));
    const connections: Connections = new Connections({
      addresses: options.addresses,
      open,
      runtime,
      connectMs: options.connectMs ?? 2000,
    });
    const timeouts = resolveTimeouts(options.timeouts);
    const { signal, waitForReady = false } = options;
    const giveUp = (): void =>
      connections.close(new TransportError("KHONSU_TRANSPORT_CLOSED", "The client could not connect"));
    signal?.addEventListener("abort", giveUp);
    try {
      signal?.throwIfAborted();
      const deadline = waitForReady ? Number.POSITIVE_INFINITY : runtime.now() + timeouts.totalMs;
      const { description } = await connections.link(deadline);
      signal?.throwIfAborted();
      const { shardCount, delimiter, keyLayout, probes } = description;
      const bootstrapped = { shardCount, delimiter };
      const placement = new LiveKeyMap(keyLayout === undefined ? bootstrapped : decodeKeyLayout(keyLayout));
      if (probesOf(placement).join() !== probes.join()) {
        const message =
          "Cannot connect: the cluster places keys with a different hash function than this client";
        throw new TransportError("KHONSU_PROTOCOL_VERSION", message);
      }
      const remote = new RemoteCluster(placement, connections, runtime, timeouts);
      return new ClusterClient(connections, remote, new HybridClock(nodeClock.read), runtime, description);
    } catch (error) {
      giveUp();
      if (signal?.aborted !== true) throw error;
      throw new KhonsuError("KHONSU_ABORTED", "Connecting was aborted by its signal", {
        cause: signal.reason,
      });
    } finally {
      signal?.removeEventListener("abort", giveUp);
    }
  }

  get clusterId(): string {
    return this.#description.clusterId;
  }

  get shardCount(): number {
    return this.#remote.placement.shardCount;
  }

  /** For an app that runs on this client (AP-48). @internal */
  shardOf(key: string): number {
    return this.#session.shardOf(key);
  }

  /**
   * The node that the client is connected to, as host:port; undefined during a failover. Requests for a shard
   * may go to the node that leads that shard instead.
   */
  get address(): string | undefined {
    return this.#connections.address;
  }

  /** The numbers of the nodes that the client is connected to. */
  get nodes(): readonly number[] {
    return this.#connections.nodes;
  }

  /** All addresses of the cluster that the client knows. */
  get addresses(): readonly string[] {
    return this.#connections.addresses;
  }

  /**
   * Creates a session. Each of its transactions sees everything that the earlier ones read and wrote.
   *
   * @example
   * ```ts
   * const session = client.session();
   * await session.transact((tx) => tx.write("settings", batch));
   * ```
   */
  session(): ClusterSession {
    return new ClusterSession({
      shards: this.#remote,
      coordinator: this.#remote,
      clock: this.#clock,
      runtime: this.#runtime,
      advisoryLocks: this.#advisoryLocks,
      connection: this.#connections,
    });
  }

  /**
   * Makes every commit that was acknowledged to any client before this call visible to the client's default
   * session. See `ClusterSession.catchUp`.
   *
   * @example
   * ```ts
   * await client.catchUp();
   * ```
   */
  catchUp(): Promise<void> {
    return this.#session.catchUp();
  }

  /**
   * Runs `body` in a transaction of the client's default session and commits it. After a conflict the body
   * runs again. See `ClusterSession.transact`.
   *
   * @example
   * ```ts
   * await client.transact(async (tx) => {
   *   const accounts = tx.table("accounts", Account);
   *   const balance = (await accounts.get("alice"))?.balance ?? 0;
   *   accounts.upsert({ owner: "alice", balance: balance + 10 });
   * });
   * ```
   */
  transact<R>(
    body: (tx: ClusterTransaction) => R | Promise<R>,
    options?: ClusterTransactOptions,
  ): Promise<R> {
    return this.#session.transact(body, options);
  }

  /**
   * Starts a live query in the client's default session. See `ClusterSession.live`.
   *
   * @example
   * ```ts
   * for await (const count of client.live((tx) => tx.table("orders", Order).count())) console.log(count);
   * ```
   */
  live<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: LiveOptions): LiveQuery<R> {
    return this.#session.live(body, options);
  }

  /**
   * Begins a transaction in the client's default session. The caller commits it or rolls it back. See
   * `ClusterSession.begin`.
   *
   * @example
   * ```ts
   * await using tx = client.begin();
   * tx.append("events", batch);
   * await tx.commit();
   * ```
   */
  begin(options?: ClusterTransactionOptions): ClusterTransaction {
    return this.#session.begin(options);
  }

  /**
   * Streams the rows of one key to its shard, for a transaction to commit with `load`. See
   * `ClusterSession.upload`.
   *
   * @example
   * ```ts
   * await using upload = await client.upload("trips", batches);
   * await client.transact((tx) => tx.load(upload));
   * ```
   */
  upload(...args: Parameters<ClusterSession["upload"]>): ReturnType<ClusterSession["upload"]> {
    return this.#session.upload(...args);
  }

  /**
   * Iterates over the cluster's commits. See `ClusterSession.watch`.
   *
   * @example
   * ```ts
   * for await (const { changes } of client.watch({ prefix: "orders/" })) {
   *   for (const { key, kind } of changes) console.log(kind, key);
   * }
   * ```
   */
  watch(options?: ClusterWatchOptions): ClusterWatch {
    return this.#session.watch(options);
  }

  /**
   * The outcome of a transaction after `KHONSU_IN_DOUBT` or `KHONSU_OUTCOME_EXPIRED`, by the `transactionId`
   * of the error. If the transaction is not decided yet, this aborts it, so that the outcome is final.
   *
   * @example
   * ```ts
   * const outcome = await client.outcomeOf(transactionId);
   * ```
   * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if it is not the id of a transaction of this cluster
   */
  async outcomeOf(transactionId: TransactionId | string): Promise<TransactionOutcome> {
    const text = typeof transactionId === "string" ? transactionId : formatTransactionId(transactionId);
    return outcomeOf(this.#remote, parseOutcomeId(text, this.#remote.placement));
  }

  /**
   * Closes the connections. Pending calls are rejected, and a commit among them is in doubt. A second call
   * does nothing.
   *
   * @example
   * ```ts
   * await client.close();
   * ```
   */
  async close(): Promise<void> {
    this.#connections.close(new TransportError("KHONSU_TRANSPORT_CLOSED", "The client was closed"));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
