#!/usr/bin/env node
/**
 * Starts the command line, or prints which version of Node it needs. Old versions of Node must be able to
 * read this file to print that message, so its syntax is no newer than ES2018 with `import()`. It is
 * JavaScript because TypeScript would load its compiler before the compile cache is in use.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";
import { pathToFileURL } from "node:url";

const [MAJOR_MIN, MINOR_MIN] = [26, 15];
const [major, minor] = process.versions.node.split(".").map(Number);
// An installed package runs its built files. A checkout builds them when its sources have changed.
const isCheckout = existsSync(new URL("../src/main.ts", import.meta.url));

if (major > MAJOR_MIN || (major === MAJOR_MIN && minor >= MINOR_MIN)) {
  keepCompiled();
  if (isCheckout) runCheckout();
  else import("../dist/command/main.js");
} else {
  const remedy = isCheckout ? ", which `npx -y pnpm@12 khonsu` brings" : "";
  console.error(
    `khonsu: Node ${MAJOR_MIN}.${MINOR_MIN} or newer is needed${remedy}; this is Node ${process.versions.node}`,
  );
  process.exitCode = 1;
}

async function runCheckout() {
  const { builtProgram } = await import("../../../tools/one-package/src/built-program.ts");
  await import(pathToFileURL(await builtProgram("apps/node", "src/main.ts")).href);
}

/**
 * Keeps the compiled form of all modules that are loaded after this call. Loading takes most of the time of a
 * short command and of a node's start. The cache is stored in a user directory, since the user often may
 * not write to the package's own. Without such a directory Node runs without a cache.
 */
function keepCompiled() {
  const { NODE_COMPILE_CACHE, XDG_CACHE_HOME = "", LOCALAPPDATA } = process.env;
  const caches = [XDG_CACHE_HOME, LOCALAPPDATA || "", join(home(), ".cache")].find(isAbsolute);
  if (NODE_COMPILE_CACHE || caches === undefined) return;
  process.getBuiltinModule("node:module").enableCompileCache(join(caches, "khonsu"));
}

/** Supervisors often set no `HOME`, and the user's account then names the directory. */
function home() {
  try {
    return homedir();
  } catch (_withoutAccount) {
    return "";
  }
}
