/** A worker thread that runs jobs, one at a time. Its program is bundled, so that it starts quickly. */
import { Worker } from "node:worker_threads";
import { buildSync } from "esbuild";
import type { SharedHandle } from "../src/index.ts";
import type { jobs, Report } from "./jobs.ts";

type Jobs = typeof jobs;

interface Reply {
  readonly report?: Report;
  readonly result?: unknown;
  readonly error?: Error;
  readonly code?: string;
}

let program: string | undefined;

function bundle(): string {
  const entryPoints = [`${import.meta.dirname}/worker.ts`];
  const options = { bundle: true, write: false, format: "cjs", platform: "node", target: "node26" } as const;
  return buildSync({ ...options, entryPoints }).outputFiles[0]!.text;
}

export class ThreadDied extends Error {}

export class Thread implements AsyncDisposable {
  readonly reports: Report[] = [];
  readonly #worker: Worker;
  #job: PromiseWithResolvers<unknown> | undefined = undefined;

  constructor() {
    program ??= bundle();
    this.#worker = new Worker(program, { eval: true });
    this.#worker.on("message", ({ report, result, error, code }: Reply) => {
      if (report !== undefined) this.reports.push(report);
      else if (error !== undefined) this.#job?.reject(Object.assign(error, { code }));
      else this.#job?.resolve(result);
    });
    this.#worker.on("error", (error) => this.#job?.reject(error));
    this.#worker.on("exit", () => this.#job?.reject(new ThreadDied()));
  }

  static async joining(handle: SharedHandle): Promise<Thread> {
    const thread = new Thread();
    await thread.run("join", handle);
    return thread;
  }

  run<N extends keyof Jobs>(name: N, ...values: Parameters<Jobs[N]>): Promise<Awaited<ReturnType<Jobs[N]>>> {
    this.#job = Promise.withResolvers();
    this.#worker.postMessage({ name, values });
    return this.#job.promise as Promise<Awaited<ReturnType<Jobs[N]>>>;
  }

  async terminate(): Promise<void> {
    await this.#worker.terminate();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.terminate();
  }
}
