/**
 * Shortens the start of a process that a test has started. Each import is resolved once, and the SQL engine
 * runs from a bundle, since loading its sources takes longer than the statements of most tests.
 */
import { registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import "./resolve-once.ts";

const ENGINE = new URL("../../../packages/sql/src/engine/process/main.ts", import.meta.url).href;

if (pathToFileURL(process.argv[1] ?? "").href === ENGINE) {
  const { builtProgram } = await import("../../one-package/src/built-program.ts");
  const bundle = pathToFileURL(await builtProgram("packages/sql", "src/engine/process/main.ts")).href;
  registerHooks({
    resolve: (specifier, context, nextResolve) =>
      nextResolve(specifier === ENGINE ? bundle : specifier, context),
  });
}
