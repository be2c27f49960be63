/** A folder with symbolic links lists each file once, by the rule that `khonsu import` has for patterns. */
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listFiles } from "../src/source/list-files.ts";
import { folder } from "./folder.ts";

const OWN = ["in/a.csv", "in/own/b.csv", "in/own/deep/c.csv"];
const FILES = [...OWN, "in/_hidden/f.csv", "out/d.csv", "out/sub/e.csv"];

/** All paths are relative to a new tree. */
async function listedWith(links: Readonly<Record<string, string>>, paths: string[]): Promise<string[]> {
  const root = folder(Object.fromEntries(FILES.map((name) => [name, "n\n1\n"])));
  for (const [link, target] of Object.entries(links))
    symlinkSync(join(root, target), join(root, link), "junction");
  const listed = await listFiles(paths.map((path) => join(root, path)));
  return listed.map(({ path }) => path.slice(root.length + 1).replaceAll("\\", "/"));
}

test.each([
  [["in"], { "in/latest": "in/own" }, OWN],
  [["in"], { "in/x": "out/sub", "in/y": "out/sub" }, [...OWN, "in/x/e.csv"]],
  [["in"], { "in/x": "out/sub", "in/y": "out" }, [...OWN, "in/x/e.csv", "in/y/d.csv"]],
  [["in"], { "in/x": "out/sub", "in/y=1": "out/sub" }, [...OWN, "in/y=1/e.csv"]],
  [["in"], { "in/x": "out", "in/y=1": "out/sub" }, [...OWN, "in/x/d.csv", "in/y=1/e.csv"]],
  [
    ["out/sub"],
    { "out/sub/x": "in/own/deep", "in/own/deep/k=1": "out/sub" },
    ["out/sub/e.csv", "out/sub/x/c.csv"],
  ],
  [["in"], { "in/own/up": "in" }, OWN],
  [["in"], { "in/up": "." }, OWN],
  [["in"], { "in/own/x": "out/sub", "out/sub/y": "in/own" }, [...OWN, "in/own/x/e.csv"]],
  [["in"], { "in/x": "in/_hidden" }, [...OWN, "in/x/f.csv"]],
  [["in"], { "in/_x": "out/sub", "in/y": "out/sub" }, [...OWN, "in/y/e.csv"]],
  [["link"], { link: "in/own", "in/own/a": "in/own/deep" }, ["link/b.csv", "link/deep/c.csv"]],
  [["in", "out/sub"], { "in/x": "out/sub" }, [...OWN, "out/sub/e.csv"]],
  [["in", "out/sub/e.csv"], { "in/x": "out/sub" }, [...OWN, "out/sub/e.csv"]],
  [["in", "in"], {}, [...OWN, ...OWN]],
])("%j with the links %j", async (paths, links, expected) => {
  expect(await listedWith(links, paths)).toEqual(expected);
});

test.skipIf(process.platform === "win32")("a link to a file is a file of its own", async () => {
  expect(await listedWith({ "in/z.csv": "in/a.csv" }, ["in"])).toEqual([...OWN, "in/z.csv"]);
});
