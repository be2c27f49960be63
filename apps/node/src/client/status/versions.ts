/**
 * Compares the versions that the nodes report. The command does this itself, because during an upgrade the
 * node that it asks may be of another release.
 */
import type { NodeReport } from "../../report/cluster-report.ts";
import { nodeList } from "../../report/verdict.ts";

/**
 * Whether all nodes run the same release. Null if that cannot be known: none differs from the others, but one
 * has not reported its version.
 */
export function isSameVersion(versions: readonly (string | null)[]): boolean | null {
  const known = versions.filter((version) => version !== null);
  if (new Set(known).size > 1) return false;
  return known.length < versions.length ? null : true;
}

/** Says which nodes run which version, in one line. */
export function versionsText(nodes: readonly Pick<NodeReport, "node" | "version">[]): string {
  const unknown = nodes.filter(({ version }) => version === null);
  const groups = [...Map.groupBy(nodes, ({ version }) => version)].flatMap(([version, own]) =>
    version === null ? [] : [{ version, own }],
  );
  const runs = ({ version, own }: (typeof groups)[number]): string => {
    const subject = own.length > 1 && own.length === nodes.length ? `all ${own.length} nodes` : nodeList(own);
    return `${subject} ${own.length === 1 ? "runs" : "run"} ${version}`;
  };
  const parts = groups.map(runs);
  if (unknown.length > 0) parts.push(`unknown for ${nodeList(unknown)}`);
  return `${groups.length > 1 ? "Versions differ" : "Version"}: ${parts.join("; ")}.`;
}
