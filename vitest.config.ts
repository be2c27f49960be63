/** `pnpm test`: the files named `*.test.ts`, except the slow and the long ones, in their small size. */
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import { smallSizeConfig } from "./tools/properties/src/repository-config.ts";

export default mergeConfig(
  smallSizeConfig,
  defineConfig({
    test: {
      exclude: [...configDefaults.exclude, "**/*.{slow,long}.test.ts"],
      // Tests often wait for processes and timers, so one more worker keeps the cores busy.
      maxWorkers: availableParallelism() + 1,
    },
  }),
);
