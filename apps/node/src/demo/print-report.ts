/** Prints the demo's report as text for a terminal. */

import { styleText } from "node:util";
import Table from "cli-table3";
import { counted } from "../counted.ts";
import type { Check } from "./check.ts";
import type { ClusterResults } from "./cluster/run.ts";
import { LEVELS } from "./embedded/anomalies.ts";
import type { EmbeddedResults } from "./embedded/run.ts";
import { SLOT_COUNT, slotKey } from "./flights.ts";
import type { Report } from "./run.ts";
import type { ThreadsResults } from "./threads/run.ts";
import { CANDIDATES } from "./threads/timetable.ts";
import type { AuditCounts, TrafficSummary } from "./traffic.ts";

const number = (value: number): string => Math.round(value).toLocaleString("en-US");
const ms = (value: number): string => `${value < 100 ? value.toFixed(1) : number(value)} ms`;
const rate = (commits: number): string => `${number(commits)} commits per second`;
const marked = (isGood: boolean, text: string): string =>
  isGood ? styleText("green", text) : styleText("yellow", text);

export function printReport(report: Report): string {
  const { machine, options, checks, ok, seconds } = report;
  const where = `Node ${machine.node.slice(1)}, ${machine.platform}, ${machine.cpus} CPUs, seed ${options.seed}`;
  const sum = `${checks.filter(({ held }) => held).length} of ${checks.length} checks held, ${seconds.toFixed(1)} s`;
  const sections = [
    ...sectionsOf(report),
    [styleText("bold", "Checks"), ...checks.map(checkLine)].join("\n"),
    styleText([ok ? "green" : "red", "bold"], sum),
  ];
  return `\n${styleText("bold", "Khonsu demo")}  ${styleText("dim", where)}\n${sections.join("\n\n")}\n`;
}

function sectionsOf(report: Report): string[] {
  if (report.kind === "embedded") return embedded(report);
  return report.kind === "cluster" ? cluster(report) : threads(report);
}

function embedded({
  load,
  options,
  traffic,
  appenders,
  anomalies,
  crews,
  crash,
}: Report<EmbeddedResults>): string[] {
  const { conflicts, audits } = traffic;
  const how = load.isReused
    ? "found in the store, from an earlier run"
    : `loaded in ${ms(load.milliseconds)}, durably`;
  const recovered = `${number(crash.recovered)} of ${number(crash.acknowledged)}`;
  return [
    `${number(load.totals.flights)} flights under ${SLOT_COUNT} keys, ${how}.`,
    trafficSection(options.workers, traffic, [
      ["Throughput", rate(traffic.commitsPerSecond), `${number(traffic.commits)} in all`],
      [
        "Group commit",
        `${traffic.commitsPerWrite.toFixed(1)} commits a write`,
        "each write is synced before its commits are acknowledged",
      ],
      ["Conflicts", `${number(conflicts.writeWrite)} write-write`, "another transaction had written the row"],
      ["", `${number(conflicts.serialization)} serialization`, "its reads and writes fit no serial order"],
      ["Audits", auditText(audits.safeSnapshot), "sums over all flights, on a safe snapshot: never aborted"],
      ["", auditText(audits.serializable), "serializable"],
      ["", auditText(audits.readCommitted), "read-committed, which may see half of a move"],
    ]),
    section(
      `${options.workers} workers append to one key`,
      appenders.map(({ onConflict, rows, retries, milliseconds }) => [
        `onConflict: ${onConflict}`,
        `${number(retries)} retries`,
        `${number(rows)} rows in ${ms(milliseconds)}`,
      ]),
    ),
    section("What each isolation level permits", [
      ["", ...LEVELS],
      ...anomalies.map(({ name, story, outcomes }) => [
        name,
        ...LEVELS.map((level) => marked(outcomes[level] === "prevented", outcomes[level])),
        styleText("dim", story),
      ]),
      [
        `${crews[0]?.crews} crews at once`,
        ...crews.map(({ broken }) => marked(broken === 0, `${broken} broken`)),
        styleText("dim", "crews that write skew left unstaffed"),
      ],
    ]),
    section("A process is killed with SIGKILL in the middle of its commits", [
      ["Recovered", marked(crash.recovered === crash.acknowledged, recovered), "acknowledged commits"],
      ["Also there", number(crash.unacknowledged), "on disk as well, killed before they were acknowledged"],
      ["Reopened in", ms(crash.reopenMilliseconds), "checked from end to end, and loaded"],
    ]),
  ];
}

