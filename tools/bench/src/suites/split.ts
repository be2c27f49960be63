/**
 * The effect on clients of splitting a large shard. Two clients write one key each without a pause: one key
 * moves to the new shard, and the other one stays. The figure is the longest time between two
 * acknowledgements. In the rows a pause counts as an operation: its rate is one divided by the pause. Before
 * and afterwards all nodes are killed and restarted, which shows how long a restart takes.
 */

import { KeyMap } from "@khonsu/cluster/internal";
import { connectCluster } from "@khonsu/transport-connect";
import { Field, makeData, RecordBatch, Schema, Struct, Uint8 } from "apache-arrow";
import { ClientFork } from "../cluster/client-fork.ts";
import { longestSyncDuring } from "../cluster/disk-pause.ts";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { startCluster, type TestCluster, untilReady } from "../cluster/test-cluster.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const COMMITS_AT_ONCE = 2;
const POLL_MS = 200;

interface Subject {
  readonly name: string;
  readonly key: string;
}

/** How the data of the shard is partitioned into values. */
interface Shape {
  readonly suite: string;
  /** The bytes of the one column of a value, and about those of the whole value. */
  readonly columnBytes: number;
  readonly valueBytes: number;
  readonly valuesPerCommit: number;
}

const LARGE: Shape = { suite: "split", columnBytes: 65_536, valueBytes: 65_536, valuesPerCommit: 2 };
const SMALL: Shape = { suite: "split-keys", columnBytes: 700, valueBytes: 1000, valuesPerCommit: 128 };

export const split = (options: SuiteOptions): Promise<SuiteResult> => measure(LARGE, options);
export const splitKeys = (options: SuiteOptions): Promise<SuiteResult> => measure(SMALL, options);

async function measure(shape: Shape, { quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const megabytes = quick ? 100 : 1000;
  const cluster = await startCluster(khonsuCluster);
  try {
    progress.step(`writing ${megabytes} MB`);
    await load(cluster, shape, megabytes);
    progress.step("restarting all nodes");
    const restart = await restartSeconds(cluster);
    const calm = await pausesDuring(cluster, () => new Promise((resolve) => setTimeout(resolve, 5000)));
    progress.step("splitting the shard");
    const begun = performance.now();
    let diskMs = 0;
    const pauses = await pausesDuring(cluster, async () => {
      diskMs = await longestSyncDuring(() => splitShard(cluster));
    });
    const seconds = (performance.now() - begun) / 1000;
    progress.step("restarting all nodes again");
    const again = await restartSeconds(cluster);
    const details: Detail[] = [
      { figure: "MB in the shard", value: megabytes },
      { figure: "seconds to split it", value: Number(seconds.toFixed(1)) },
      {
        figure: "longest synced write of one byte by another process meanwhile, ms",
        value: Math.round(diskMs),
      },
      { figure: "seconds until all nodes serve after a restart", value: Number(restart.toFixed(1)) },
      {
        figure: "the same right after the split, when both logs hold the moved half",
        value: Number(again.toFixed(1)),
      },
    ];
    return {
      rows: [...rowsOf(shape, "without a split", calm), ...rowsOf(shape, "during the split", pauses)],
      details,
      notes: [`The values have about ${shape.valueBytes.toLocaleString("en-US")} bytes each.`],
    };
  } finally {
    await cluster.close();
  }
}

/** One key of each half of the hashes: the upper one moves. */
function subjects(): readonly Subject[] {
  const halves = new KeyMap({ shardCount: 2 });
  const keyIn = (shard: number) => {
    for (let index = 0; ; index++) if (halves.shardOf(`probe/${index}`) === shard) return `probe/${index}`;
  };
  return [
    { name: "a key that stays", key: keyIn(0) },
    { name: "a key that moves", key: keyIn(1) },
  ];
}

async function load({ addresses }: TestCluster, shape: Shape, megabytes: number): Promise<void> {
  const { columnBytes, valueBytes, valuesPerCommit } = shape;
  const client = await connectCluster({ addresses });
  const schema = new Schema([new Field("bytes", new Uint8(), false)]);
  const commits = Math.ceil((megabytes * 1e6) / valueBytes / valuesPerCommit);
  let next = 0;
  const writer = async () => {
    for (let commit = next++; commit < commits; commit = next++) {
      const data = new Uint8Array(columnBytes).map((_, index) => index * (commit + 1));
      const child = makeData({ type: new Uint8(), length: columnBytes, data });
      const batch = new RecordBatch(
        schema,
        makeData({ type: new Struct(schema.fields), length: columnBytes, children: [child] }),
      );
      const write = () =>
        client.transact((tx) => {
          for (let value = 0; value < valuesPerCommit; value++) tx.write(`bulk/${commit}/${value}`, batch);
        });
      // A busy machine may respond too late. Repeating the write is harmless.
      while (
        !(await write().then(
          () => true,
          () => false,
        ))
      );
    }
  };
  await Promise.all(Array.from({ length: COMMITS_AT_ONCE }, writer));
  await client.close();
}

/** The longest pause of a client for each subject, in milliseconds. */
async function pausesDuring(cluster: TestCluster, work: () => Promise<void>): Promise<readonly number[]> {
  const clients = await Promise.all(subjects().map(() => ClientFork.open(cluster, 1)));
  await Promise.all(clients.map((client, index) => client.probe(subjects()[index]!.key)));
  await work();
  const pauses = await Promise.all(clients.map((client) => client.longestPause()));
  await Promise.all(clients.map((client) => client.close()));
  return pauses;
}

export async function splitShard({ addresses }: TestCluster): Promise<void> {
  const response = await fetch(`http://${addresses[0]}/admin/directory`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ kind: "split", shard: 0 }),
  });
  if (!response.ok) throw new Error(`The shard is not split: ${await response.text()}`);
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    const status = await fetch(`http://${addresses[0]}/status.json`, { signal: AbortSignal.timeout(5000) });
    const { placement, shards } = (await status.json()) as {
      readonly placement: { readonly shift: unknown };
      readonly shards: readonly { readonly keyShare: number }[];
    };
    if (placement.shift === null && shards.filter(({ keyShare }) => keyShare > 0).length > 1) return;
  }
}

async function restartSeconds(cluster: TestCluster): Promise<number> {
  for (const member of cluster.members) await member.end("SIGKILL");
  const begun = performance.now();
  for (const member of cluster.members) await member.start();
  for (let index = 0; index < cluster.members.length; index++) await untilReady(cluster, index);
  return (performance.now() - begun) / 1000;
}

function rowsOf({ suite }: Shape, name: string, pauses: readonly number[]): MeasuredRow[] {
  return subjects().map((subject, index) => {
    const pause = pauses[index]!;
    const perSecond = Number((1000 / pause).toPrecision(4));
    return {
      suite,
      case: `longest pause of a client ${name}`,
      subject: subject.name,
      ops_per_s: perSecond,
      p50_us: Math.round(pause * 1000),
      p99_us: Math.round(pause * 1000),
      rounds: 1,
      ratio_to_khonsu: Number((pause / pauses[0]!).toPrecision(4)),
      ops_per_s_min: perSecond,
      ops_per_s_max: perSecond,
    };
  });
}
