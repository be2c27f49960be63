/** What the three tiers of tests add to the configuration of a package. */
import { join } from "node:path";
import { defineConfig, mergeConfig } from "vitest/config";
import { CountReporter } from "./count-reporter.ts";
import { SkipReporter } from "./skip-reporter.ts";
import { SlowFirst } from "./slow-first.ts";
import { testConfig } from "./vitest-config.ts";

export const repositoryConfig = mergeConfig(
  testConfig,
  defineConfig({
    test: {
      globalSetup: [join(import.meta.dirname, "global-setup.ts")],
      maxWorkers: "100%",
      sequence: { sequencer: SlowFirst },
      reporters: ["default", new SkipReporter(), new CountReporter()],
      slowTestThreshold: 10_000,
    },
  }),
);

/** What `pnpm test` and `pnpm test:slow` add to save time. `pnpm test:long` runs as on a user's machine. */
export const smallSizeConfig = mergeConfig(
  repositoryConfig,
  defineConfig({
    test: {
      // With glibc, large buffers get huge pages, which saves most of their page faults.
      env: { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
      globalSetup: [join(import.meta.dirname, "memory-directory.ts")],
      setupFiles: [join(import.meta.dirname, "quick-setup.ts")],
    },
  }),
);
