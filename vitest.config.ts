/**
 * The tests of the whole repository. The name of a file decides its project, and `KHONSU_LONG=1` gives all
 * tests their large size. See docs/internals/testing.md.
 */
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import type { ProjectConfig } from "vitest/node";
import { CountReporter } from "./tools/properties/src/count-reporter.ts";
import { isLong } from "./tools/properties/src/how-many.ts";
import { SkipReporter } from "./tools/properties/src/skip-reporter.ts";
import { SlowFirst } from "./tools/properties/src/slow-first.ts";
import { testConfig } from "./tools/properties/src/vitest-config.ts";

const TOOLS = join(import.meta.dirname, "tools/properties/src");

/** Half an hour: in their large size, some tests take minutes. */
const LARGE_HANGING_MS = 1_800_000;

const { KHONSU_SEED = "new" } = process.env;

/** New seeds, and a disk and processes as on a user's machine. */
const largeSize: ProjectConfig = {
  env: { KHONSU_SEED },
  testTimeout: LARGE_HANGING_MS,
  hookTimeout: LARGE_HANGING_MS,
};

/** Settings that save time. */
const smallSize: ProjectConfig = {
  // With glibc, large buffers get huge pages, which saves most of their page faults.
  env: { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
  globalSetup: [join(TOOLS, "memory-directory.ts")],
  setupFiles: [join(TOOLS, "quick-setup.ts")],
};

const size = isLong ? largeSize : smallSize;

const projects: ProjectConfig[] = [
  {
    ...size,
    name: "quick",
    exclude: [...configDefaults.exclude, "**/*.{slow,long}.test.ts"],
    // Small tests often wait for processes and timers, so one more worker keeps the cores busy.
    maxWorkers: isLong ? "100%" : availableParallelism() + 1,
  },
  // Many of these tests run whole clusters with real timers, so there are no more workers than cores.
  { ...size, name: "slow", include: ["**/*.slow.test.ts"], maxWorkers: "100%" },
  { ...size, name: "long", include: ["**/*.long.test.ts"], maxWorkers: "100%" },
  // `pnpm install-check` runs these files on a project that it has installed.
  { name: "installed", include: ["{apps,examples}/*/test/**/*.installed.ts"], maxWorkers: 1 },
];

export default defineConfig({
  test: {
    globalSetup: [join(TOOLS, "global-setup.ts")],
    sequence: { sequencer: SlowFirst },
    reporters: ["default", new SkipReporter(), new CountReporter()],
    slowTestThreshold: 10_000,
    // Projects with different numbers of workers have to run one after the other.
    projects: projects.map((test, groupOrder) =>
      mergeConfig(testConfig, { extends: false, test: { ...test, sequence: { groupOrder } } }),
    ),
  },
});
