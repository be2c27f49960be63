/** `pnpm test:long`: the files of all three tiers, in their large size and with new seeds. */
import { defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";

/** Half an hour: the largest of these tests take minutes. */
const HANGING_MS = 1_800_000;

const { KHONSU_SEED = "new" } = process.env;

export default mergeConfig(
  repositoryConfig,
  defineConfig({
    test: {
      env: { KHONSU_LONG: "1", KHONSU_SEED },
      testTimeout: HANGING_MS,
      hookTimeout: HANGING_MS,
    },
  }),
);
