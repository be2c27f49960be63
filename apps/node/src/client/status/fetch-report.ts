import type { ClusterReport } from "../../report/cluster-report.ts";
import { makeReport } from "../../report/make-report.ts";
import { digestOf } from "../../report/node-digest.ts";
import {
  fetchFrom,
  firstGood,
  refusalOf,
  type StatusConnection,
  type StatusResponse,
} from "./fetch-status.ts";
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
  if (status !== 200 && status !== 404) throw refusalOf(status);
  const report = status === 200 ? (JSON.parse(text) as ClusterReport) : undefined;
  const isWhole = report?.format === 1 && report.nodes.every(({ standing }) => standing !== "older");
  return isWhole ? report : reportFrom(await fetchFrom(address, connection));
}

/** @param responses the first one must have a status */
export function reportFrom(responses: readonly StatusResponse[]): ClusterReport {
  const own = responses[0]!.status!;
  return makeReport(
    own,
    own.members.map(({ address, node }) => {
      const response = responses.find((each) => each.status?.node === node || each.address === address);
      const { problem, status } = response ?? {};
      return { node, problem, digest: status === undefined ? undefined : digestOf(status, []) };
    }),
  );
}
