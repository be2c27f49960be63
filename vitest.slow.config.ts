/** `pnpm test:slow`: the files named `*.slow.test.ts`, in their small size. */
import { defineConfig, mergeConfig } from "vitest/config";
import { smallSizeConfig } from "./tools/properties/src/repository-config.ts";

// Many of these tests run whole clusters with real timers, so there are no more workers than cores.
export default mergeConfig(smallSizeConfig, defineConfig({ test: { include: ["**/*.slow.test.ts"] } }));
