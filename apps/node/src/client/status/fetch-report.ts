import type { ClusterReport } from "../../report/cluster-report.ts";
import { firstGood, refusalOf, type StatusConnection } from "./fetch-status.ts";
import { send } from "./send.ts";

/**
 * Queries the nodes in turn until one returns a report. A node that reports stopped shards may merely be
 * partitioned from the others, so the next nodes are queried as well.
 *
 * @throws CommandError `KHONSU_UNAVAILABLE` if none of the addresses responds
 */
export function fetchReport(connection: StatusConnection): Promise<ClusterReport> {
  return firstGood(
    connection,
    (address) => reportOf(address, connection),
    ({ verdict }) => verdict.level !== "stopped",
  );
}

async function reportOf(address: string, connection: StatusConnection): Promise<ClusterReport> {
  const { status, text } = await send(address, { method: "GET", path: "/cluster.json" }, connection);
  if (status !== 200) throw refusalOf(status);
  return JSON.parse(text) as ClusterReport;
}
