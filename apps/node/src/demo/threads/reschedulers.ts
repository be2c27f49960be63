/** Starts, runs and terminates the worker threads of the demo. The main thread is thread 0. */
import { once } from "node:events";
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import type { ReschedulerData } from "./rescheduler.ts";

const PROGRAM = new URL(`./rescheduler${extname(import.meta.url)}`, import.meta.url);

export class Reschedulers implements AsyncDisposable {
  readonly acknowledged: Int32Array;
  readonly #running = new Int32Array(new SharedArrayBuffer(4));
  readonly #data: Pick<ReschedulerData, "handle" | "flights" | "seed">;
  readonly #workers: Worker[] = [];

  constructor(threads: number, data: Pick<ReschedulerData, "handle" | "flights" | "seed">) {
    this.acknowledged = new Int32Array(new SharedArrayBuffer(4 * threads));
    this.#data = data;
  }

  get commits(): number {
    return this.acknowledged.reduce((sum, count) => sum + count, 0);
  }

  /** Adds threads until there are this many. */
  async growTo(threads: number): Promise<void> {
    const { acknowledged } = this;
    const joining: Promise<unknown>[] = [];
    for (let thread = this.#workers.length + 1; thread < threads; thread++) {
      const workerData: ReschedulerData = { ...this.#data, thread, acknowledged, running: this.#running };
      const worker = new Worker(PROGRAM, { workerData });
      this.#workers.push(worker);
      joining.push(once(worker, "message"));
    }
    await Promise.all(joining);
  }

  /** Runs the threads during `meanwhile`, which may terminate one. */
  async runDuring<R>(meanwhile: () => Promise<R>): Promise<R> {
    Atomics.store(this.#running, 0, 1);
    const ends = this.#workers.map((worker) => Promise.race([once(worker, "message"), once(worker, "exit")]));
    for (const worker of this.#workers) worker.postMessage("run");
    const result = meanwhile().finally(() => Atomics.store(this.#running, 0, 0));
    await Promise.all([result, ...ends]);
    return result;
  }

  /** Terminates the last thread, at any point in its work, and returns its number. */
  async terminateLast(): Promise<number> {
    await this.#workers.pop()!.terminate();
    return this.#workers.length + 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }
}
