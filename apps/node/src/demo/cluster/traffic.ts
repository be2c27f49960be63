/**
 * Clients of all nodes, with workers that reschedule flights. They record which commits were acknowledged and
 * when. A client that does not learn the outcome of a commit looks it up by the transaction's id, so that
 * every move counts as committed or as aborted.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { TransactionId } from "@khonsu/2pc";
import { type ClusterSession, KeyMap } from "@khonsu/cluster";
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { type ClusterClient, connectCluster } from "@khonsu/transport-connect";
import { slotKey } from "../flights.ts";
import { LatencyRecorder } from "../latency.ts";
import type { Move, Slot } from "../move-log.ts";
import type { Random } from "../random.ts";
import { drawPlan, moveFlights } from "../reschedule.ts";
import type { DemoCluster } from "./demo-cluster.ts";
import { logKey } from "./inspect.ts";

/** A move whose commit was acknowledged. Times are those of `performance.now()`. */
export interface Acknowledged {
  readonly move: Move;
  /** The node that the client had chosen. The client may have switched to another one. */
  readonly client: number;
  readonly begunAt: number;
  readonly at: number;
  /** The shards that the transaction wrote to. */
  readonly shards: readonly number[];
}

const GIVE_WAY_MS = 20;

export class Traffic implements AsyncDisposable {
  readonly acknowledged: Acknowledged[] = [];
  readonly latency = new LatencyRecorder();
  /** The ids of the moves whose outcome is unknown. */
  readonly unresolved = new Set<number>();
  /** The commits without a response whose outcome was found later. */
  readonly resolved = { committed: 0, aborted: 0 };
  /** How many transactions were retried after a conflict. */
  retries = 0;
  /** The number of abandoned transactions, by error code. They were not applied. */
  readonly givenUp: Record<string, number> = {};
  readonly #clients: readonly ClusterClient[];
  readonly #nodes: readonly number[];
  readonly #keys: KeyMap;
  readonly #sessions: ClusterSession[] = [];
  #slots: readonly Slot[] = [];
  #nextId = 0;
  #isOver = false;
  #running: Promise<unknown> = Promise.resolve();
  #failure: { readonly error: unknown } | undefined = undefined;

  private constructor(clients: readonly ClusterClient[], nodes: readonly number[]) {
    this.#clients = clients;
    this.#nodes = nodes;
    this.#keys = new KeyMap({ shardCount: clients[0]!.shardCount });
  }

  /** Connects one client to each node. Each client also knows the other addresses. */
  static async connect(cluster: DemoCluster): Promise<Traffic> {
    const nodes = cluster.nodes.map(({ node }) => node);
    const connecting = nodes.map((node) => connectCluster({ addresses: cluster.addressesFrom(node) }));
    return new Traffic(await Promise.all(connecting), nodes);
  }

  /** A new session with the node at `index`. */
  session(index: number): ClusterSession {
    return this.#clients[index % this.#clients.length]!.session();
  }

  get shardCount(): number {
    return this.#keys.shardCount;
  }

  /** The latest commit that any worker has seen. */
  get observed(): CommitTimestamp {
    return Math.max(BEFORE_ANY, ...this.#sessions.map(({ observed }) => observed)) as CommitTimestamp;
  }

  /** @param slots the slots of the cluster, which keep their sizes */
  start(workers: number, random: Random, slots: readonly Slot[]): void {
    this.#slots = slots;
    const loops = Array.from({ length: workers }, (_, worker) => this.#work(worker, random.split(worker)));
    this.#running = Promise.all(loops).catch((error: unknown) => {
      this.#failure = { error };
    });
  }

  /** @throws the error of a worker that failed for an unexpected reason */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Stops the workers after their current transactions. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
    this.check();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.#running;
  }

  async #work(worker: number, random: Random): Promise<void> {
    const at = worker % this.#clients.length;
    const session = this.session(at);
    this.#sessions.push(session);
    while (!this.#isOver) {
      const id = this.#nextId++;
      const begunAt = performance.now();
      const move = await this.#move(session, this.#clients[at]!, id, worker, random);
      if (move === undefined) continue;
      const keys = [slotKey(move.from), slotKey(move.to), logKey(worker)];
      const shards = [...new Set(keys.map((key) => this.#keys.shardOf(key)))];
      this.acknowledged.push({ move, client: this.#nodes[at]!, begunAt, at: performance.now(), shards });
    }
  }

  async #move(
    session: ClusterSession,
    client: ClusterClient,
    id: number,
    worker: number,
    random: Random,
  ): Promise<Move | undefined> {
    const plan = drawPlan(random, id, this.#slots);
    let attempted: Move | undefined;
    let attempts = 0;
    try {
      return await this.latency.time(() =>
        session.transact(async (tx) => {
          attempts++;
          attempted = await moveFlights(tx, plan, logKey(worker));
          return attempted;
        }),
      );
    } catch (error) {
      if (this.#isOver && attempted === undefined) return undefined;
      return (await this.#wasCommitted(client, id, error)) ? attempted : undefined;
    } finally {
      this.retries += Math.max(0, attempts - 1);
    }
  }

  /**
   * Whether a transaction that ended with `error` has committed.
   * @throws `error` itself if it is not one that clients have to expect
   */
  async #wasCommitted(client: ClusterClient, id: number, error: unknown): Promise<boolean> {
    const { transactionId, retryable } = error as { transactionId?: TransactionId; retryable?: boolean };
    if (codeOf(error) === "KHONSU_IN_DOUBT" && transactionId !== undefined) {
      const outcome = await this.#lookUp(client, transactionId);
      if (outcome === undefined) this.unresolved.add(id);
      else this.resolved[outcome]++;
      return outcome === "committed";
    }
    if (retryable !== true) throw error;
    const code = codeOf(error) ?? "unknown";
    this.givenUp[code] = (this.givenUp[code] ?? 0) + 1;
    await sleep(GIVE_WAY_MS);
    return false;
  }

  async #lookUp(client: ClusterClient, id: TransactionId): Promise<"committed" | "aborted" | undefined> {
    const { outcome } = await client.outcomeOf(id).catch(() => ({ outcome: undefined }));
    if (outcome === undefined) return undefined;
    if (outcome === "committed") return "committed";
    return outcome === "not-applied" ? "aborted" : undefined;
  }
}
