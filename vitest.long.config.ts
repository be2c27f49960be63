/**
 * `pnpm test:long`: the files named `*.long.test.ts`, and the large size of the tests that have two sizes.
 */
import { globSync } from "node:fs";
import { defineConfig, mergeConfig } from "vitest/config";
import { repositoryConfig } from "./tools/properties/src/repository-config.ts";
import { hasTwoSizes } from "./tools/properties/src/two-sizes.ts";

const files = globSync("{packages,apps,tools,examples}/*/{src,test}/**/*.test.ts", {
  cwd: import.meta.dirname,
});
const include = files.filter(
  (file) => file.endsWith(".long.test.ts") || hasTwoSizes(`${import.meta.dirname}/${file}`),
);

/** Half an hour: the largest of these tests take minutes. */
const HANGING_MS = 1_800_000;

export default mergeConfig(
  repositoryConfig,
  defineConfig({
    test: { include, env: { KHONSU_LONG: "1" }, testTimeout: HANGING_MS, hookTimeout: HANGING_MS },
  }),
);
