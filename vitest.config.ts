/** `pnpm test`: every test file that is not named `*.long.test.ts`. */
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";

export default mergeConfig(
  repositoryConfig,
  defineConfig({
    test: {
      exclude: [...configDefaults.exclude, "**/*.long.test.ts"],
      // With glibc, large buffers get huge pages, which saves most of their page faults.
      env: { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
      globalSetup: ["./tools/properties/src/memory-directory.ts"],
      setupFiles: ["./tools/properties/src/quick-setup.ts"],
    },
  }),
);
