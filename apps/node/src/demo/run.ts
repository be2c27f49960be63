/** Runs the demo on one kind of store. `--json` prints the report unchanged. */
import { availableParallelism } from "node:os";
import type { ClusterResults } from "./cluster/run.ts";
import type { EmbeddedResults } from "./embedded/run.ts";
import type { DemoOptions } from "./options.ts";
import type { ThreadsResults } from "./threads/run.ts";

export type StoreResults = ClusterResults | EmbeddedResults | ThreadsResults;

export type Report<Results extends StoreResults = StoreResults> = Results & {
  /** Whether every check held. */
  readonly ok: boolean;
  readonly options: Pick<DemoOptions, "workers" | "seconds" | "rows" | "seed">;
  readonly machine: { readonly node: string; readonly platform: string; readonly cpus: number };
  /** The duration of the whole run. */
  readonly seconds: number;
};

/** Each store is loaded only if it runs. */
const STORES = {
  cluster: () => import("./cluster/run.ts"),
  embedded: () => import("./embedded/run.ts"),
  threads: () => import("./threads/run.ts"),
};

export async function runDemo(kind: StoreResults["kind"], options: DemoOptions): Promise<Report> {
  const { run } = await STORES[kind]();
  const started = performance.now();
  const results = await run(options);
  const { workers, seconds, rows, seed } = options;
  return {
    ok: results.checks.every(({ held }) => held),
    options: { workers, seconds, rows, seed },
    machine: {
      node: process.version,
      platform: `${process.platform}-${process.arch}`,
      cpus: availableParallelism(),
    },
    seconds: (performance.now() - started) / 1000,
    ...results,
  };
}
