/** Asks the replicas of a migration's target whether they have room for the keys (SH-24). */
import type { Runtime } from "@khonsu/core";
import type { MemoryEstimate, ShardRequest, ShardResponse } from "../ports/messages.ts";
import { pause } from "../time/pause.ts";

/**
 * How long and how often replicas without a response are asked, in milliseconds. Those of a new shard may not
 * be open yet, but a stopped node must not prevent the migration.
 */
const [SILENT_MS, RETRY_MS] = [5000, 250];

export class TargetMemory {
  readonly #callEach: (request: ShardRequest) => Promise<ReadonlyMap<number, ShardResponse>>;
  readonly #runtime: Runtime;
  /** The last response of each node. A full node is the most likely one to miss a request. */
  readonly #isFull = new Map<number, boolean>();

  constructor(
    callEach: (request: ShardRequest) => Promise<ReadonlyMap<number, ShardResponse>>,
    runtime: Runtime,
  ) {
    this.#callEach = callEach;
    this.#runtime = runtime;
  }

  /** A node that lacks this much memory, if any. */
  async findFull(memory: MemoryEstimate): Promise<number | undefined> {
    const deadline = this.#runtime.now() + SILENT_MS;
    for (;;) {
      const responses = await this.#callEach({ kind: "migration", command: undefined, memory });
      for (const [node, response] of responses)
        if (response.kind === "migrationState") this.#isFull.set(node, response.lacksMemory === true);
      const nodes = [...responses.keys()];
      const full = nodes.find((node) => this.#isFull.get(node));
      const areAllKnown = nodes.every((node) => this.#isFull.has(node));
      if (full !== undefined || areAllKnown || this.#runtime.now() >= deadline) return full;
      await pause(this.#runtime, RETRY_MS);
    }
  }
}
