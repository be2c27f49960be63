/** How esbuild bundles a program and its dependencies into a few files. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { BuildOptions, Plugin } from "esbuild";
import { ROOT } from "./packages.ts";

export const NODE = join(ROOT, "apps/node");
/** These packages load files from their own directory, so they cannot be bundled. */
const EXTERNAL = ["classic-level", "etcd3", "lmdb", "parquet-wasm", "@duckdb/node-bindings", "@khonsu/sql"];

/**
 * An `import` of `node:http` reads all of its properties, and with `WebSocket` Node loads its client for
 * fetch. That takes a fifth of the time of a short command. So the module is loaded in another way.
 */
const http: Plugin = {
  name: "http",
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^(node:)?http$/ }, () => ({ path: "http", namespace: "builtin" }));
    onLoad({ filter: /^http$/, namespace: "builtin" }, () => ({
      contents: 'module.exports = process.getBuiltinModule("node:http");',
    }));
  },
};

/**
 * @param urlOf returns the expression that replaces `import.meta.url` in a source, from the path of that
 * source. Some sources locate files relative to themselves.
 */
export function bundleOptions(urlOf: (source: string) => string) {
  const urls: Plugin = {
    name: "urls",
    setup({ onLoad }) {
      onLoad({ filter: /apps.node.src.*\.ts$/ }, ({ path }) => {
        const contents = readFileSync(path, "utf8").replaceAll("import.meta.url", urlOf(path));
        return { contents, loader: "ts" };
      });
    },
  };
  return {
    absWorkingDir: ROOT,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    external: EXTERNAL,
    plugins: [urls, http],
    metafile: true,
    legalComments: "none",
    logLevel: "warning",
    // Bundled CommonJS modules call `require` for the modules of Node.
    banner: {
      js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);',
    },
  } satisfies BuildOptions;
}
