/** Prints the report of the demo on worker threads as text for a terminal. */
import colors from "picocolors";
import { slotKey } from "../flights.ts";
import { number, plainTable, row, section, verdict } from "../text.ts";
import type { ThreadsReport } from "./run.ts";
import { CANDIDATES } from "./timetable.ts";

export function printThreadsReport(report: ThreadsReport): string {
  const { machine, options, commitsPerSecond, analyses, terminated } = report;
  const { oneThread, allThreads } = commitsPerSecond;
  const where = `Node ${machine.node.slice(1)}, ${machine.platform}, ${machine.cpus} CPUs, seed ${options.seed}`;
  const what = `${number(options.rows)} flights in one table in memory, which all threads share.`;
  const rates = plainTable([
    row("1 thread", `${number(oneThread)} commits per second`, ""),
    row(
      `${options.workers} threads`,
      `${number(allThreads)} commits per second`,
      `${(allThreads / oneThread).toFixed(2)} × one thread`,
    ),
  ]);
  const memory = analyses.last.areColumnsShared ? "in shared memory" : "too small for shared memory";
  const analysis = plainTable([
    row("Analyses", `${number(analyses.count)} snapshots, ${number(analyses.wrong)} inconsistent`),
    row("Most delay", `at ${slotKey(analyses.last.worstSlot).slice(-5)}, from a column that is ${memory}`),
  ]);
  const termination = plainTable([
    row(
      "Its commits",
      `${number(terminated.acknowledged)} acknowledged, ${number(terminated.committed)} found`,
    ),
    row("Afterwards", `${number(terminated.commitsAfter)} commits by the other threads`),
  ]);
  const sections = [
    `${colors.bold("Khonsu demo")}  ${colors.dim(where)}\n${what}`,
    section(`Each serializable transaction reads ${CANDIDATES + 2} rows and writes 3`, rates),
    section("Meanwhile the main thread sums the delays of all flights by departure", analysis),
    section("One thread is terminated while it runs transactions", termination),
    verdict(report),
  ];
  return `\n${sections.join("\n\n")}\n`;
}
