/**
 * Loads the module of an app. Node removes the types of a TypeScript module itself. It never unloads a
 * module, so a reload imports the app's own files under new URLs. Packages are loaded only once.
 */
import { createHash } from "node:crypto";
import { readFile, realpath } from "node:fs/promises";
import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { getCallSites } from "node:util";
import type { App } from "@khonsu/app";
import { type AppObserver, type Hold, isApp, ON_APP } from "@khonsu/app/internal";
import { NodeError } from "../node/config/errors.ts";
import { describeLoadFailure } from "./load-failure.ts";

export interface LoadedApp {
  readonly app: App;
  /** A hash of the app's own files, which is equal on nodes that have the same ones. */
  readonly version: string;
}

export interface LoadOptions {
  /**
   * Receives the path of the module and of each that it imports by a relative path, even if loading then
   * fails.
   */
  readonly onFile: (path: string) => void;
  /** Aborted when the version ends. That ends the load too, and aborts the app's own signal (AP-32). */
  readonly ended: AbortSignal;
}

const QUERY = /\?load=\d+$/;
const CALL_SITES_MAX = 50;
let loadCount = 0;
/** The versions that have not ended, by the query of their modules. */
const versions = new Map<string, AbortSignal>();

/** @throws NodeError `KHONSU_APP_FAILED`; the reason of `ended` */
export async function loadApp(path: string, { ended, onFile }: LoadOptions): Promise<LoadedApp> {
  const failed = (why: string, cause?: unknown): NodeError => {
    const what = why.startsWith(`${path}:`) ? why : `${path}: ${why}`;
    return new NodeError("KHONSU_APP_FAILED", `Cannot load the app ${what}`, cause);
  };
  if (/\.[cm]?ts$/.test(path) && !process.features.typescript)
    throw failed("Node does not run TypeScript here: start it without --no-strip-types");
  const files = new Set<string>();
  const loaded = await importAnew(path, files, { ended, onFile }).catch(async (cause) => {
    ended.throwIfAborted();
    throw failed(await describeLoadFailure(cause, [...files]), cause);
  });
  if (!isApp(loaded.exported))
    throw failed("its default export must be the result of define({ … }) of 0.5.0 or later, in an ES module");
  // An app from a package is the same in each version, so no module of this load has defined it.
  holdUntil(ended, loaded.exported.hold);
  return { app: loaded.exported, version: loaded.version };
}

/** @param files receives the paths of all files that are imported */
async function importAnew(path: string, files: Set<string>, { ended, onFile }: LoadOptions) {
  const query = `?load=${++loadCount}`;
  const ownFiles = new Set<string>();
  const own = (url: string): string => {
    for (const each of [files, ownFiles]) each.add(fileURLToPath(url));
    onFile(fileURLToPath(url));
    return url + query;
  };
  const entry = own(pathToFileURL(await realpath(path)).href);
  ended.throwIfAborted();
  observeApps(query, ended);
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context);
      if (resolved.url.startsWith("file:")) files.add(fileURLToPath(resolved.url));
      const isOwn = specifier.startsWith(".") && context.parentURL?.endsWith(query) === true;
      return isOwn && !resolved.url.includes("?") ? { ...resolved, url: own(resolved.url) } : resolved;
    },
  });
  // A top-level await may never end.
  const module = await new Promise<{ default?: unknown }>((resolve, reject) => {
    ended.addEventListener("abort", () => reject(ended.reason));
    import(entry).then(resolve, reject);
  }).finally(() => hooks.deregister());
  const hash = createHash("sha256");
  for (const file of [...ownFiles].sort()) hash.update(await readFile(file));
  return { exported: module.default, version: hash.digest("hex").slice(0, 12) };
}

function observeApps(query: string, ended: AbortSignal): void {
  versions.set(query, ended);
  ended.addEventListener("abort", () => versions.delete(query));
  (globalThis as AppObserver)[ON_APP] = onApp;
}

/** Loads overlap, and one that was given up may continue, so only the stack tells whose app this is. */
function onApp(hold: Hold): void {
  const query = getCallSites(CALL_SITES_MAX, { sourceMap: false })
    .map(({ scriptName }) => QUERY.exec(scriptName)?.[0])
    .findLast((each) => each !== undefined);
  if (query === undefined) return;
  const ended = versions.get(query);
  if (ended !== undefined) holdUntil(ended, hold);
  // The module has to add its listeners first.
  else setImmediate(hold());
}

function holdUntil(ended: AbortSignal, hold: Hold): void {
  const release = hold();
  if (ended.aborted) release();
  else ended.addEventListener("abort", release);
}
