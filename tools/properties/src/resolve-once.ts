/**
 * Remembers where the imports of a worker lead. For each import statement Node searches the file system, and
 * vitest sends a message to its main process. That takes longer than loading the modules.
 */
import { type ResolveFnOutput, registerHooks } from "node:module";

const ROOT = new URL("../../../", import.meta.url).href;
const resolved = new Map<string, ResolveFnOutput>();

// In watch mode vitest needs every import, to find the tests that a change affects.
if (process.env.VITEST_MODE === "RUN") {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const { conditions, importAttributes, parentURL } = context;
      // Files elsewhere are written by tests, and may change. Vitest imports test files by their URL.
      const isFixed = parentURL?.startsWith(ROOT) && !/^(\/|file:)/.test(specifier);
      if (!isFixed || importAttributes?.type !== undefined) return nextResolve(specifier, context);
      const target = specifier.startsWith(".")
        ? new URL(specifier, parentURL).href
        : `${specifier} from ${new URL(".", parentURL).href}`;
      const key = `${conditions} ${target}`;
      const result = resolved.get(key) ?? nextResolve(specifier, context);
      resolved.set(key, result);
      return { ...result, shortCircuit: true };
    },
  });
}
