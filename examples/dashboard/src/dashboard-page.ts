/** Adds the page and its bundle as routes of a node, so that page and data have the same origin. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { HttpRoute } from "@khonsu/node";
import { build } from "esbuild";

const PAGE = join(import.meta.dirname, "page");

export async function dashboardPage(): Promise<HttpRoute> {
  const { outputFiles } = await build({
    entryPoints: [join(PAGE, "main.tsx")],
    bundle: true,
    minify: true,
    write: false,
    format: "esm",
  });
  const files = new Map([
    ["/dashboard", { type: "text/html", body: await readFile(join(PAGE, "index.html")) }],
    ["/dashboard/style.css", { type: "text/css", body: await readFile(join(PAGE, "style.css")) }],
    ["/dashboard/main.js", { type: "text/javascript", body: Buffer.from(outputFiles[0]!.contents) }],
  ]);
  return (path, _request, response) => {
    const file = files.get(path);
    if (file === undefined) return false;
    response.setHeader("content-type", `${file.type}; charset=utf-8`);
    response.end(file.body);
    return true;
  };
}
