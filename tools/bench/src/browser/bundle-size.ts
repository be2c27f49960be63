/** The size of the bundle that an application ships to browsers, built by Vite and compressed with gzip. */
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build, type Rolldown } from "vite";
import type { Detail } from "../report/row.ts";

const CORE = 'export { Khonsu, rowType } from "@khonsu/core"; export { Float64, Utf8 } from "apache-arrow";';
/** It exists only in the plugin. Imports are resolved from its folder. */
const ENTRY = join(import.meta.dirname, "entry.js");

const BUNDLES = {
  "core with Arrow": CORE,
  "core with Arrow and useLive, without React": `${CORE} export { useLive } from "@khonsu/react";`,
  "core with Arrow and LevelStorage": `${CORE} export { LevelStorage } from "@khonsu/storage-level";`,
  "cluster client with Arrow": 'export { connectCluster } from "@khonsu/transport-connect/browser";',
  "app client with hooks, without React":
    'export { connectApp } from "@khonsu/app/client"; export { useMutation, useQuery } from "@khonsu/react";',
};

export async function bundleSizes(): Promise<Detail[]> {
  const sizes = Object.entries(BUNDLES).map(async ([bundle, source]) => {
    const { first, onDemand } = await bundled(source);
    return { bundle, "gzipped kB": kilobytesOf(first), "on demand, kB": kilobytesOf(onDemand) };
  });
  return Promise.all(sizes);
}

function kilobytesOf(chunks: readonly Rolldown.OutputChunk[]): number {
  return Math.round(chunks.reduce((sum, { code }) => sum + gzipSync(code).length, 0) / 100) / 10;
}

/** The files that contribute code to the bundle of core. */
export async function filesOfCore(): Promise<string[]> {
  const { first } = await bundled(CORE);
  return first.flatMap(({ modules }) =>
    Object.keys(modules).filter((file) => modules[file]!.renderedLength > 0),
  );
}

/** The files that a page loads before it runs, and those that a dynamic import loads later. */
interface Bundle {
  readonly first: readonly Rolldown.OutputChunk[];
  readonly onDemand: readonly Rolldown.OutputChunk[];
}

async function bundled(source: string): Promise<Bundle> {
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
  const chunks = output.filter((file) => file.type === "chunk");
  const first = new Set([output[0]]);
  // The loop also visits the chunks that it adds.
  for (const { imports } of first)
    for (const chunk of chunks) if (imports.includes(chunk.fileName)) first.add(chunk);
  return { first: [...first], onDemand: chunks.filter((chunk) => !first.has(chunk)) };
}
