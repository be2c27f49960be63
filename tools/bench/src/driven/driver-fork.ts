/**
 * The suite's side of a process that runs a workload in a store: it sends one request at a time and waits for
 * the response.
 */
import { Child } from "../child.ts";
import type { Detail } from "../report/row.ts";
import type { FromDriver, Ran, StoreSpec, ToDriver, WorkloadSpec } from "./messages.ts";

const CHILD = "driven/driver-process.ts";
/** A warehouse of TPC-C as objects in memory needs more than Node's default heap. */
const MEMORY = "--max-old-space-size=8192";

export class DriverFork {
  readonly #child = new Child<ToDriver, FromDriver>(CHILD, [MEMORY]);

  private constructor() {}

  /** Starts the process, which opens the store and loads the workload into it. */
  static async open(store: StoreSpec, workload: WorkloadSpec): Promise<DriverFork> {
    const driver = new DriverFork();
    try {
      await driver.#child.ask({ kind: "open", store, workload });
    } catch (error) {
      await driver.close();
      throw error;
    }
    return driver;
  }

  async run(count: number, callers: number): Promise<Ran> {
    const reply = await this.#child.ask({ kind: "run", count, callers });
    return reply.kind === "ran" ? reply : unexpected(reply);
  }

  /**
   * Runs transactions and records every attempt.
   * @returns rows for the page that say how the attempts ended
   */
  async record(count: number, callers: number, what: string): Promise<readonly Detail[]> {
    const reply = await this.#child.ask({ kind: "record", count, callers, what });
    return reply.kind === "recorded" ? reply.details : unexpected(reply);
  }

  /** @throws Error that names the condition that does not hold */
  async check(): Promise<void> {
    await this.#child.ask({ kind: "check" });
  }

  close(): Promise<void> {
    return this.#child.end({ kind: "close" });
  }
}

function unexpected(reply: FromDriver): never {
  throw new Error(`Invariant: the driver does not reply with ${reply.kind}`);
}
