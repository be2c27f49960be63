/** Adds up the calls of each function over all nodes. */
import { Counts } from "../node/metrics/recent-events.ts";
import type { FunctionReport } from "./cluster-report.ts";
import type { NodeDigest } from "./node-digest.ts";

export function functionReports(digests: readonly NodeDigest[]): FunctionReport[] {
  const all = digests.flatMap(({ functions = [] }) => functions);
  const reports = Array.from(
    Map.groupBy(all, ({ name }) => name),
    ([name, parts]) => {
      const total = { calls: 0, appErrors: 0, failures: 0, callsPerSecond: 0 };
      const counts = new Counts();
      for (const part of parts) {
        for (const field of Object.keys(total) as (keyof typeof total)[]) total[field] += part[field];
        for (const [bucket, count] of part.latency) counts.addToBucket(bucket, count);
      }
      return { name, ...total, latencyMs: counts.quantiles() };
    },
  );
  return reports.sort((a, b) => (a.name < b.name ? -1 : 1));
}
