/** What a page downloads for the client of an app and its hooks, without React, before any Arrow value. */
import { join, relative } from "node:path";
import { gzipSync } from "node:zlib";
import * as esbuild from "esbuild";
import * as vite from "vite";
import { expect, test } from "vitest";

const PAGE = join(import.meta.dirname, "page.ts");
const GZIPPED_BYTES_MAX = 25_000;

interface Chunk {
  readonly name: string;
  readonly code: string;
  readonly isPage: boolean;
  /** The chunks that it imports statically. */
  readonly imports: readonly string[];
}

async function withEsbuild(): Promise<Chunk[]> {
  const { metafile, outputFiles } = await esbuild.build({
    entryPoints: [PAGE],
    absWorkingDir: import.meta.dirname,
    outdir: "out",
    external: ["react"],
    ...{ bundle: true, splitting: true, format: "esm", minify: true },
    ...{ metafile: true, write: false },
  });
  return outputFiles.map(({ path, text }) => {
    const name = relative(import.meta.dirname, path);
    const { entryPoint, imports } = metafile.outputs[name]!;
    const eager = imports.filter(({ kind }) => kind === "import-statement").map((each) => each.path);
    return { name, code: text, isPage: entryPoint === "page.ts", imports: eager };
  });
}

async function withVite(): Promise<Chunk[]> {
  const rolldownOptions = { input: PAGE, external: ["react"], preserveEntrySignatures: "strict" as const };
  const built = await vite.build({
    configFile: false,
    logLevel: "silent",
    build: { write: false, rolldownOptions },
  });
  const chunks = (built as vite.Rolldown.RolldownOutput).output.filter((each) => each.type === "chunk");
  return chunks.map(({ fileName, code, isEntry, imports }) => ({
    name: fileName,
    code,
    isPage: isEntry,
    imports,
  }));
}

test.each([
  ["esbuild", withEsbuild],
  ["Vite", withVite],
])("with %s, a page loads at most 25 kB, and Arrow only on demand", async (_, bundle) => {
  const chunks = await bundle();
  const first = new Set(chunks.filter(({ isPage }) => isPage));
  for (const { imports } of first)
    for (const chunk of chunks) if (imports.includes(chunk.name)) first.add(chunk);
  const codes = [...first].map(({ code }) => code);
  expect(codes.join()).toContain("WebSocket");
  expect(codes.reduce((sum, code) => sum + gzipSync(code).length, 0)).toBeLessThanOrEqual(GZIPPED_BYTES_MAX);
  expect(chunks.some((chunk) => !first.has(chunk) && chunk.code.includes("KHSTREAM"))).toBe(true);
});

test("a page needs no explicit resource management, which Safari 26 lacks", async () => {
  for (const { code } of await withEsbuild())
    expect(code).not.toMatch(/\busing [\w$]+=|Symbol\.(dispose|asyncDispose)|DisposableStack/);
});
