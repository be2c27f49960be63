// The suites of mutants by name. To add one, create a file under `packages/testkit/mutants/`, add a line
// here, and call `testMutants` in a file of `packages/testkit/test/mutants/`.

import type { MutantSuite } from "./mutant.ts";

const loaders: Readonly<Record<string, () => Promise<MutantSuite>>> = {
  "2pc": async () => (await import("../../mutants/2pc.ts")).twoPhaseMutants,
  calls: async () => (await import("../../mutants/functions.ts")).callsMutants,
  jobs: async () => (await import("../../mutants/functions.ts")).jobsMutants,
  cluster: async () => (await import("../../mutants/cluster.ts")).clusterMutants,
  core: async () => (await import("../../mutants/core.ts")).coreMutants,
  partitions: async () => (await import("../../mutants/partitions.ts")).partitionsMutants,
  paxos: async () => (await import("../../mutants/paxos.ts")).paxosMutants,
  shard: async () => (await import("../../mutants/shard.ts")).shardMutants,
  values: async () => (await import("../../mutants/values.ts")).valuesMutants,
};

export const suiteNames: readonly string[] = Object.keys(loaders);

export async function loadSuite(name: string): Promise<MutantSuite> {
  const load = Object.hasOwn(loaders, name) ? loaders[name] : undefined;
  if (load === undefined)
    throw new RangeError(`Cannot find the mutants of ${name}: there are ${suiteNames.join(", ")}`);
  return load();
}
