/** Order entry, partitioned by warehouse: one node beside three, and then a fourth that joins under load. */
import { dirname } from "node:path";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import { NodeProcess } from "../../../../apps/node/src/launcher/node-process.ts";
import { distantCluster } from "../cluster/khonsu-cluster.ts";
import { startCluster } from "../cluster/test-cluster.ts";
import { compare } from "../compare.ts";
import type { Contest } from "../orders/contest.ts";
import { NodeStore, settingsOfApp } from "../orders/stores/node-store.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { timed } from "../timed.ts";
import { crossingCost, crossingRound, type Round, type Subject } from "./crossing-cost.ts";
import { type MeasuredRun, median, microsecondsEach, rowsByNode, sharesOf, withCpuTime } from "./shares.ts";

/** Ten for each of 24 warehouses, as in TPC-C. They call one node, whether or not it has their warehouse. */
const CALLERS = 240;
/** The default is ten minutes. */
const COOLDOWN_MS = 3000;
const JOIN_ROUNDS_MAX = 90;
/** In each direction. */
const DELAY_MS = 5;

function settingsOf(shards: number, { replicas = 1, shardBytes = 0 } = {}) {
  const placement = { shards, replicas, shardBytes, cooldownMs: COOLDOWN_MS };
  return { ...settingsOfApp("partitioned-app"), placement };
}

async function start(contest: Contest, ...args: Parameters<typeof NodeStore.create>): Promise<Subject> {
  return startOn(contest, await NodeStore.create(...args));
}

async function startOn(contest: Contest, store: NodeStore): Promise<Subject> {
  return {
    audited: await contest.start(store, CALLERS),
    nodes: store.cluster.members as NodeProcess[],
  };
}

export async function threeNodes(contest: Contest): Promise<SuiteResult> {
  const all = [
    await start(contest, "three nodes", 3, settingsOf(3)),
    await start(contest, "one node", 1, settingsOf(1)),
    await start(contest, "one node, not partitioned", 1),
  ];
  const results = [
    await measure(contest, all, false),
    await measure(contest, all, true),
    await measureCrossing(contest, all[0]!),
  ];
  return { rows: results.flatMap(({ rows }) => rows), details: results.flatMap(({ details }) => details) };
}

export async function threeReplicas(contest: Contest): Promise<SuiteResult> {
  const settings = settingsOf(3, { replicas: 3 });
  return measureCrossing(contest, await start(contest, "three nodes, three replicas", 3, settings));
}

export async function distantNodes(contest: Contest): Promise<SuiteResult> {
  const cluster = await startCluster((directory) => distantCluster(directory, DELAY_MS, settingsOf(3)));
  const store = new NodeStore(`three nodes, ${DELAY_MS} ms apart`, cluster);
  return measureCrossing(contest, await startOn(contest, store));
}

async function measureCrossing({ plan }: Contest, subject: Subject): Promise<SuiteResult> {
  const name = "calls that use a second shard";
  const rounds: Round[] = [];
  while (rounds.length < plan.rounds) rounds.push(await crossingRound(subject, plan.seconds, CALLERS));
  await subject.audited.audit(`"${name}"`);
  return {
    rows: [],
    details: [{ case: name, subject: subject.audited.store.name, ...crossingCost(rounds) }],
  };
}

async function measure({ plan }: Contest, all: readonly Subject[], isLocal: boolean): Promise<SuiteResult> {
  const name = `order entry${isLocal ? " within one warehouse" : ""}, ${CALLERS} callers`;
  const runs = all.map((): MeasuredRun[] => []);
  const subjects = all.map(({ audited, nodes }, i) =>
    timed(audited.store.name, plan, runs[i]!, (seconds) =>
      withCpuTime(nodes, () => audited.drive(seconds, CALLERS, { isLocal })),
    ),
  );
  const rows = await compare([{ name, subjects, operations: 1 }], { suite: "partitions", ...plan });
  const details: Detail[] = [];
  for (const [i, { audited, nodes }] of all.entries()) {
    await audited.audit(`"${name}"`);
    const ratios = runs[i]!.map((run, round) => microsecondsEach(runs[0]![round]!) / microsecondsEach(run));
    details.push({
      case: name,
      subject: audited.store.name,
      ...(await sharesOf(nodes, runs[i]!)),
      "three nodes × this": Number(median(ratios).toFixed(2)),
    });
  }
  return { rows, details };
}

/** No command is given: a shard splits because the new node has no data. Any call that fails ends the run. */
export async function fourthNode(contest: Contest): Promise<SuiteResult> {
  const { scale, seconds } = contest.plan;
  // About twice the size of a shard, so that it splits for a new node and for no other reason.
  const settings = settingsOf(3, { shardBytes: 600 * scale.warehouses * scale.items });
  const { audited, nodes } = await start(contest, "four nodes", 3, settings);
  const [port] = await freePorts(1);
  const joining = { ...settings, cluster: "bench", join: [`1@${nodes[0]!.address}`] };
  const fourth = await NodeProcess.configure(dirname(nodes[0]!.data), 4, port!, joining);
  try {
    const four = [...nodes, fourth];
    const drive = () => withCpuTime(four, () => audited.drive(seconds, CALLERS));
    const startedAt = performance.now();
    const runs = [(await Promise.all([drive(), fourth.serve()]))[0]];
    while ((await rowsByNode(four))[3] === 0) {
      if (runs.push(await drive()) > JOIN_ROUNDS_MAX) throw new Error("The fourth node has got no rows");
    }
    const joined = {
      "seconds until it has rows": Math.round((performance.now() - startedAt) / 1000),
      "calls meanwhile": runs.reduce((sum, { count }) => sum + count, 0),
      "slowest call ms": Math.round(
        runs.flatMap((run) => run.latencies).reduce((a, b) => Math.max(a, b)) / 1000,
      ),
    };
    // The new node has yet to compile its code.
    await audited.drive(contest.plan.compileSeconds, CALLERS);
    const after = [await drive(), await drive(), await drive()];
    await audited.audit("a fourth node has joined");
    return {
      rows: [],
      details: [{ case: "a fourth node joins", ...(await sharesOf(four, after)), ...joined }],
    };
  } finally {
    await fourth.end("SIGKILL");
  }
}
