/** The handle of a running node for programs that embed it: a store like `Khonsu`, over the whole cluster. */
import type {
  ClusterSession,
  ClusterTransaction,
  ClusterTransactionOptions,
  ClusterTransactOptions,
  ClusterWatch,
  ClusterWatchOptions,
} from "@khonsu/cluster";
import type { LiveOptions, LiveQuery } from "@khonsu/core";
import type { NodeStatus } from "./node-status.ts";

export interface RunningNode extends AsyncDisposable {
  readonly node: number;
  /** The address on which the node listens, as "host:port". */
  readonly address: string;
  /**
   * Runs `body` in a transaction and commits it. Repeats this until there is no conflict. First waits until
   * the node knows its cluster. All transactions of this handle share a session, so each of them sees what
   * the earlier ones read and wrote.
   *
   * @example
   * ```ts
   * await node.transact((tx) => tx.append("events", batch));
   * ```
   * @throws what the body throws; ClusterError, whose `code` and `retryable` say what to do; NodeError
   *   `KHONSU_NODE_STOPPED`
   */
  transact<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: ClusterTransactOptions): Promise<R>;
  /**
   * Does the same as `ClusterSession.begin`, in the session of this handle.
   *
   * @example
   * ```ts
   * await using tx = node.begin();
   * tx.append("events", batch);
   * await tx.commit();
   * ```
   * @throws NodeError `KHONSU_NODE_NOT_READY`, `KHONSU_NODE_STOPPED`
   */
  begin(options?: ClusterTransactionOptions): ClusterTransaction;
  /**
   * Returns the commits of all clients in the cluster, as `ClusterSession.watch` does.
   *
   * @example
   * ```ts
   * for await (const { changes } of node.watch({ prefix: "orders/" })) console.log(changes.length);
   * ```
   * @throws as `begin`
   */
  watch(options?: ClusterWatchOptions): ClusterWatch;
  /**
   * Starts a live query, as `ClusterSession.live` does.
   *
   * @example
   * ```ts
   * for await (const count of node.live((tx) => tx.table("orders", Order).count())) console.log(count);
   * ```
   * @throws as `begin`
   */
  live<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: LiveOptions): LiveQuery<R>;
  /**
   * Opens a new session.
   *
   * @example
   * ```ts
   * await node.session().transact((tx) => tx.write("settings", batch));
   * ```
   * @throws as `begin`
   */
  session(): ClusterSession;
  /**
   * Returns the current status of the node and its replicas.
   *
   * @example
   * ```ts
   * console.log(node.status());
   * ```
   */
  status(): NodeStatus;
  /**
   * Resolves once the node serves, which means that it knows a leader for each of its shards. Rejects if the
   * node stops before.
   *
   * @example
   * ```ts
   * await node.ready();
   * ```
   */
  ready(): Promise<void>;
  /**
   * Hands over leadership, finishes the current work, and closes everything. Further calls have no effect.
   *
   * @example
   * ```ts
   * await node.stop();
   * ```
   * @param options.force skips handing over leadership, as after a second signal. Nothing acknowledged is
   *   lost in either case.
   */
  stop(options?: { readonly force?: boolean }): Promise<void>;
}
