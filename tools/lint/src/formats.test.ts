/**
 * A released version keeps its formats and protocols. The source has to match the last column of the table in
 * docs/upgrading.md, and that column may not change after the commit that released the version. That commit
 * is the one that removes "(unreleased)" from the version's heading in the changelog.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { formatsInSource, latestRelease, type SourceLine, unlistedFormats } from "./formats.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const PAGE = "docs/upgrading.md";
const SOURCES = ["packages/*/src/*.ts", "apps/*/src/*.ts", ":!*.test.ts", ":!*/gen/*"];
const REMEDY = `Raise the version of all packages, and add a column to the table of formats in ${PAGE}`;

const git = (...args: string[]): string =>
  execFileSync("git", args, { cwd: ROOT, encoding: "utf8", maxBuffer: 2 ** 26 });

/** Without a commit, this and `linesOf` read the working tree. */
function textOf(file: string, commit?: string): string {
  return commit === undefined ? readFileSync(join(ROOT, file), "utf8") : git("show", `${commit}:${file}`);
}

/** The lines that match an extended regular expression, except comments. */
function linesOf(pattern: string, paths: readonly string[], commit?: string): SourceLine[] {
  const found = git(
    "grep",
    "--null",
    "--no-line-number",
    "-E",
    "-e",
    pattern,
    commit ?? "--untracked",
    "--",
    ...paths,
  );
  return found
    .trimEnd()
    .split("\n")
    .map((line) => {
      const [file, text] = line.split("\0") as [string, string];
      return { file: file.replace(`${commit}:`, ""), text: text.trim() };
    })
    .filter(({ text }) => !/^(\/\/|\/?\*)/.test(text));
}

const { version } = JSON.parse(textOf("package.json"));
const source = linesOf("[0-9]|VERSION", SOURCES);
const listed = latestRelease(textOf(PAGE));

test("the last column of the table has the version of the packages, and the formats of the source", () => {
  expect(listed.version, REMEDY).toBe(version);
  expect(formatsInSource(source), REMEDY).toEqual(listed.formats);
});

test("every format in the source has a row", () => {
  expect(unlistedFormats(source), `Add it to formats.ts. ${REMEDY}`).toEqual([]);
});

describe("since the commit that released the version", () => {
  const heading = `## ${version}`;
  // Until the release is committed, the working tree stands for it, and so anything may change.
  const release = textOf("CHANGELOG.md", "HEAD").includes(`\n${heading}\n`)
    ? git("log", "-1", "--format=%H", `-G^${heading}$`, "--", "CHANGELOG.md").trim()
    : undefined;

  test("the column of that version has not changed", () => {
    expect(listed, REMEDY).toEqual(latestRelease(textOf(PAGE, release)));
  });

  // These additions have no number of their own, but a node of the same version would not know them.
  test("no message has gained a field, and no service a method", () => {
    const members = (commit?: string): string[] =>
      linesOf("= [0-9]+|rpc ", ["proto/khonsu/*.proto"], commit)
        .map(({ file, text }) => `${file}: ${/\w+ = \d+|rpc \w+/.exec(text)?.[0]}`)
        .sort();
    expect(members(), REMEDY).toEqual(members(release));
  });

  test("no feature version has gained a feature", () => {
    const count = (commit?: string): number =>
      linesOf("^export const", ["packages/cluster/src/*/feature-versions.ts"], commit).length;
    expect(count(), REMEDY).toBe(count(release));
  });
});

test.each([
  ["definition", "core/src/table/definition.ts", "const COLLATION_FORMAT = 99;"],
  ["checkpoint", "cluster/src/shard/feature-versions.ts", "export const VIEWS_VERSION = 99;"],
  ["store", "storage-level/src/format.ts", "export const VERSION = { values: 1, views: 99 } as const;"],
  ["node protocol", "transport-connect/src/peers/handshake.ts", "const PEER_PROTOCOL = { min: 1, max: 99 };"],
  ["items on that WebSocket", "app/src/connection/protocol.ts", 'export const HELLO_99 = "ping 99";'],
  ["`khonsu.routes`", "app/src/other.ts", 'const ROUTES = "khonsu.routes.v99";'],
])("a new version of %s is found", (name, file, text) => {
  expect(formatsInSource([...source, { file: `packages/${file}`, text }])[name]).toBe(99);
});

test.each([
  "const FORMAT = 1;",
  "export const VIEW_VERSION: number = 1;",
  'const VIEWS = "khonsu.views.v1";',
  "const VIEW_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x56);",
  'const MARK = Buffer.from("KV01", "latin1");',
  "return JSON.stringify({ format: 1, views });",
])("a format without a row is found: %s", (text) => {
  const line = { file: "packages/cluster/src/values/row-list.ts", text };
  expect(unlistedFormats([line])).toEqual([line]);
});
