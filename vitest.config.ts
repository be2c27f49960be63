/** `pnpm test`: every test file that is not named `*.long.test.ts`. */
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";

export default mergeConfig(
  repositoryConfig,
  defineConfig({
    test: {
      exclude: [...configDefaults.exclude, "**/*.long.test.ts"],
      // Tests often wait for processes and timers, so one more worker keeps the cores busy.
      maxWorkers: availableParallelism() + 1,
      // With glibc, large buffers get huge pages, which saves most of their page faults.
      env: { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
      globalSetup: ["./tools/properties/src/memory-directory.ts"],
      setupFiles: ["./tools/properties/src/quick-setup.ts"],
    },
  }),
);
