/**
 * Checks the table at the end of `docs/internals/spec/etcd-log.md`: the code and tests in each row cite its
 * invariant.
 */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PACKAGE = `${ROOT}packages/consensus-etcd/`;
const SPEC = readFileSync(`${ROOT}docs/internals/spec/etcd-log.md`, "utf8");
const [before = "", enforcement = ""] = SPEC.split("## Where each is enforced");
const ids = [...before.matchAll(/^- \*\*(ET-\d+)\*\* /gm)].map((match) => match[1]!);
const rows = [...enforcement.matchAll(/^\| (ET-\d+) +\| (.*?) +\| (.*?) +\|$/gm)].map(
  ([, id = "", code = "", tests = ""]) => ({ id, code, tests }),
);
const filesIn = (cell: string): string[] => [...cell.matchAll(/`([\w./-]+)`/g)].map((match) => match[1]!);

test("every invariant has exactly one row", () => {
  expect(ids).toEqual(Array.from({ length: 12 }, (_, i) => `ET-${i + 1}`));
  expect(rows.map(({ id }) => id)).toEqual(ids);
});

test.each(rows)("$id is cited by the code and tests listed in its row", ({ code, id, tests }) => {
  for (const cell of [code, tests]) {
    expect(filesIn(cell)).not.toEqual([]);
    for (const path of filesIn(cell))
      expect(readFileSync(PACKAGE + path, "utf8"), path).toMatch(new RegExp(`\\b${id}\\b`));
  }
});

test("every invariant that the code cites is in the list", () => {
  const files = readdirSync(`${PACKAGE}src`, { recursive: true, withFileTypes: true }).filter((file) =>
    file.isFile(),
  );
  const texts = files.map(({ name, parentPath }) => readFileSync(`${parentPath}/${name}`, "utf8"));
  const named = new Set(texts.flatMap((text) => text.match(/\bET-\d+\b/g) ?? []));
  expect([...named].sort()).toEqual([...ids].sort());
});
