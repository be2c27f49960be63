/** How the rows and the CPU time of order entry divide among the nodes of a cluster. */
import { internalsOf, type TableSummary } from "@khonsu/core/tables";
import { connectCluster } from "@khonsu/transport-connect";
import type { NodeProcess } from "../../../../apps/node/src/launcher/node-process.ts";
import { cpuSecondsOf } from "../cluster/cpu-time.ts";
import { KEY_MAP } from "../cluster/khonsu-cluster.ts";
import type { Ran } from "../orders/workload/drive.ts";
import type { Detail } from "../report/row.ts";

export interface MeasuredRun extends Ran {
  /** By node. */
  readonly cpuSeconds: readonly number[];
}

/** Nothing is subtracted for what the nodes use while idle. */
export async function withCpuTime(
  nodes: readonly NodeProcess[],
  run: () => Promise<Ran>,
): Promise<MeasuredRun> {
  const used = () => Promise.all(nodes.map(({ pid }) => cpuSecondsOf(pid)));
  const before = await used();
  const ran = await run();
  return { ...ran, cpuSeconds: (await used()).map((seconds, node) => seconds - before[node]!) };
}

export function microsecondsEach({ count, cpuSeconds }: MeasuredRun): number {
  return (sum(cpuSeconds) * 1e6) / count;
}

export function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!;
}

export async function sharesOf(nodes: readonly NodeProcess[], runs: readonly MeasuredRun[]): Promise<Detail> {
  return {
    "node µs a transaction": Math.round(median(runs.map(microsecondsEach))),
    "% of the rows": percentages(await rowsByNode(nodes)),
    "% of the CPU time": percentages(
      nodes.map((_, node) => sum(runs.map(({ cpuSeconds }) => cpuSeconds[node]!))),
    ),
  };
}

/** Each copy of a copied table counts. A shard has one replica here. */
export async function rowsByNode(nodes: readonly NodeProcess[]): Promise<number[]> {
  await using client = await connectCluster({ addresses: nodes.map(({ address }) => address) });
  const tables = await client.transact((tx) => internalsOf(tx).listTables(), { consistency: "snapshot" });
  const { shards } = (await nodes[0]!.status())!;
  const rows = nodes.map(() => 0);
  for (const part of tables.flatMap<Pick<TableSummary, "key" | "rows">>(
    (table) => table.partitions ?? [table],
  )) {
    const hash = KEY_MAP.hashOf(part.key);
    const shard = shards.find(({ spans }) => spans?.some(({ from, to }) => from <= hash && hash < to))!;
    rows[nodes.findIndex(({ node }) => node === shard.replicas[0])]! += part.rows;
  }
  return rows;
}

function percentages(amounts: readonly number[]): string {
  return amounts.map((amount) => Math.round((100 * amount) / sum(amounts))).join(", ");
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
