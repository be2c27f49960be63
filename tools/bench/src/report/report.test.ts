/** The plot and the data files that are made from a suite's rows, and the measured load of the machine. */
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { curvesOf } from "./curves.ts";
import { lineThrough } from "./line.ts";
import { byTimes, timesFrom, watchLoad } from "./machine-load.ts";
import { madeUpRow } from "./made-up-row.ts";
import { type Provenance, provenance } from "./provenance.ts";
import { keep, resultsOf } from "./results.ts";
import { jsonRow, type MeasuredRow } from "./row.ts";

const from: Provenance = {
  command: "pnpm bench core",
  machine: "2 × AMD EPYC",
  versions: ["node 24.0.0"],
  load: { text: "other processes took 3 % of the CPU time meanwhile", isBusy: false },
  date: "2026-01-02",
};

const row = (name: string, subject: string, rate: number): MeasuredRow =>
  madeUpRow(name, subject, rate, { suite: "core", ops_per_s_min: rate - 1, ops_per_s_max: rate + 1 });

const rows = [row("reads", "khonsu", 250_000), row("reads", "lmdb <b>", 5_000), row("writes", "khonsu", 12)];

test("a row of the JSON file has exactly the agreed fields", () => {
  expect(Object.keys(jsonRow(rows[0]!))).toEqual([
    "suite",
    "case",
    "subject",
    "ops_per_s",
    "p50_us",
    "p99_us",
    "rounds",
    "ratio_to_khonsu",
  ]);
});

const curves = {
  title: "By callers",
  points: rows.map((each, i) => ({ ...each, label: `${2 ** i} callers` })),
};

test("the plot names every subject and point, and its provenance, and is deterministic", () => {
  const svg = curvesOf(curves, from);
  expect(svg).toMatch(/^<svg [^>]*xmlns[^>]*><title>By callers<\/title>/);
  for (const text of ["khonsu", "lmdb &lt;b&gt;", "1 callers", "4 callers"]) expect(svg).toContain(text);
  for (const text of [from.command, from.date, from.machine, from.load.text, ...from.versions])
    expect(svg).toContain(text);
  expect(svg).not.toContain("<style");
  expect(curvesOf(curves, from)).toBe(svg);
});

test("a line through measurements has the least squared error", () => {
  const costs = [110, 140, 140, 170];
  expect(lineThrough(costs.map((cost, i) => [10 * (i + 1), cost]))).toEqual({ fixed: 95, factor: 1.8 });
});

test("the data file has the rows, a table for each form of details, the notes and the provenance", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bench-keep-"));
  try {
    const details = [{ keys: 3, MiB: 1.5 }, { keys: 4, MiB: 2 }, { note: "a|b" }];
    await keep(directory, "core", { rows, details, notes: ["Warm."] }, from);
    const results = JSON.parse(await readFile(join(directory, "core.json"), "utf8"));
    expect(results).toMatchObject({ ...from, load: from.load.text, notes: ["Warm."] });
    expect(results.tables[0][0]).toMatchObject({
      case: "reads",
      "operations/s": "250,000 (249,999–250,001)",
    });
    expect(results.tables.slice(1)).toEqual([details.slice(0, 2), details.slice(2)]);
    await keep(directory, "core", { rows, details, curves, variant: "sweep" }, from);
    expect((await readdir(directory)).sort()).toEqual(["core-sweep.json", "core-sweep.svg", "core.json"]);
    expect(await readFile(join(directory, "core-sweep.svg"), "utf8")).toBe(curvesOf(curves, from));
  } finally {
    await rm(directory, { recursive: true });
  }
});

test("results from a busy machine carry a warning", () => {
  const busy = { ...from, load: { text: "much", isBusy: true } };
  expect(resultsOf("core", { rows, details: [] }, busy).notes[0]).toContain("busy");
});

test("the load excludes the suite's own processes and I/O wait", () => {
  const self = (ticks: number) => `7 (a (b) c) S 1 7 7 0 -1 4 9 9 0 0 ${ticks} 1 2 3 20 0 12 0 5 6`;
  const machine = (user: number, idle: number) => `cpu  ${user} 1 1 ${idle} 50 0 1 2 0 0\ncpu0 9 9 9 9\n`;
  const before = timesFrom(machine(100, 100), self(10));
  expect(before).toEqual({ busy: 105, total: 255, own: 16 });
  const quiet = byTimes(before, timesFrom(machine(190, 110), self(90)));
  expect(quiet).toEqual({ text: "other processes took 10 % of the CPU time meanwhile", isBusy: false });
  expect(byTimes(before, timesFrom(machine(190, 110), self(70))).isBusy).toBe(true);
});

test("the load of this machine is reported", async () => {
  const { text } = await (await watchLoad())();
  expect(text).toMatch(
    /^(other processes took \d+ % of the CPU time meanwhile|a load average of [\d.]+ before)$/,
  );
});

test("the versions are those of the packages that are measured", async () => {
  const { versions } = await provenance("pnpm bench", from.load);
  expect(versions[0]).toBe(`node ${process.versions.node}`);
  expect(versions.slice(1).every((version) => /^\S+ \d+\.\d+\.\d+/.test(version))).toBe(true);
});
