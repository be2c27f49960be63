/** The configuration of vitest, for the whole repository and for each package. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** Ends a test that hangs. A shorter limit would fail on a slow machine. */
const HANGING_MS = 300_000;

/**
 * A worker keeps the modules of all its test files, so a full collection is slow and frees little. These
 * flags make collections rare. Node refuses flags that it does not know, so only the measured V8 gets them.
 */
const V8_FLAGS = process.versions.v8.startsWith("14.6.")
  ? [
      "--min-semi-space-size=64",
      "--max-semi-space-size=64",
      "--initial-old-space-size=512",
      "--heap-growing-percent=100",
      // Otherwise every 64 MiB of new array buffers start a full collection.
      "--external-memory-accounted-in-global-limit",
      // Otherwise collections discard compiled code that later files need again.
      "--no-flush-bytecode",
      "--no-allocation-site-pretenuring",
    ]
  : [];

export const testConfig = defineConfig({
  test: {
    // Libraries colour their output where the variable CI is set, and tests compare text.
    env: {
      NO_COLOR: "1",
      // Processes that tests start spend most of their time on loading modules. They keep the compiled form.
      NODE_COMPILE_CACHE: join(tmpdir(), "khonsu-compile-cache"),
    },
    execArgv: V8_FLAGS,
    setupFiles: [fileURLToPath(new URL("./setup.ts", import.meta.url))],
    testTimeout: HANGING_MS,
    hookTimeout: HANGING_MS,
    expect: { poll: { interval: 10, timeout: HANGING_MS / 5 } },
    // The test files of a worker share their modules. With a process for each file, loading modules would
    // take most of the time.
    isolate: false,
    // Node loads the sources itself, as it does for users. Vite would turn each use of an import into a call
    // of a getter, which makes the tests take a third longer.
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
