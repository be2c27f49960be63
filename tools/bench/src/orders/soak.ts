/** A long run of one node, which shows whether its speed and memory keep pace with the growing tables. */
import { quantile } from "../compare.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import type { Contest } from "./contest.ts";
import { NodeStore } from "./stores/node-store.ts";

const CALLERS = 64;
const INTERVAL_SECONDS = 30;

export async function soak(contest: Contest, seconds: number): Promise<SuiteResult> {
  const node = await NodeStore.create("khonsu", 1);
  const audited = await contest.start(node, CALLERS);
  const intervals: Detail[] = [];
  for (let elapsed = 0; elapsed < seconds;) {
    const length = Math.min(INTERVAL_SECONDS, seconds - elapsed);
    const ran = await audited.drive(length, CALLERS);
    elapsed += length;
    const latencies = ran.latencies.toSorted((a, b) => a - b);
    const interval = {
      seconds: elapsed,
      "transactions/s": Math.round(ran.count / ran.seconds),
      "p50 µs": Math.round(quantile(latencies, 0.5)),
      "p99 µs": Math.round(quantile(latencies, 0.99)),
      rows: await node.rowCount(),
      "resident MiB": await audited.mebibytes(),
    };
    intervals.push(interval);
    // The table is printed only at the end, which a node that runs out of memory would not reach.
    const figures = Object.entries(interval).map(([name, value]) => `${name}: ${value}`);
    contest.plan.progress.note(figures.join(", "));
  }
  // An audit reads whole tables, so one in between would disturb the node's memory.
  await audited.audit("the long run");
  const restarts = await contest.restart(`one node, ${CALLERS} callers`);
  return { rows: [], details: [...intervals, ...restarts], variant: "soak" };
}
