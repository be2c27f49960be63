/** Loads the module of an app. Node removes the types of a TypeScript module itself. */
import { pathToFileURL } from "node:url";
import type { App } from "@khonsu/app";
import { isApp } from "@khonsu/app/internal";
import { NodeError } from "../node/config/errors.ts";

/** @throws NodeError `KHONSU_APP_FAILED` */
export async function loadApp(path: string): Promise<App> {
  const failed = (why: string, cause?: unknown) =>
    new NodeError("KHONSU_APP_FAILED", `Cannot load the app ${path}${why}`, cause);
  if (/\.[cm]?ts$/.test(path) && !process.features.typescript)
    throw failed(`: TypeScript needs Node 22.18 or newer, and this is ${process.versions.node}`);
  const module: { default?: unknown } = await import(pathToFileURL(path).href).catch((cause) => {
    throw failed("", cause);
  });
  if (!isApp(module.default)) throw failed(": its default export must be the result of define({ … })");
  return module.default;
}
