/** The first page of the reference: the purpose of each package, and where to begin. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PublishedPackage } from "./entry-points.ts";

/** @returns the path of a file in Markdown */
export function writeLandingPage(packages: readonly PublishedPackage[]): string {
  const file = join(mkdtempSync(join(tmpdir(), "khonsu-reference-")), "index.md");
  writeFileSync(file, landingPage(packages));
  return file;
}

export function landingPage(packages: readonly PublishedPackage[]): string {
  const rows = packages.map(({ description, entryPoints }) => {
    const [main, ...others] = entryPoints.map(({ name }) => moduleLink(name));
    const also = others.length === 0 ? "" : ` Also: ${others.join(", ")}.`;
    return `| ${main} | ${description}${also} |`;
  });
  return `Software transactional memory for Apache Arrow RecordBatches: embedded in one process, or replicated over several nodes.

| to do | begin with |
| --- | --- |
| a store in this process | ${link("@khonsu/core", "Khonsu")}, and its ${link("@khonsu/core", "Transaction")} |
| keep it on disk | ${link("@khonsu/storage-level", "LevelStorage")} |
| a node of a cluster | ${link("@khonsu/node", "startNode")} |
| a client of a cluster | ${link("@khonsu/transport-connect", "connectCluster")} |

| package | what it is |
| --- | --- |
${rows.join("\n")}
`;
}

function moduleLink(name: string): string {
  return `{@link "${name}" | ${name}}`;
}

function link(module: string, symbol: string): string {
  return `{@link "${module}".${symbol} | ${symbol}}`;
}
