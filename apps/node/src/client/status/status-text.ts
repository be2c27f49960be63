/** Prints the cluster report as text for a terminal. It keeps the word "well", which scripts look for. */

import { styleText } from "node:util";
import { printable } from "@khonsu/files/table";
import Table from "cli-table3";
import { counted } from "../../counted.ts";
import type {
  ClusterReport,
  NodeReport,
  PartitionReport,
  ShardReport,
  Verdict,
} from "../../report/cluster-report.ts";
import { isSameVersion, versionsText } from "./versions.ts";

/** With more shards than this, only those with problems are listed, unless the user asks for all. */
const SHARDS_MAX = 64;
/**
 * With more partitions than this, those of a table in one shard share a line, unless the user asks for all.
 */
const PARTITIONS_MAX = 64;
const COLORS = { weakened: "yellow", stopped: "red" } as const;

export function statusText(report: ClusterReport, { isAll = false } = {}): string {
  const { nodes, shards, partitions = [] } = report;
  const troubled = shards.filter(({ troubles }) => troubles.length > 0);
  const listed = isAll || shards.length <= SHARDS_MAX ? shards : troubled;
  const top = [heading(report, troubled.length), ...verdictLines(report.verdict), ...versionLines(nodes)];
  const parts = [top.join("\n"), nodesTable(nodes)];
  if (listed.length > 0) parts.push(shardsTable(listed));
  if (listed.length < shards.length)
    parts.push(
      styleText("dim", `${shards.length - listed.length} more shards are healthy; --all lists them`),
    );
  const isGrouped = !isAll && partitions.length > PARTITIONS_MAX;
  if (partitions.length > 0) parts.push(partitionsTable(partitions, isGrouped));
  if (isGrouped) parts.push(styleText("dim", "--all lists each partition"));
  return `${parts.join("\n\n")}\n`;
}

function heading({ cluster, nodes, shards, verdict }: ClusterReport, troubled: number): string {
  const ready = nodes.filter(({ standing }) => standing === "ready").length;
  const readiness = `${ready} of ${nodes.length} nodes ready`;
  const allWell = verdict.level === "well" ? ", all well" : "";
  const rest = `${counted(shards.length, "shard")}${troubled > 0 ? styleText("yellow", `, ${troubled} in trouble`) : allWell}`;
  return `${styleText("bold", printable(cluster))}  ${ready === nodes.length ? styleText("green", readiness) : styleText("red", readiness)}, ${rest}`;
}

/** The lines of the verdict. There are none if the cluster is healthy, because the heading says so. */
function verdictLines({ headline, level, points }: Verdict): string[] {
  if (level === "well") return [];
  return [
    styleText(COLORS[level], `${printable(headline)}.`),
    ...points.map((point) => `  ${printable(point)}`),
  ];
}

/** There is none if all nodes run one release, because scripts rely on the lines of a healthy cluster. */
function versionLines(nodes: readonly NodeReport[]): string[] {
  const isSame = isSameVersion(nodes.map(({ version }) => version));
  if (isSame === true) return [];
  const text = printable(versionsText(nodes));
  return [isSame === false ? styleText("yellow", text) : text];
}

function nodesTable(nodes: readonly NodeReport[]): string {
  return tableOf(
    [
      "Node",
      "Address",
      "State",
      "Leads",
      "Replicas",
      "In doubt",
      "Commits/s",
      "p50",
      "p99",
      "Memory",
      "Disk free",
      "Version",
    ],
    nodes.map(nodeRow),
    [0, 3, 4, 5, 6, 7, 8, 9, 10],
  );
}

function nodeRow(node: NodeReport): Table.Cell[] {
  const { committedPerSecond, inDoubt, latencyMs, memory, standing, storage } = node;
  const start = [String(node.node), printable(node.address)];
  // The reason for the missing response is printed above the table.
  if (standing === "silent") return [...start, { content: styleText("red", "unreachable"), colSpan: 10 }];
  return [
    ...start,
    standing === "ready" ? styleText("green", "ready") : styleText("yellow", standing),
    String(node.leads),
    String(node.replicas),
    numberText(inDoubt),
    numberText(committedPerSecond),
    ms(latencyMs?.p50),
    ms(latencyMs?.p99),
    bytes(memory?.residentBytes),
    bytes(storage?.freeBytes),
    printable(node.version ?? "–"),
  ];
}

function shardsTable(shards: readonly ShardReport[]): string {
  const rows = shards.map(({ applied, inDoubt, lag, leader, replicas, shard, troubles }) => [
    String(shard),
    leader === null ? styleText("red", "none") : String(leader),
    replicas.join(" "),
    numberText(applied),
    numberText(lag),
    String(inDoubt),
    troubles.length === 0 ? styleText("green", "well") : styleText("red", printable(troubles.join(", "))),
  ]);
  return tableOf(
    ["Shard", "Leader", "Replicas", "Applied", "Lag", "In doubt", "State"],
    rows,
    [0, 1, 3, 4, 5],
  );
}

function partitionsTable(partitions: readonly PartitionReport[], isGrouped: boolean): string {
  const rows = [...Map.groupBy(partitions, ({ table }) => table)].flatMap(([table, own]) => {
    const { count, isCopy } = own[0]!;
    const name = `${printable(table)}${isCopy ? styleText("dim", " (copies)") : ""}`;
    const groups = [...Map.groupBy(own, ({ number, shard }) => (isGrouped ? shard : number)).values()];
    const lines = groups.map((group): Table.Cell[] => {
      const sum = (field: "rows" | "bytes") => group.reduce((total, each) => total + each[field], 0);
      const numbers = runsText(group.map(({ number }) => number));
      return [name, numbers, String(group[0]!.shard), numberText(sum("rows")), bytes(sum("bytes"))];
    });
    const missing = [...Array(count).keys()].filter((number) => !own.some((each) => each.number === number));
    const unknown = [name, runsText(missing), { content: styleText("red", "not reported"), colSpan: 3 }];
    return missing.length === 0 ? lines : [...lines, unknown];
  });
  return tableOf(["Table", "Partition", "Shard", "Rows", "Size"], rows, [1, 2, 3, 4]);
}

/** Ascending numbers as "0–3 8". */
function runsText(numbers: readonly number[]): string {
  const runs = Map.groupBy(numbers, (number, i) => number - i).values();
  return Array.from(runs, (run) => (run.length === 1 ? run[0] : `${run[0]}–${run.at(-1)}`)).join(" ");
}

/** @param numeric the columns that are aligned to the right */
export function tableOf(
  head: readonly string[],
  rows: readonly Table.Cell[][],
  numeric: readonly number[],
): string {
  const table = new Table({
    head: head.map((name) => styleText("bold", name)),
    colAligns: head.map((_, i) => (numeric.includes(i) ? "right" : "left")),
    style: { head: [], border: [], compact: true },
  });
  table.push(...rows);
  return table.toString();
}

function numberText(value: number | null): string {
  return value === null ? "–" : value.toLocaleString("en-US", { maximumFractionDigits: 1 });
}

function ms(value: number | undefined): string {
  return value === undefined
    ? "–"
    : `${value.toLocaleString("en-US", { maximumFractionDigits: value < 10 ? 1 : 0 })} ms`;
}

export function bytes(value: number | null | undefined): string {
  if (value == null) return "–";
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const number = value / 1024 ** unit;
  return `${number.toLocaleString("en-US", { maximumFractionDigits: number < 10 ? 1 : 0 })} ${["B", "KiB", "MiB", "GiB", "TiB"][unit]}`;
}
