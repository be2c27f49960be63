/** `pnpm test:long`: the test files that ask how much they are to do, with the large amount. */
import { globSync, readFileSync } from "node:fs";
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import shortConfig from "./vitest.config.ts";

const files = globSync("{packages,apps,tools,examples}/*/{src,test}/**/*.test.ts", {
  cwd: import.meta.dirname,
});
const include = files.filter((file) =>
  /from ".*\/how-many(\.ts)?"/.test(readFileSync(`${import.meta.dirname}/${file}`, "utf8")),
);

/** Half an hour: the largest of these tests take minutes. */
const HANGING_MS = 1_800_000;

export default mergeConfig(
  { ...shortConfig, test: { ...shortConfig.test, exclude: configDefaults.exclude } },
  defineConfig({
    test: { include, env: { KHONSU_LONG: "1" }, testTimeout: HANGING_MS, hookTimeout: HANGING_MS },
  }),
);
