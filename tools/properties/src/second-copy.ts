/**
 * A second copy of our packages, with its own apache-arrow. A program has one if it runs in the bundled
 * command, or if its dependencies ask for different versions.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { buildSync } from "esbuild";

/**
 * @param modules specifiers by the names under which they are returned. They share their dependencies.
 * @param from the directory that resolves them
 */
export function secondCopy<Modules extends object>(
  modules: Readonly<Record<keyof Modules, string>>,
  from: string,
): Modules {
  const cache = join(import.meta.dirname, "../../../node_modules/.cache");
  mkdirSync(cache, { recursive: true });
  // The packages that are not bundled are found from here.
  const directory = mkdtempSync(join(cache, "second-copy-"));
  const outfile = join(directory, "copy.mjs");
  const lines = Object.entries(modules).map(([name, path]) => `export * as ${name} from "${path}";`);
  try {
    buildSync({
      stdin: { contents: lines.join("\n"), resolveDir: from },
      outfile,
      bundle: true,
      format: "esm",
      platform: "node",
      target: "node26",
      external: ["classic-level", "parquet-wasm"],
      banner: { js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);" },
    });
    return createRequire(import.meta.url)(outfile);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
