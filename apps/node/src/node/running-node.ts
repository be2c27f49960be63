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
   * Runs `body` in a transaction and commits it. Retries after a conflict. First waits until the node knows
   * its cluster. All transactions of this handle share a session, so each of them sees the reads and writes
   * of the earlier ones.
   *
   * @example
   * ```ts
   * await node.transact((tx) => tx.append("events", batch));
   * ```
   * @throws the error of the body; ClusterError, whose `code` and `retryable` indicate what to do; NodeError
   * `KHONSU_NODE_STOPPED`
   */
  transact<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: ClusterTransactOptions): Promise<R>;
  /**
   * Like `ClusterSession.begin`, in the session of this handle.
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
   * @throws the same errors as `begin`
   */
  watch(options?: ClusterWatchOptions): ClusterWatch;
  /**
   * Starts a live query, as `ClusterSession.live` does.
   *
   * @example
   * ```ts
   * for await (const count of node.live((tx) => tx.table("orders", Order).count())) console.log(count);
   * ```
   * @throws the same errors as `begin`
   */
  live<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: LiveOptions): LiveQuery<R>;
  /**
   * Opens a new session.
   *
   * @example
   * ```ts
   * await node.session().transact((tx) => tx.write("settings", batch));
   * ```
   * @throws the same errors as `begin`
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
   * node stops first.
   *
   * @example
   * ```ts
   * await node.ready();
   * ```
   */
  ready(): Promise<void>;
  /**
   * Transfers leadership, finishes the current work, and closes everything. Further calls have no effect.
   *
   * @example
   * ```ts
   * await node.stop();
   * ```
   * @param options.force skips the leadership transfer, as after a second signal. Nothing acknowledged is
   * lost in either case.
   */
  stop(options?: { readonly force?: boolean }): Promise<void>;
}
