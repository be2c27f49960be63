/** AP-44: the jobs of a node, which are those in the shards that it leads. */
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

  constructor(steps: JobSteps, follow: FollowLedKeys) {
    this.#runner = new JobRunner(steps, {
      isOwn: (route) => this.#keys.has(jobTableOf(route)),
      isTold: true,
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

  /** Aborts the actions, and waits briefly for their outcomes. */
  async close(): Promise<void> {
    this.#keys.close();
    await this.#runner.close();
  }
}
