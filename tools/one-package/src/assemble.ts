/**
 * Copies the published files of each package to `packages/NAME` of the target, where they import each other
 * by path. Then writes the entry modules, which stand for `@khonsu/NAME` and its subpaths.
 */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import type { Package } from "./packages.ts";
import { replaceSpecifiers } from "./specifiers.ts";

export function assemble(packages: readonly Package[], target: string): void {
  const modules = new Map(packages.flatMap((from) => modulesOf(from, target)));
  for (const { name, directory, manifest } of packages) {
    const copy = join(target, "packages", name);
    for (const file of manifest.files.filter((path) => existsSync(join(directory, path)))) {
      cpSync(join(directory, file), join(copy, file), { recursive: true });
    }
    const { name: fullName, version, license, publishConfig } = manifest;
    const published = { name: fullName, version, license, type: "module", exports: publishConfig.exports };
    write(join(copy, "package.json"), `${JSON.stringify(published, undefined, 2)}\n`);
  }
  for (const path of globSync("packages/*/dist/**/*.{js,d.ts}", { cwd: target })) {
    const file = join(target, path);
    const code = readFileSync(file, "utf8");
    writeFileSync(
      file,
      replaceSpecifiers(code, (specifier) => pathTo(modules, specifier, file)),
    );
  }
  for (const specifier of modules.keys()) {
    const entry = join(target, "entries", specifier.replace("@khonsu/", ""));
    const code = `export * from "${pathTo(modules, specifier, entry)}";\n`;
    write(`${entry}.js`, code);
    write(`${entry}.d.ts`, code);
  }
}

/** The modules that a package exports, each with the file that will hold it. */
function modulesOf({ name, manifest }: Package, target: string): [specifier: string, file: string][] {
  return Object.entries(manifest.publishConfig.exports).map(([subpath, { default: file }]) => [
    `${manifest.name}${subpath.slice(1)}`,
    join(target, "packages", name, file),
  ]);
}

function pathTo(modules: ReadonlyMap<string, string>, specifier: string, from: string): string {
  const file = modules.get(specifier);
  if (file === undefined)
    throw new Error(`Cannot assemble: ${from} imports ${specifier}, which nobody exports`);
  const path = relative(dirname(from), file).split(sep).join("/");
  return path.startsWith(".") ? path : `./${path}`;
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
