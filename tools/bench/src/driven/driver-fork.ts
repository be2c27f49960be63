/**
 * The suite's side of a process that runs a workload in a store: it sends one request at a time and waits for
 * the response.
 */
import { Child } from "../child.ts";
import type { FromDriver, StoreSpec, ToDriver, WorkloadSpec } from "./messages.ts";

const CHILD = "driven/driver-process.ts";

export class DriverFork {
  readonly #child = new Child<ToDriver, FromDriver>(CHILD);

  private constructor() {}

  /** Starts the process, which opens the store and loads the workload into it. */
  static async open(store: StoreSpec, workload: WorkloadSpec): Promise<DriverFork> {
    const driver = new DriverFork();
    try {
      await driver.#child.call({ kind: "open", store, workload });
    } catch (error) {
      await driver.close();
      throw error;
    }
    return driver;
  }

  /** Runs `count` transactions, and adds their latencies to the list. */
  async run(count: number, callers: number, latencies: number[] = []): Promise<void> {
    const reply = await this.#child.call({ kind: "run", count, callers });
    if (reply.kind === "ran") for (const latency of reply.latencies) latencies.push(latency);
  }

  /** @throws Error that names the condition that does not hold */
  async check(): Promise<void> {
    await this.#child.call({ kind: "check" });
  }

  close(): Promise<void> {
    return this.#child.end({ kind: "close" });
  }
}
