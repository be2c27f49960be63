/**
 * Compares the invariants of docs/internals/spec/transactions.md with the code. Each invariant must have a
 * row in the enforcement table. The files, scenarios and mutants in the row must exist and cite the
 * invariant.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PACKAGE = `${ROOT}packages/cluster/`;
const [featureVersion = "", enforcement = ""] = readFileSync(
  `${ROOT}docs/internals/spec/transactions.md`,
  "utf8",
).split("## Where each is enforced");
const MUTANTS = readFileSync(`${ROOT}packages/testkit/mutants/shard.ts`, "utf8");

const idsIn = (text: string): Set<string> => new Set(text.match(/\bTX-\d+\b/g) ?? []);
const rows = new Map(
  enforcement
    .split("\n")
    .filter((line) => line.startsWith("| TX-"))
    .map((line) => line.split("|").map((cell) => cell.trim()))
    .map(([, id = "", code = "", outside = "", mutants = ""]) => [id, { code, outside, mutants }]),
);

function filesUnder(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.(ts|txt)$/.test(entry.name))
    .map((entry) => `${entry.parentPath}/${entry.name}`);
}

test("every invariant has a row that names its enforcement, and every row has an invariant", () => {
  const numbered = featureVersion.match(/(?<=^- \*\*)TX-\d+/gm) ?? [];
  expect(numbered).toEqual(Array.from({ length: 73 }, (_, i) => `TX-${i + 1}`));
  expect([...rows.keys()]).toEqual(numbered);
  for (const [id, { code, outside }] of rows)
    expect([id, code === "", outside === ""]).toEqual([id, false, false]);
});

test("every invariant cited in code, tests and scenarios is in the list", () => {
  for (const directory of ["src", "test", "scenarios"]) {
    for (const file of filesUnder(PACKAGE + directory)) {
      for (const id of idsIn(readFileSync(file, "utf8"))) expect(rows.has(id), `${id} in ${file}`).toBe(true);
    }
  }
});

test("the files listed in a row exist", () => {
  for (const [id, { code, outside }] of rows) {
    for (const [, name] of `${code} ${outside}`.matchAll(/`((?:2pc\/)?[\w/-]+\.ts)`/g)) {
      const path = name!.startsWith("2pc/")
        ? `${ROOT}packages/2pc/src/${name!.slice(4)}`
        : `${PACKAGE}src/${name}`;
      const isThere = existsSync(path) || existsSync(`${PACKAGE}${name}`);
      expect(isThere, `${id}: ${name}`).toBe(true);
    }
  }
});

test("the scenarios listed in a row exist and cite the invariant", () => {
  const own = readdirSync(`${PACKAGE}scenarios`);
  for (const [id, { outside }] of rows) {
    for (const [, number] of outside.matchAll(/scenario (\d+|`tx-\d+`)/g)) {
      const texts = own
        .filter((name) => name.startsWith(number!.replaceAll("`", "")))
        .map((name) => readFileSync(`${PACKAGE}scenarios/${name}`, "utf8"));
      expect(
        texts.some((text) => idsIn(text).has(id)),
        `${id} in scenario ${number}`,
      ).toBe(true);
    }
    for (const [, name] of outside.matchAll(/2pc `([\w-]+)`/g)) {
      expect(existsSync(`${ROOT}packages/2pc/scenarios/${name}`), `${id}: ${name}`).toBe(true);
    }
  }
});

/**
 * The scenario files of shards and of two-phase commit, by the invariants that they cite, and tests that are
 * named after one.
 */
test("every invariant has a scenario", () => {
  const files = [
    ...readdirSync(`${PACKAGE}scenarios`).map((name) => `${PACKAGE}scenarios/${name}`),
    ...filesUnder(`${PACKAGE}src`).filter((name) => name.endsWith(".test.ts")),
    ...[
      "rules",
      "prefetch",
      "earlier-commits",
      "fresh-snapshots",
      "idle-shards",
      "shard-down",
      "slow-requests",
      "local-tables",
      "../../../app/test/pipeline",
      "../../../app/test/locks",
      "full-nodes",
      "starvation.slow",
      "large-entries.long",
    ].map((name) => `${PACKAGE}test/simulated/${name}.test.ts`),
  ];
  const covered = new Set(files.flatMap((name) => [...idsIn(readFileSync(name, "utf8"))]));
  const without = [...rows].filter(([id, { outside }]) => !covered.has(id) && !/2pc `[\w-]+`/.test(outside));
  expect(without.map(([id]) => id)).toEqual([]);
});

test("the mutants of a row are those that are named after the invariant", () => {
  const named = [...MUTANTS.matchAll(/name: "(tx-(\d+)-[\w-]+)"/g)].map(([, name, number]) => [
    `TX-${number}`,
    name!,
  ]);
  for (const [id, { mutants }] of rows) {
    const listed = [...mutants.matchAll(/`(tx-[\w-]+)`/g)].map(([, name]) => name);
    expect([id, listed]).toEqual([id, named.filter(([rule]) => rule === id).map(([, name]) => name)]);
  }
});
