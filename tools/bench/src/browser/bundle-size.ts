/** The size of the bundle that an application ships to browsers, built by Vite and compressed with gzip. */
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build, type Rolldown } from "vite";

const CORE = 'export { Khonsu, rowType } from "@khonsu/core"; export { Float64, Utf8 } from "apache-arrow";';
/** It exists only in the plugin. Imports are resolved from its folder. */
const ENTRY = join(import.meta.dirname, "entry.js");

export const CORE_BUNDLE = "core with Arrow";
const BUNDLES = {
  [CORE_BUNDLE]: CORE,
  "core with Arrow and useLive, without React": `${CORE} export { useLive } from "@khonsu/react";`,
  "core with Arrow and LevelStorage": `${CORE} export { LevelStorage } from "@khonsu/storage-level";`,
  "cluster client with Arrow": 'export { connectCluster } from "@khonsu/transport-connect/browser";',
};

export async function bundleSizes(): Promise<{ bundle: string; "gzipped kB": number }[]> {
  const sizes = Object.entries(BUNDLES).map(async ([bundle, source]) => {
    const bytes = gzipSync((await bundled(source)).code).length;
    return { bundle, "gzipped kB": Math.round(bytes / 100) / 10 };
  });
  return Promise.all(sizes);
}

/** The files that contribute code to the bundle of core. */
export async function filesOfCore(): Promise<string[]> {
  const { modules } = await bundled(CORE);
  return Object.keys(modules).filter((file) => modules[file]!.renderedLength > 0);
}

async function bundled(source: string): Promise<Rolldown.OutputChunk> {
  const entry = {
    name: "entry",
    resolveId: (id: string) => (id === ENTRY ? id : undefined),
    load: (id: string) => (id === ENTRY ? source : undefined),
  };
  const rolldownOptions = { input: ENTRY, external: ["react"], preserveEntrySignatures: "strict" as const };
  const { output } = (await build({
    root: import.meta.dirname,
    configFile: false,
    logLevel: "error",
    plugins: [entry],
    build: { write: false, rolldownOptions },
  })) as Rolldown.RolldownOutput;
  return output[0];
}
