/** What `pnpm test` and `pnpm test:long` add to the configuration of a package. */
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