function cluster({
  cluster,
  load,
  options,
  traffic,
  audits,
  failover,
  recovery,
}: Report<ClusterResults>): string[] {
  const { committed, aborted, unresolved } = traffic.inDoubt;
  const byNode = Object.entries(traffic.commitsByNode).map(
    ([node, count]) => `${number(count)} by node ${node}`,
  );
  const led = counted(failover.ledShards.length, "shard");
  return [
    `${cluster.nodes} node processes on loopback, ${counted(cluster.shards, "shard")} of ${cluster.replicas} replicas, on disk; ready after ${ms(cluster.startMs)}.\n` +
      `${number(load.totals.flights)} flights under ${SLOT_COUNT} keys, loaded across them in ${ms(load.milliseconds)}.`,
    trafficSection(options.workers, traffic, [
      [
        "Throughput",
        rate(traffic.warmCommitsPerSecond),
        `once warm; ${number(traffic.commitsPerSecond)} including the cold start and the failover`,
      ],
      ["Commits", number(traffic.commits), byNode.join(", ")],
      ...(cluster.shards > 1
        ? [
            [
              "Over shards",
              number(traffic.crossShardCommits),
              "two-phase commits; the others wrote to one shard only",
            ],
          ]
        : []),
      ["Audits", auditText(audits), "sums over all flights and shards, each on one snapshot"],
    ]),
    section(`Node ${failover.node}, the leader of ${led}, is killed with SIGKILL`, [
      ["Paused", ms(failover.pauseMs), "until every shard that it led had committed again"],
      ["Silence", ms(failover.silenceMs), "the longest time in which nothing was committed anywhere"],
      ["Meanwhile", `${number(failover.commitsMeanwhile)} commits`, "acknowledged while it was down"],
      [
        "In doubt",
        number(committed + aborted + unresolved),
        `commits without a response: ${committed} had taken effect, ${aborted} had not, ${unresolved} unknown`,
      ],
    ]),
    section(`Node ${failover.node} is started again`, [
      ["Serves", ms(recovery.startMs), "from the start of the process"],
      [
        "Caught up",
        ms(recovery.caughtUpMs),
        `with ${number(recovery.missedEntries)} log entries that it had missed`,
      ],
    ]),
  ];
}

function threads({ options, commitsPerSecond, analyses, terminated }: Report<ThreadsResults>): string[] {
  const { oneThread, allThreads } = commitsPerSecond;
  const memory = analyses.last.areColumnsShared ? "in shared memory" : "too small for shared memory";
  return [
    `${number(options.rows)} flights in one table in memory, which all threads share.`,
    section(`Each serializable transaction reads ${CANDIDATES + 2} rows and writes 3`, [
      ["1 thread", rate(oneThread), ""],
      [`${options.workers} threads`, rate(allThreads), `${(allThreads / oneThread).toFixed(2)} × one thread`],
    ]),
    section("Ten times a second, one of them sums the delays of all flights by departure", [
      ["Analyses", `${number(analyses.count)} snapshots, ${number(analyses.wrong)} inconsistent`],
      ["Most delay", `at ${slotKey(analyses.last.worstSlot).slice(-5)}, from a column that is ${memory}`],
    ]),
    section("One thread is terminated while it runs transactions", [
      [
        "Its commits",
        `${number(terminated.acknowledged)} acknowledged, ${number(terminated.committed)} found`,
      ],
      ["Afterwards", `${number(terminated.commitsAfter)} commits by the other threads`],
    ]),
  ];
}

function trafficSection(
  workers: number,
  traffic: TrafficSummary & { readonly retries: number },
  rows: readonly string[][],
): string {
  const { p50, p90, p99, p999, max } = traffic.latency;
  return section(`${workers} workers reschedule flights, serializable, for ${traffic.seconds.toFixed(1)} s`, [
    ...rows,
    [
      "Latency",
      `p50 ${ms(p50)}, p99 ${ms(p99)}`,
      `p90 ${ms(p90)}, p99.9 ${ms(p999)}, max ${ms(max)}, retries included`,
    ],
    ["Retries", number(traffic.retries), "every conflict was retried"],
    ["Moved", `${number(traffic.flightsMoved)} flights`, "each transaction reads two rows and writes three"],
  ]);
}

function auditText({ audits, wrong }: AuditCounts): string {
  return `${number(audits)}, ${marked(wrong === 0, `${number(wrong)} wrong`)}`;
}

function checkLine({ name, held, found }: Check): string {
  return held
    ? `  ${styleText("green", "held  ")}  ${name}`
    : `  ${styleText("red", "FAILED")}  ${name}: ${found}`;
}

/** A title above a table without lines. */
function section(title: string, rows: readonly string[][]): string {
  const edges = ["top", "bottom", "left", "right"].flatMap((side) => [
    side,
    `${side}-mid`,
    `${side}-left`,
    `${side}-right`,
  ]);
  const chars = Object.fromEntries([...edges, "mid", "mid-mid", "middle"].map((name) => [name, ""]));
  const table = new Table({ chars, style: { "padding-left": 2, "padding-right": 0, head: [], border: [] } });
  table.push(...rows);
  return `${styleText("bold", title)}\n${table.toString().replace(/ +$/gm, "")}`;
}
