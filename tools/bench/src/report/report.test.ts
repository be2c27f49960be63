/** The charts and data files that are made from a suite's rows, and the measured load of the machine. */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { chartOf, overviewOf } from "./chart.ts";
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

test("the chart names every case and subject, and its provenance, and is deterministic", () => {
  const svg = chartOf("core", rows, from);
  expect(svg).toMatch(/^<svg [^>]*xmlns[^>]*><title>core: operations per second<\/title>/);
  for (const text of [
    "reads",
    "writes",
    "khonsu",
    "lmdb &lt;b&gt;",
    "250,000/s",
    "12/s",
    from.machine,
    "other processes took 3 %",
  ])
    expect(svg).toContain(text);
  for (const text of [from.command, from.date, ...from.versions]) expect(svg).toContain(text);
  expect(svg).not.toContain("<style");
  expect(chartOf("core", rows, from)).toBe(svg);
});

test("a longer bar stands for a higher rate", () => {
  const bar = /<path d="M330 [^ ]*l([\d.]+) [^>]*fill="#(?:c8782a|8f979e)"/g;
  const widths = [...chartOf("core", rows, from).matchAll(bar)];
  const [fast, slow, slowest] = widths.map((match) => Number(match[1]));
  expect(fast).toBeGreaterThan(slow!);
  expect(slow).toBeGreaterThan(slowest!);
});

test("every bar begins at the axis, even for rates near one", () => {
  const slow = [row("pauses", "khonsu", 2), row("pauses", "etcd", 0.5), row("pauses", "none", 300)];
  const starts = [
    ...chartOf("failover", slow, from).matchAll(/<path d="M([\d.]+) [^>]*fill="#(?:c8782a|8f979e)"/g),
  ];
  expect(starts.map((match) => match[1])).toEqual(["330", "330", "330"]);
});

test("the bars of an overview are in proportion to the ratios, and have them as labels", () => {
  const ratios = [
    { case: "reads", ratio_to_khonsu: 3 },
    { case: "writes", ratio_to_khonsu: 0.5 },
  ];
  const svg = overviewOf({ title: "Beside lmdb", rows: ratios }, from);
  const [fast, slow] = [...svg.matchAll(/<path d="M330 [^ ]*l([\d.]+) [^>]*fill="#c8782a"/g)];
  expect(Number(fast![1]) / Number(slow![1])).toBeCloseTo(6, 1);
  for (const text of ["Beside lmdb", "writes", "3.0 ×", "0.5 ×", from.command]) expect(svg).toContain(text);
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
    expect(await readFile(join(directory, "core.svg"), "utf8")).toBe(chartOf("core", rows, from));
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
