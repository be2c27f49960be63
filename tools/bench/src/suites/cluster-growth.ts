/**
 * A cluster with more keys, and over more time. Runs on two clusters, with few and with many keys, alternate.
 * Then clients write to a small one continuously, for longer than old versions and outcomes are kept. So that
 * figure includes purges, checkpoints and collections of the whole heap, which short rounds mostly miss.
 */
import { ClientFork } from "../cluster/client-fork.ts";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { startCluster, type TestCluster } from "../cluster/test-cluster.ts";
import { compare, type Subject } from "../compare.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { caseName } from "./cluster.ts";
import type { SuiteOptions } from "./suite.ts";

const FEW_KEYS = 10_000;
const IN_FLIGHT = 64;
const ROUND = 20_000;
const FULL = { keys: 1_000_000, rounds: 7, seconds: 60 } as const;
const QUICK = { keys: 100_000, rounds: 3, seconds: 5 } as const;
const SPANS = 4;

export async function clusterGrowth({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const { keys, rounds, seconds } = quick ? QUICK : FULL;
  const subjects = [FEW_KEYS, keys].map(withKeys);
  const each = {
    name: caseName("write", IN_FLIGHT),
    operations: ROUND,
    warmUp: ROUND,
    slice: ROUND,
    subjects,
  };
  const rows = await compare([each], { suite: "cluster-growth", rounds, progress });
  progress.step("writing without a rest");
  return { rows, details: await sustainedLoad(seconds) };
}

async function open(keys: number): Promise<{ clients: ClientFork; close: TestCluster["close"] }> {
  const cluster = await startCluster(khonsuCluster);
  try {
    const clients = await ClientFork.open(cluster, keys);
    return { clients, close: () => clients.close().finally(cluster.close) };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

function withKeys(keys: number): Subject {
  return {
    name: `khonsu, three nodes, ${keys.toLocaleString("en-US")} keys`,
    prepare: async () => {
      const { clients, close } = await open(keys);
      const run = async (count: number, latencies: number[]) => {
        for (const latency of (await clients.run("write", count, IN_FLIGHT)).latencies)
          latencies.push(latency);
      };
      return { run, close };
    },
  };
}

/** @param seconds the length of each span that gets a row */
async function sustainedLoad(seconds: number): Promise<Detail[]> {
  const { clients, close } = await open(FEW_KEYS);
  try {
    const details: Detail[] = [];
    for (let span = 0; span < SPANS; span++) {
      const begun = performance.now();
      let writes = 0;
      let longest = 0;
      for (; performance.now() - begun < seconds * 1000; writes += ROUND) {
        const { latencies } = await clients.run("write", ROUND, IN_FLIGHT);
        longest = latencies.reduce((a, b) => Math.max(a, b), longest);
      }
      details.push({
        "without a rest, from second": span * seconds,
        "writes/s": Math.round((writes * 1000) / (performance.now() - begun)),
        "longest write, ms": Math.round(longest / 1000),
      });
    }
    return details;
  } finally {
    await close();
  }
}
