/**
 * Loads the module of an app. Node removes the types of a TypeScript module itself. It never unloads a
 * module, so a reload imports the app's own files under new URLs. Packages are loaded only once.
 */
import { createHash } from "node:crypto";
import { readFile, realpath } from "node:fs/promises";
import nodeModule from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { App } from "@khonsu/app";
import { isApp } from "@khonsu/app/internal";
import { NodeError } from "../node/config/errors.ts";

export interface LoadedApp {
  readonly app: App;
  /** A hash of the app's own files, which is equal on nodes that have the same ones. */
  readonly version: string;
}

let loadCount = 0;

/**
 * @param onFile receives the path of the module and of each that it imports by a relative path, even if
 *   loading then fails. Before Node 22.15 these imports are neither seen nor reloaded.
 * @throws NodeError `KHONSU_APP_FAILED`
 */
export async function loadApp(path: string, onFile: (path: string) => void): Promise<LoadedApp> {
  const failed = (why: string, cause?: unknown) =>
    new NodeError("KHONSU_APP_FAILED", `Cannot load the app ${path}${why}`, cause);
  if (/\.[cm]?ts$/.test(path) && !process.features.typescript)
    throw failed(`: TypeScript needs Node 22.18 or newer, and this is ${process.versions.node}`);
  const loaded = await importAnew(path, onFile).catch((cause) => {
    throw failed("", cause);
  });
  if (!isApp(loaded.exported))
    throw failed(": its default export must be the result of define({ … }), in an ES module");
  return { app: loaded.exported, version: loaded.version };
}

async function importAnew(path: string, onFile: (path: string) => void) {
  const query = `?load=${++loadCount}`;
  const files = new Set<string>();
  const own = (url: string): string => {
    files.add(fileURLToPath(url));
    onFile(fileURLToPath(url));
    return url + query;
  };
  const entry = own(pathToFileURL(await realpath(path)).href);
  const hooks = nodeModule.registerHooks?.({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context);
      const isOwn = specifier.startsWith(".") && context.parentURL?.endsWith(query) === true;
      return isOwn && !resolved.url.includes("?") ? { ...resolved, url: own(resolved.url) } : resolved;
    },
  });
  const module: { default?: unknown } = await import(entry).finally(() => hooks?.deregister());
  const hash = createHash("sha256");
  for (const file of [...files].sort()) hash.update(await readFile(file));
  return { exported: module.default, version: hash.digest("hex").slice(0, 12) };
}
