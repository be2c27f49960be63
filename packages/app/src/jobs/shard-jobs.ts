/** AP-44: the jobs of a node, which are those in the shards that it leads. */
import type { RunEnd } from "./job-run.ts";
import { JobRunner } from "./job-runner.ts";
import type { JobSteps } from "./job-steps.ts";
import { jobTableOf, routeOfJobTable } from "./job-table.ts";

/** Reports the wanted keys when the node comes to lead their shard, and when they change there. */
export type FollowLedKeys = (
  isWanted: (key: string) => boolean,
  onKey: (key: string) => void,
) => { has(key: string): boolean; close(): void };

export class ShardJobs {
  readonly #runner: JobRunner;
  readonly #keys: ReturnType<FollowLedKeys>;

  constructor(steps: JobSteps, follow: FollowLedKeys, onEnd?: (end: RunEnd) => void) {
    this.#runner = new JobRunner(steps, {
      isOwn: (route) => this.#keys.has(jobTableOf(route)),
      isTold: true,
      onEnd,
    });
    this.#keys = follow(
      (key) => routeOfJobTable(key) !== undefined,
      (key) => this.#runner.onChange(routeOfJobTable(key)!),
    );
  }

  /** The replaced version starts no further job, and finishes those that it has begun. */
  deploy(steps: JobSteps): void {
    this.#runner.steps = steps;
  }

  /** Gives the running actions `graceMs`, and then aborts them. Undefined if there are none. */
  close(graceMs = 0): Promise<void> | undefined {
    this.#keys.close();
    return this.#runner.close(graceMs);
  }
}
