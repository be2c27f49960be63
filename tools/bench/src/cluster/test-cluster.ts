/**
 * A cluster of processes on the loopback interface, each with its own directory. The suites `cluster` and
 * `failover` measure such clusters.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ServerProcess } from "../../../../apps/node/src/launcher/server-process.ts";

export type ClusterKind = "khonsu" | "etcd";
export const MEMBERS = 3;
const POLL_MS = 20;
/** On a slow machine, three nodes with a million keys take a minute to restart. */
const LIMIT_MS = 300_000;

export interface TestCluster {
  readonly kind: ClusterKind;
  /** The members' addresses for clients, as host:port. */
  readonly addresses: readonly string[];
  readonly members: readonly ServerProcess[];
  /** Whether the member at `index` takes part in the cluster. */
  isReady(index: number): Promise<boolean>;
  /** The index of the member that accepts the writes of `key`; undefined while there is none. */
  leaderOf(key: string): Promise<number | undefined>;
  close(): Promise<void>;
}

/** Makes a cluster in a new directory, starts it, and waits until all members take part. */
export async function startCluster(make: (directory: string) => Promise<TestCluster>): Promise<TestCluster> {
  const directory = await mkdtemp(join(tmpdir(), "bench-cluster-"));
  const made = await make(directory);
  const close = async () => {
    for (const member of made.members) await member.end("SIGKILL");
    await made.close();
    await rm(directory, { recursive: true, force: true });
  };
  try {
    for (const member of made.members) await member.start();
    for (let index = 0; index < made.members.length; index++) await untilReady(made, index);
  } catch (error) {
    await close();
    throw error;
  }
  return { ...made, isReady: (index) => made.isReady(index), leaderOf: (key) => made.leaderOf(key), close };
}

export async function untilReady(cluster: TestCluster, index: number): Promise<void> {
  await until(async () => {
    const { isRunning, command, log } = cluster.members[index]!;
    if (!isRunning) throw new Error(`${command.join(" ")} ended:\n${log}`);
    return (await cluster.isReady(index).catch(() => false)) ? true : undefined;
  });
}

/**
 * Repeats `poll` until its result is defined.
 * @throws Error after five minutes
 */
export async function until<T>(poll: () => Promise<T | undefined>): Promise<T> {
  const deadline = performance.now() + LIMIT_MS;
  for (;;) {
    const response = await poll();
    if (response !== undefined) return response;
    if (performance.now() > deadline) throw new Error(`Not within ${LIMIT_MS} ms`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
