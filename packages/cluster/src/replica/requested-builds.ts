/**
 * The index builds that a client requests before it commits in several shards (TB-15). The client repeats its
 * request until the builds have ended, so that no timeout depends on the size of a table. A request changes
 * no state and takes no lock. Whatever is missing afterwards, the commit builds or refuses itself.
 */
import type { Runtime } from "@khonsu/core";
import type { Consensus } from "../ports/consensus.ts";
import { nameOfChange } from "../shard/tables/index-changes.ts";
import type { Write } from "../shard/transaction.ts";
import { within } from "../time/pause.ts";
import { encodeChecked } from "../wire/command-codec.ts";
import { writesToBuild } from "./index-builds.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import { estimateMemory } from "./memory-estimate.ts";
import type { ShardLog } from "./shard-log.ts";

/** How long one request waits, in milliseconds. It is well below the time that a router gives a node. */
const WAIT_MS = 500;

export interface RequestedBuildsOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  readonly memory?: MemoryBudget | undefined;
}

/**
 * Makes all replicas build the indexes, and resolves once this one has them.
 *
 * @param writes a result of `writesToBuild`
 * @returns the results of their entries
 */
export async function announceBuilds(
  { consensus, log }: Pick<RequestedBuildsOptions, "consensus" | "log">,
  writes: readonly Write[],
): Promise<unknown[]> {
  const entries = await Promise.all(
    writes.map((write) => consensus.propose(encodeChecked({ kind: "build", write }))),
  );
  await log.builds?.offerTo(writes);
  return entries;
}

export class RequestedBuilds {
  readonly #options: RequestedBuildsOptions;
  /** By the changes of their request. */
  readonly #running = new Map<string, Promise<unknown>>();

  constructor(options: RequestedBuildsOptions) {
    this.#options = options;
  }

  /** Starts the builds unless they are running. Resolves with whether they have ended. */
  async request(requested: readonly Write[]): Promise<boolean> {
    const { consensus, log, runtime } = this.#options;
    // Only the leader knows which memory is reserved.
    if (!consensus.status().isLeader) throw new Error("Another replica leads the shard");
    const writes = writesToBuild({ writes: requested }, log.machine);
    const name = writes.map(nameOfChange).join();
    if (!this.#running.has(name)) {
      const built = this.#build(writes).finally(() => this.#running.delete(name));
      this.#running.set(name, built);
    }
    const hasEnded = this.#running.get(name)!.then(() => true);
    return within(runtime, WAIT_MS, hasEnded, () => false);
  }

  /** TX-54: a build that does not fit into the memory is not started. */
  #build(writes: readonly Write[]): Promise<unknown> {
    const { log, memory } = this.#options;
    const announce = () => announceBuilds(this.#options, writes);
    const estimate = memory && estimateMemory({ writes }, false, log);
    return estimate === undefined ? announce() : memory!.spend(estimate, announce, () => []);
  }
}
