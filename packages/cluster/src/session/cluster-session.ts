/**
 * A client's session. Each of its transactions sees everything that the earlier ones read and wrote.
 * `transact` runs a body until it commits; with `begin` the caller commits. Both work as in the embedded
 * store.
 */
import type { BatchInput, LiveOptions, LiveQuery } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { checkBeginOptions, live, transact } from "@khonsu/core/transactions";
import { ClusterAttempts, type ClusterTransactOptions } from "./attempts.ts";
import { ClusterTransaction } from "./cluster-transaction.ts";
import { LiveAttempts } from "./live/live-attempts.ts";
import type { SessionPosition } from "./seen-times.ts";
import { type ClusterSessionOptions, type ClusterTransactionOptions, SessionHost } from "./session-host.ts";
import { type Upload, type UploadOptions, uploadRows } from "./uploads/upload.ts";
import { ClusterWatch, type ClusterWatchOptions } from "./watch/cluster-watch.ts";

export class ClusterSession {
  readonly #host: SessionHost;

  /** @internal */
  constructor(options: ClusterSessionOptions) {
    this.#host = new SessionHost(options, (body) => this.transact(body, { isolation: "repeatable-read" }));
  }

  /**
   * The session's token. Another session that observes it sees at least everything that this session has
   * seen.
   */
  get observed(): CommitTimestamp {
    return this.#host.observed;
  }

  /**
   * The session's position in each shard. It is more precise than the token. This matters to transactions
   * with `consistency: "available"`, which read a shard without recent commits at an old timestamp.
   */
  get position(): SessionPosition {
    return this.#host.seen.position(this.#host.shards.placement.shardCount);
  }

  /** The shard that has a key, as far as this session knows. @internal */
  shardOf(key: string): number {
    return this.#host.shards.placement.shardOf(key);
  }

  /**
   * Makes this session see at least everything that another session had seen when it returned the token or
   * its position.
   *
   * @example
   * ```ts
   * const other = client.session();
   * other.observe(session.observed);
   * ```
   */
  observe(seen: CommitTimestamp | SessionPosition): void {
    if (typeof seen === "number") {
      this.#host.observe(seen);
      this.#host.seen.noteEverywhere(seen);
      return;
    }
    for (const [shard, timestamp] of Object.entries(seen)) {
      this.#host.observe(timestamp);
      this.#host.seen.note(Number(shard), timestamp);
    }
  }

  /**
   * Makes this session see every commit that was acknowledged to any client before the call, in its snapshots
   * too. Reads each shard once, after a read index.
   *
   * @example
   * ```ts
   * await session.catchUp();
   * ```
   * @throws ClusterError `KHONSU_UNAVAILABLE`, `KHONSU_CLOCK_SKEW`.
   */
  catchUp(): Promise<void> {
    return this.#host.catchUp();
  }

  /**
   * Begins a transaction that the caller commits or rolls back. With `using` or `await using` it is rolled
   * back at the end of the scope unless it was committed. A transaction that is never ended only uses memory
   * in this client.
   *
   * @example
   * ```ts
   * await using tx = session.begin();
   * tx.append("events", batch);
   * await tx.commit();
   * ```
   * @throws KhonsuError, ClusterError `KHONSU_INVALID_OPTION`.
   */
  begin(options: ClusterTransactionOptions = {}): ClusterTransaction {
    checkBeginOptions(options);
    return new ClusterTransaction(this.#host.begin(options, false), 0);
  }

  /**
   * Runs `body` in a transaction and commits it. After a conflict the body runs again, so it must have no
   * effects other than those on the transaction.
   *
   * @example
   * ```ts
   * await session.transact(async (tx) => {
   *   const accounts = tx.table("accounts", Account);
   *   const balance = (await accounts.get("alice"))?.balance ?? 0;
   *   accounts.upsert({ owner: "alice", balance: balance + 10 });
   * });
   * ```
   * @throws the error of the body; under strict serializability only if everything that it read was current
   * @throws KhonsuError `KHONSU_RETRIES_EXHAUSTED`
   * @throws KhonsuError `KHONSU_TIMEOUT`, `KHONSU_ABORTED` if `timeout` or `signal` ended the transaction;
   *   then nothing was applied
   * @throws the error of `ClusterTransaction.commit` if a retry cannot help. `KHONSU_IN_DOUBT` is also
   * possible if `timeout` or `signal` interrupted the commit.
   */
  transact<R>(
    body: (tx: ClusterTransaction) => R | Promise<R>,
    options: ClusterTransactOptions = {},
  ): Promise<R> {
    const attempts = new ClusterAttempts(this.#host);
    const outcome = transact(attempts, body, options);
    // A signal or a timeout can end the transaction at any time without notifying the attempts.
    const isBounded = options.signal !== undefined || options.timeout !== undefined;
    return isBounded ? outcome.finally(() => attempts.end()) : outcome;
  }

  /**
   * Runs `body` in a read-only transaction, and again whenever a key, row or index range that it has read
   * changes. The query survives outages of any length, and reports them in `connected`.
   *
   * @example
   * ```ts
   * for await (const count of session.live((tx) => tx.table("orders", Order).count())) console.log(count);
   * ```
   * @throws KhonsuError `KHONSU_INVALID_OPTION`; the iteration ends with the error of the body,
   *   `KHONSU_ABORTED`, or a refusal such as `KHONSU_UNAUTHENTICATED`.
   */
  live<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options: LiveOptions = {}): LiveQuery<R> {
    return live(new LiveAttempts(this.#host), body, options);
  }

  /**
   * Sends the rows of one key to its shard as they are produced, so that the client never holds them all.
   * They stay invisible until a transaction commits them with `load`, and survive its retries.
   *
   * @example
   * ```ts
   * await using upload = await session.upload("trips", batches);
   * await session.transact((tx) => tx.load(upload));
   * ```
   * @param batches at least one, all with the same columns
   * @throws ClusterError `KHONSU_STORAGE_FULL`, `KHONSU_TRANSACTION_TOO_LARGE` for a single row above the
   * limit, `KHONSU_UPLOAD_LOST`, `KHONSU_UNAVAILABLE`; the error of `batches`. Nothing is kept then.
   */
  upload(
    key: string,
    batches: AsyncIterable<BatchInput> | Iterable<BatchInput>,
    options: UploadOptions = {},
  ): Promise<Upload> {
    return uploadRows(this.#host, key, batches, options, (body) => this.transact(body));
  }

  /**
   * Follows the commits from now on, or after the position of an earlier watch. Each shard's commits arrive
   * in timestamp order.
   *
   * @example
   * ```ts
   * for await (const { shard, changes } of session.watch({ prefix: "orders/" })) {
   *   for (const { key, kind } of changes) console.log(shard, kind, key);
   * }
   * ```
   */
  watch(options: ClusterWatchOptions = {}): ClusterWatch {
    return new ClusterWatch(this.#host.shards, options);
  }
}
