/** The kinds of store on which the tests run apps. Time is virtual, so timeouts cost nothing. */
import { Khonsu } from "@khonsu/core";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { VirtualRuntime } from "../../testkit/src/simulator/cluster/virtual-runtime.ts";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import {
  type App,
  type AppEvent,
  type AppLimits,
  type AppStore,
  type RunningApp,
  startApp,
} from "../src/index.ts";

const EPOCH_MS = 1_700_000_000_000;

export interface TestStore extends AsyncDisposable {
  readonly store: AppStore;
  readonly runtime: VirtualRuntime;
}

export async function embedded(): Promise<TestStore> {
  const runtime = new VirtualRuntime(new Prng(1));
  const store = await Khonsu.open({ runtime });
  return { store, runtime, [Symbol.asyncDispose]: () => store.close() };
}

export async function cluster(seed = 1): Promise<TestStore & { readonly nodes: TestCluster }> {
  const nodes = await TestCluster.open({ seed, nodes: 3, shards: 2, delimiter: "/" });
  const close = async () => {
    nodes.close();
    for (const { error } of nodes.problems) throw error;
  };
  return { store: nodes.node(1).session(), runtime: nodes.runtime, nodes, [Symbol.asyncDispose]: close };
}

export const STORES = [
  ["an embedded store", embedded],
  ["a cluster", () => cluster()],
] as const;

export function wallClockOf({ runtime }: Pick<TestStore, "runtime">): number {
  return EPOCH_MS + runtime.now();
}

export async function start<A extends App>(
  definition: A,
  { runtime, store }: Pick<TestStore, "runtime" | "store">,
  limits: Partial<AppLimits> = {},
): Promise<{ running: RunningApp<A>; events: AppEvent[] }> {
  const events: AppEvent[] = [];
  const onEvent = (event: AppEvent) => void events.push(event);
  const options = { limits, onEvent, runtime, wallClock: () => wallClockOf({ runtime }) };
  return { running: await runtime.settle(startApp(definition, store, options)), events };
}

/** The result of each call, or the code of its error. */
export function resultsOf(
  { runtime }: Pick<TestStore, "runtime">,
  calls: readonly Promise<unknown>[],
): Promise<unknown[]> {
  return runtime.settle(Promise.all(calls.map((call) => call.catch((error) => error.code))));
}
