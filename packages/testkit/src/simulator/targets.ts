// The systems that the simulator can run, by name. A target is loaded only when it is used, so that a broken
// one does not affect the others. To add one, implement `Target` and add a line here.

import type { Plan, Target } from "./target.ts";

const loaders: Readonly<Record<string, () => Promise<Target<unknown>>>> = {
  cluster: async () => erase((await import("./cluster/target.ts")).clusterTarget),
  core: async () => erase((await import("./core/target.ts")).coreTarget),
  paxos: async () => erase((await import("./paxos/target.ts")).paxosTarget),
  workers: async () => erase((await import("./core/workers.ts")).workersTarget),
};

export const targetNames: readonly string[] = Object.keys(loaders);

export async function loadTarget(name: string): Promise<Target<unknown>> {
  const load = Object.hasOwn(loaders, name) ? loaders[name] : undefined;
  if (load === undefined)
    throw new RangeError(`Cannot simulate ${name}: the targets are ${targetNames.join(", ")}`);
  return load();
}

/** The runner only passes the parts of a target back to it, so it does not need their type. */
function erase<Part, P extends Plan<Part>>(target: Target<Part, P>): Target<unknown> {
  return target as unknown as Target<unknown>;
}
