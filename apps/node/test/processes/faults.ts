/**
 * The faults of a run. Each fault is caused, its interruption of service is measured, and it is undone before
 * the next one.
 */
import { rm } from "node:fs/promises";
import type { Prng } from "@khonsu/testkit/simulator";
import type { NodeProcess } from "../../src/launcher/node-process.ts";
import type { PauseProbe } from "./pause-probe.ts";
import type { ProcessCluster } from "./process-cluster.ts";

export type FaultName = "kill" | "kill-all" | "stop" | "restart" | "wipe";

/** The relative frequency of each fault. */
const WEIGHTS: readonly (readonly [number, FaultName])[] = [
  [6, "kill"],
  [1, "kill-all"],
  [1, "stop"],
  [1, "restart"],
  [1, "wipe"],
];
export const FAULTS: readonly FaultName[] = WEIGHTS.map(([, kind]) => kind);

export interface FaultReport {
  readonly fault: FaultName;
  readonly nodes: readonly number[];
  /** The number of processes killed with SIGKILL. */
  readonly kills: number;
  /** Milliseconds until commits to all shards were acknowledged again. */
  readonly pauseMs: number;
}

export const SERVICE_LIMIT_MS = 60_000;

const wait = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, milliseconds));

export async function doFault(
  cluster: ProcessCluster,
  probe: PauseProbe,
  random: Prng,
  kinds: readonly FaultName[] = FAULTS,
): Promise<FaultReport> {
  const fault = random.weighted(WEIGHTS.filter(([, kind]) => kinds.includes(kind)));
  const node = random.pick(cluster.nodes);
  const nodes = fault === "kill-all" ? cluster.nodes : [node];
  const begun = performance.now();
  const pauseMs = await DO[fault](nodes, () => probe.pauseAfter(begun, SERVICE_LIMIT_MS), random);
  await cluster.untilSettled();
  const kills = fault === "stop" || fault === "restart" ? 0 : nodes.length;
  return { fault, nodes: nodes.map((one) => one.node), kills, pauseMs };
}

type Do = (nodes: readonly NodeProcess[], pause: () => Promise<number>, random: Prng) => Promise<number>;

const DO: Readonly<Record<FaultName, Do>> = {
  kill: async ([node], pause, random) => {
    await node!.end("SIGKILL");
    const pauseMs = await pause();
    await wait(random.integer(0, 500));
    await node!.serve();
    return pauseMs;
  },
  "kill-all": async (nodes, pause) => {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await Promise.all(nodes.map((node) => node.serve()));
    return pause();
  },
  stop: async ([node], pause, random) => {
    node!.signal("SIGSTOP");
    try {
      const pauseMs = await pause();
      await wait(random.integer(0, 1500));
      return pauseMs;
    } finally {
      node!.signal("SIGCONT");
    }
  },
  wipe: async ([node], pause) => {
    await node!.end("SIGKILL");
    await rm(node!.data, { recursive: true });
    const pauseMs = await pause();
    await node!.serve();
    return pauseMs;
  },
  restart: ([node], pause) => restart(node!, pause),
};

/**
 * Stops a node as an operator would, and starts it again.
 * @returns the interruption of service, in milliseconds
 */
export async function restart(node: NodeProcess, pause: () => Promise<number>): Promise<number> {
  const status = await node.end("SIGTERM");
  if (status !== 0) throw new Error(`node ${node.node} ended with status ${status}:\n${node.log}`);
  const pauseMs = await pause();
  await node.serve();
  return pauseMs;
}
