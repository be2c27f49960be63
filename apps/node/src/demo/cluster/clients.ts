/**
 * A client for each node, through which the workers commit. A client that does not learn the outcome of a
 * commit looks it up by the transaction's id, so that every move counts as committed or as aborted.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { TransactionId } from "@khonsu/2pc";
import type { ClusterSession } from "@khonsu/cluster";
import { KeyMap } from "@khonsu/cluster/internal";
import type { CommitTimestamp } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { BEFORE_ANY } from "@khonsu/core/internal";
import { type ClusterClient, connectCluster } from "@khonsu/transport-connect";
import type { NodeProcess } from "../../launcher/node-process.ts";
import { slotKey } from "../flights.ts";
import { LOGS_PREFIX, type Move } from "../move-log.ts";
import { moveFlights } from "../reschedule.ts";
import type { Acknowledged, Mover } from "../traffic.ts";

const GIVE_WAY_MS = 20;
const ATTEMPTS = 30;
const PAUSE_MS = 200;

export class Clients implements AsyncDisposable {
  /** The ids of the moves whose outcome is unknown. */
  readonly unresolved = new Set<number>();
  /** The commits without a response whose outcome was found later. */
  readonly resolved = { committed: 0, aborted: 0 };
  /** How many transactions were retried after a conflict. */
  retries = 0;
  /** The number of abandoned transactions, by error code. They were not applied. */
  readonly givenUp: Record<string, number> = {};
  readonly #clients: readonly ClusterClient[];
  readonly #keys: KeyMap;
  readonly #sessions = new Map<number, ClusterSession>();

  private constructor(clients: readonly ClusterClient[]) {
    this.#clients = clients;
    this.#keys = new KeyMap({ shardCount: clients[0]!.shardCount });
  }

  /** Connects one client to each node. Each client also knows the other addresses. */
  static async connect(nodes: readonly NodeProcess[]): Promise<Clients> {
    const all = nodes.map(({ address }) => address);
    const connecting = all.map((first) => connectCluster({ addresses: [...new Set([first, ...all])] }));
    return new Clients(await Promise.all(connecting));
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
    return Math.max(
      BEFORE_ANY,
      ...Array.from(this.#sessions.values(), ({ observed }) => observed),
    ) as CommitTimestamp;
  }

  /** The shards that a transaction wrote to. */
  shardsOf({ move, worker }: Acknowledged): Set<number> {
    return new Set(
      [slotKey(move.from), slotKey(move.to), logKey(worker)].map((key) => this.#keys.shardOf(key)),
    );
  }

  readonly mover: Mover = async (plan, worker) => {
    const session = this.#sessions.getOrInsertComputed(worker, () => this.session(worker));
    let attempted: Move | undefined;
    let attempts = 0;
    try {
      return await session.transact(async (tx) => {
        attempts++;
        attempted = await moveFlights(tx, plan, logKey(worker));
        return attempted;
      });
    } catch (error) {
      const client = this.#clients[worker % this.#clients.length]!;
      return (await this.#wasCommitted(client, plan.id, error)) ? attempted : undefined;
    } finally {
      this.retries += Math.max(0, attempts - 1);
    }
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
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
    if (outcome === "committed") return "committed";
    return outcome === "not-applied" ? "aborted" : undefined;
  }
}

/** Each worker logs its moves under its own key, so that workers do not wait for each other. */
function logKey(worker: number): string {
  return `${LOGS_PREFIX}/${worker}`;
}

/** Repeats an idempotent operation that fails for a transient reason, such as a change of leaders. */
export async function withRetries<T>(attempt: () => Promise<T>): Promise<T> {
  for (let made = 1; ; made++) {
    try {
      return await attempt();
    } catch (error) {
      const { retryable } = error as { retryable?: unknown };
      if (made === ATTEMPTS || (retryable !== true && codeOf(error) !== "KHONSU_IN_DOUBT")) throw error;
      await sleep(PAUSE_MS);
    }
  }
}
