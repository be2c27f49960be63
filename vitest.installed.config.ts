/** `pnpm install-check`: the files named `*.installed.ts`, on a project that it has installed. */
import { defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";

export default mergeConfig(
  repositoryConfig,
  defineConfig({ test: { include: ["{apps,examples}/*/test/**/*.installed.ts"], maxWorkers: 1 } }),
);
