/**
 * Asks the directory to remove a shard without keys once its outcomes are no longer needed (SH-15). The
 * shard's leader does this. Every node runs this code.
 */
import type { Runtime } from "@khonsu/core";
import type { DirectoryCommand } from "../../directory/command.ts";
import type { Directory } from "../../directory/directory.ts";
import { keysOf, spareShards } from "../../directory/migration-changes.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import { BackgroundTimer } from "../../time/background-timer.ts";
import { ConditionTimer } from "../../time/lasting.ts";

export interface ShardRemovalOptions {
  readonly directory: Pick<Directory, "listen" | "state">;
  readonly node: Pick<ClusterNode, "replicaOf">;
  readonly runtime: Runtime;
  /** How long clients may ask for the outcome of a transaction, in milliseconds. */
  readonly outcomeMs: number;
  readonly change: (command: DirectoryCommand) => Promise<void>;
  /** Receives the error of a failed removal. A later round retries it. */
  readonly onProblem: (shard: number, error: unknown) => void;
}

/** The minimum time between two rounds, in milliseconds. */
const ROUND_MIN_MS = 50;

export class ShardRemoval {
  readonly #options: ShardRemovalOptions;
  readonly #timer: BackgroundTimer;
  readonly #spare = new ConditionTimer();
  #isRunning = false;

  constructor(options: ShardRemovalOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    options.directory.listen(() => this.#schedule());
    this.#schedule();
  }

  close(): void {
    this.#timer.close();
  }

  /** Begins a round if a shard is spare. Otherwise the next change of the directory begins it. */
  #schedule(): void {
    const { directory, outcomeMs } = this.#options;
    const { state } = directory;
    if (this.#isRunning || state?.migrations === undefined || spareShards(state).length === 0) return;
    this.#isRunning = true;
    this.#timer.set(Math.max(ROUND_MIN_MS, outcomeMs / 8), () => {
      void this.#round().finally(() => {
        this.#isRunning = false;
        this.#schedule();
      });
    });
  }

  async #round(): Promise<void> {
    const { directory, onProblem, outcomeMs, runtime } = this.#options;
    const state = directory.state!;
    const keys = keysOf(state);
    this.#spare.beginRound(runtime.now());
    for (const shard of spareShards(state)) {
      const epoch = keys.epochOf(shard);
      if (this.#spare.note(`${shard} in ${epoch}`) < outcomeMs) continue;
      await this.#remove(shard, epoch).catch((error) => onProblem(shard, error));
    }
  }

  /**
   * A shard without keys prepares and commits nothing, so any applied state of the epoch `epoch` is
   * sufficient.
   */
  async #remove(shard: number, epoch: number): Promise<void> {
    const { change, node } = this.#options;
    const replica = node.replicaOf(shard);
    if (replica?.consensus.status().isLeader !== true) return;
    const { machine } = replica.log;
    if (machine.migration.epoch !== epoch) return;
    // A participant that has not applied a commit would abort it once its home responds `expired`.
    if (!machine.unfinished().next().done) return;
    // UP-8: clients copy their pieces from here when they commit.
    if (machine.uploads.ids().length > 0) return;
    await change({ kind: "removeShard", shard, epoch, idFloor: machine.lastCommittedStart() });
  }
}
