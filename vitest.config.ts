/** All tests of the repository in one run of vitest. */
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import { CountReporter } from "./tools/properties/src/count-reporter.ts";
import { SLOW_FILES } from "./tools/properties/src/slow-files.ts";
import { SlowFirst } from "./tools/properties/src/slow-first.ts";
import { testConfig } from "./tools/properties/src/vitest-config.ts";

// A file that is named on the command line runs even if it is slow.
const isFiltered = process.argv.slice(process.argv.indexOf("run") + 1).some((each) => !each.startsWith("-"));
// biome-ignore lint/suspicious/noUndeclaredEnvVars: turbo does not run or cache the tests.
const isQuick = process.env.KHONSU_ALL_FILES !== "1" && !isFiltered;

export default mergeConfig(
  testConfig,
  defineConfig({
    test: {
      globalSetup: ["./tools/properties/src/global-setup.ts"],
      exclude: [...configDefaults.exclude, ...(isQuick ? SLOW_FILES : [])],
      maxWorkers: "100%",
      sequence: { sequencer: SlowFirst },
      reporters: ["default", new CountReporter()],
      slowTestThreshold: 10_000,
    },
  }),
);
