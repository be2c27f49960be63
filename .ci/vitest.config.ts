/**
 * The files of `long-files.txt`, with the settings of `pnpm test` and so in their small size. They take too
 * long for that command, but every commit must pass them.
 */
import { existsSync, readFileSync } from "node:fs";
import { configDefaults, defineConfig } from "vitest/config";
import quickConfig from "../vitest.config.ts";

const include = readFileSync(new URL("long-files.txt", import.meta.url), "utf8")
  .trim()
  .split("\n");
const missing = include.filter((file) => !existsSync(file));
if (missing.length > 0) throw new Error(`long-files.txt names files that do not exist: ${missing.join(" ")}`);

export default defineConfig({ test: { ...quickConfig.test, include, exclude: configDefaults.exclude } });
