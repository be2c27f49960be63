import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "./packages.ts";

const MANIFESTS = [
  "package.json",
  ...globSync("{packages,apps,tools,examples}/*/package.json", { cwd: ROOT }),
];

const manifestsIn = (root: string) =>
  MANIFESTS.map((path) => JSON.parse(readFileSync(join(root, path), "utf8")));

test("`changeset version` sets the version of every manifest, and changes nothing else", () => {
  using copy = mkdtempDisposableSync(join(tmpdir(), "khonsu-changesets-"));
  for (const path of [...MANIFESTS, "pnpm-workspace.yaml", ".changeset/config.json"]) {
    cpSync(join(ROOT, path), join(copy.path, path));
  }
  writeFileSync(join(copy.path, ".changeset/next.md"), '---\n"@khonsu/paxos": minor\n---\n\nA change.\n');

  execFileSync(join(ROOT, "node_modules/.bin/changeset"), ["version"], { cwd: copy.path });

  const before = manifestsIn(ROOT);
  const [major, minor] = before[0].version.split(".");
  const version = `${major}.${Number(minor) + 1}.0`;
  expect(manifestsIn(copy.path)).toEqual(before.map((manifest) => ({ ...manifest, version })));
  expect(globSync("**/CHANGELOG.md", { cwd: copy.path })).toEqual([]);
});
