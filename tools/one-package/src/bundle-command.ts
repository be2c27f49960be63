/**
 * Bundles the command line for the package, under `dist/command`. A command then loads some of these files in
 * place of a thousand modules, which would take most of its time. `startNode` and the other packages are not
 * bundled, so that a program has one copy of each.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { build } from "esbuild";
import { bundleOptions, NODE } from "./bundle-options.ts";
import { ROOT } from "./packages.ts";

const TARGET = join(NODE, "dist/command");

export async function bundleCommand(): Promise<void> {
  const { metafile } = await build({
    ...bundleOptions(builtUrl),
    entryPoints: [join(NODE, "src/main.ts")],
    outdir: TARGET,
    minifyWhitespace: true,
    minifySyntax: true,
  });
  writeFileSync(join(TARGET, "LICENSES.txt"), licensesOf(Object.keys(metafile.inputs)));
}

/** The location of the module that `tsc` builds from the source. */
function builtUrl(source: string): string {
  const built = relative(join(NODE, "src"), source).split(sep).join("/").replace(/ts$/, "js");
  return `new URL("../${built}", import.meta.url).href`;
}

/** The licences of all packages whose files are in the bundle. */
function licensesOf(files: readonly string[]): string {
  const packages = files.flatMap((file) => file.match(/^.*node_modules\/(@[^/]+\/)?[^/]+(?=\/)/)?.[0] ?? []);
  return [...new Set(packages)]
    .toSorted()
    .map((directory) => {
      const { name, version, license } = JSON.parse(
        readFileSync(join(ROOT, directory, "package.json"), "utf8"),
      );
      const texts = globSync("{LICEN[CS]E,licen[cs]e,NOTICE}*", { cwd: join(ROOT, directory) });
      const text = texts.map((file) => readFileSync(join(ROOT, directory, file), "utf8").trim());
      return [`${name} ${version}, ${license}`, ...text].join("\n\n");
    })
    .join(`\n\n${"-".repeat(80)}\n\n`);
}

if (import.meta.main) await bundleCommand();
