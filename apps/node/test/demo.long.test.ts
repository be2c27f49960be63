/**
 * The demo of the embedded store succeeds with the real storage, and detects a storage that violates its
 * contract.
 */
import { existsSync, readdirSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { EmbeddedResults } from "../src/demo/embedded/run.ts";
import type { Report } from "../src/demo/run.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { endKhonsuAt, runKhonsu, testPath } from "./run-khonsu.ts";

const SMALL = ["demo", "--embedded", "--rows", "3000", "--seconds", "0.3", "--workers", "8"];

test("--json prints the report and nothing else, and every check holds", async () => {
  const { status, stdout, stderr } = await runKhonsu(...SMALL, "--json");
  const report: Report<EmbeddedResults> = JSON.parse(stdout);
  expect(report.checks.filter(({ held }) => !held)).toEqual([]);
  expect(report.ok).toBe(true);
  expect(status).toBe(0);
  expect(stderr).toBe("");
  expect(report.load.totals.flights).toBe(3000);
  expect(report.traffic.commits).toBeGreaterThan(0);
  expect(report.crash.recovered).toBe(report.crash.acknowledged);
  expect(report.crash.acknowledged).toBeGreaterThan(0);
  expect(report.crews.map(({ broken }) => broken > 0)).toEqual([true, true, false]);
});

test("the text report lists the checks", async () => {
  const { status, stdout } = await runKhonsu(...SMALL);
  expect(status).toBe(0);
  expect(stdout).toMatch(/Write skew +permitted +permitted +prevented/);
  expect(stdout).toMatch(/(\d+) of \1 checks held/);
  expect(stdout).not.toContain("FAILED");
});

test("a storage that acknowledges before it writes fails the demo", async () => {
  const { status, stdout } = await runKhonsu(...SMALL, "--storage", testPath("storages/forgetful.ts"));
  expect(stdout).toMatch(/FAILED +After the crash: every acknowledged move is present/);
  expect(status).toBe(1);
});

test("a storage that writes partial commits fails the demo", async () => {
  const { status, stdout } = await runKhonsu(
    ...SMALL,
    "--storage",
    testPath("storages/tearing.ts"),
    "--json",
  );
  const report: Report<EmbeddedResults> = JSON.parse(stdout);
  const failed = report.checks.filter(({ held }) => !held).map(({ name }) => name);
  expect(failed).toContain("After the crash: no move is partially applied");
  expect(failed).toContain("After the crash: all flights and both checksums are intact");
  expect(report.ok).toBe(false);
  expect(status).toBe(1);
});

test("a storage that fails ends the demo with its reason", async () => {
  const { status, stdout, stderr } = await runKhonsu(...SMALL, "--storage", testPath("storages/failing.ts"));
  expect(stdout).toBe("");
  expect(stderr).toContain("KHONSU_STORAGE_FAILED");
  expect(stderr).toContain("no space left on device");
  expect(status).toBe(1);
});

test("a kept store is reused, with the data that survived the crash", async () => {
  using directory = new TemporaryDirectory("khonsu-demo-test-");
  const place = join(directory.path, "store");
  const first = await runKhonsu(...SMALL, "--dir", place, "--json");
  const second = await runKhonsu(...SMALL, "--dir", place, "--json");
  const reports: Report<EmbeddedResults>[] = [first, second].map(({ stdout }) => JSON.parse(stdout));
  expect(reports.map(({ ok }) => ok)).toEqual([true, true]);
  expect(reports.map(({ load }) => load.isReused)).toEqual([false, true]);
  expect(reports[1]?.load.totals).toEqual(reports[0]?.load.totals);
  const other = await runKhonsu("demo", "--embedded", "--rows", "2000", "--dir", place);
  expect(other.stderr).toContain("khonsu: Cannot load 2000 flights: the store holds 3000 of an earlier run");
  expect(other.status).toBe(1);
});

test.each([/^Killing/, /^Rescheduling/])(
  "when interrupted at %s, it leaves no store behind",
  async (line) => {
    using directory = new TemporaryDirectory("khonsu-demo-test-");
    const status = await endKhonsuAt(line, { TMPDIR: directory.path }, ...SMALL);
    expect(readdirSync(directory.path)).toEqual([]);
    expect(status).toBe(128 + constants.signals.SIGTERM);
  },
);

test("a temporary directory is removed at the end of its scope", () => {
  let path: string;
  {
    using directory = new TemporaryDirectory("khonsu-demo-test-");
    path = directory.path;
    expect(readdirSync(path)).toEqual([]);
  }
  expect(existsSync(path)).toBe(false);
});
