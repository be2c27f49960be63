/** `pnpm test`: every test file that is not named `*.long.test.ts`. */
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";

export default mergeConfig(
  repositoryConfig,
  defineConfig({
    test: {
      exclude: [...configDefaults.exclude, "**/*.long.test.ts"],
      globalSetup: ["./tools/properties/src/memory-directory.ts"],
    },
  }),
);
