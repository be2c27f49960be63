/** The size of what an application ships to browsers: minified by esbuild, and compressed by gzip. */
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const CORE = 'export { Khonsu, rowType } from "@khonsu/core"; export { Float64, Utf8 } from "apache-arrow";';

export const CORE_BUNDLE = "core with Arrow";
const BUNDLES = {
  [CORE_BUNDLE]: CORE,
  "core with Arrow and useLive, without React": `${CORE} export { useLive } from "@khonsu/react";`,
  "core with Arrow and LevelStorage": `${CORE} export { LevelStorage } from "@khonsu/storage-level";`,
  "cluster client with Arrow": 'export { connectCluster } from "@khonsu/transport-connect/browser";',
};

export async function bundleSizes(): Promise<{ bundle: string; "gzipped kB": number }[]> {
  const sizes = Object.entries(BUNDLES).map(async ([bundle, contents]) => {
    const { outputFiles } = await build({
      stdin: { contents, resolveDir: import.meta.dirname },
      bundle: true,
      minify: true,
      write: false,
      format: "esm",
      target: "es2022",
      external: ["react"],
    });
    return { bundle, "gzipped kB": Math.round(gzipSync(outputFiles[0]!.contents).length / 100) / 10 };
  });
  return Promise.all(sizes);
}
