/** The threads that run one subject of the suite `threads`. */
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { SharedHandle } from "@khonsu/threads";
import { builtProgram } from "../../../one-package/src/built-program.ts";
import type { Counted, Window } from "./bench-thread.ts";
import { BALANCE, type StoreOrder } from "./stores.ts";

type GroupOptions = Pick<StoreOrder, "kind" | "rows" | "hasText"> & { readonly threads: number };

/** Enough for all threads to receive the window before it starts. */
const LEAD_MS = 10;

export class ThreadGroup implements AsyncDisposable {
  readonly #workers: Worker[] = [];
  /** The files of the peers stay in memory where the system has a memory file system. */
  readonly #directory = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "bench-threads-"));
  #rows = 0;

  async start({ threads, ...store }: GroupOptions): Promise<void> {
    const program = await builtProgram("tools/bench", "src/threads/bench-thread.ts");
    this.#rows = store.rows;
    let handle: SharedHandle | undefined;
    for (let thread = 0; thread < threads; thread++) {
      const workerData: StoreOrder = { ...store, directory: this.#directory, isFirst: thread === 0, handle };
      const worker = new Worker(program, { workerData });
      this.#workers.push(worker);
      [handle] = await once(worker, "message");
    }
  }

  count(window: Omit<Window, "start">): Promise<Counted[]> {
    return this.#call({ ...window, start: Date.now() + LEAD_MS });
  }

  /** Checks that no transfer was lost, and closes the store. */
  async finish(): Promise<void> {
    const totals = await this.#call<number>("total");
    if (totals.some((total) => total !== BALANCE * this.#rows)) throw new Error(`Wrong totals: ${totals}`);
    await this.#call("close");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #call<T>(message: Window | "total" | "close"): Promise<T[]> {
    for (const worker of this.#workers) worker.postMessage(message);
    return Promise.all(this.#workers.map(async (worker) => (await once(worker, "message"))[0]));
  }
}
