import { jittered, pause } from "../../time/pause.ts";
import type { Directory, MemberContext } from "../directory.ts";

/** The average time between two rounds, in milliseconds. */
const ROUND_MS = 200;

export interface InitialStateOptions extends Omit<MemberContext, "directory"> {
  /** Nodes that may know the state. Duplicates and this node itself do no harm. */
  readonly nodes: readonly number[];
  /** Responses about another cluster are ignored. */
  readonly clusterId: string;
  readonly directory: Pick<Directory, "learn" | "state">;
}

/** Resolves once the directory has a state or the node is closed. */
export async function fetchInitialState(options: InitialStateOptions): Promise<void> {
  const { call, clusterId, directory, isClosed, runtime, self } = options;
  const nodes = [...new Set(options.nodes)].filter((node) => node !== self);
  while (directory.state === undefined && !isClosed()) {
    for (const node of nodes) {
      const response = await call(node, { kind: "fetch", after: 0 }).catch(() => undefined);
      if (response?.kind === "state" && response.state.clusterId === clusterId)
        directory.learn(response.state);
    }
    if (directory.state === undefined) await pause(runtime, jittered(runtime, ROUND_MS));
  }
}
