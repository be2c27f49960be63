/**
 * Programs of a checkout that start often, such as the command line. From the sources a program loads up to a
 * thousand modules, which takes longer than most commands do. This module bundles the program, and rebundles
 * it once a source has changed.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { areUnchanged, type Changes, changesOf } from "./changes.ts";
import { ROOT } from "./packages.ts";

/** These files and the sources decide what is in the bundle. The first one stands for the dependencies. */
const ALSO = ["pnpm-lock.yaml", "tools/one-package/src/bundle-options.ts"];
/** How long the files of an older build are kept. A node that runs from them loads some of them late. */
const IN_USE_MS = 86_400_000;

interface Build {
  /** The name of the file to run. */
  readonly main: string;
  readonly changes: Changes;
}

/**
 * @param folder the package of the program, such as `apps/node`
 * @param source the program's path in the package
 * @returns the path of the bundled program, which is up to date
 */
export async function builtProgram(folder: string, source: string): Promise<string> {
  // Dependencies that are not bundled are found from here.
  const target = join(ROOT, folder, "node_modules/.cache/programs", basename(source, ".ts"));
  const record = join(target, "build.json");
  const last: Build | undefined = existsSync(record) ? JSON.parse(readFileSync(record, "utf8")) : undefined;
  const isFresh = last !== undefined && areUnchanged(ROOT, last.changes);
  const { main } = isFresh ? last : await build(join(ROOT, folder, source), target, record);
  return join(target, main);
}

let openBuilds = 0;

async function build(program: string, target: string, record: string): Promise<Build> {
  // Loading these two takes longer than running an up-to-date command.
  const [esbuild, { bundleOptions }] = await Promise.all([import("esbuild"), import("./bundle-options.ts")]);
  const begun = Date.now();
  openBuilds++;
  const building = esbuild.build({
    ...bundleOptions((source) => JSON.stringify(pathToFileURL(source).href)),
    entryPoints: [program],
    outdir: target,
    // The names are content hashes, so concurrent builds do not interfere.
    entryNames: "[name]-[hash]",
    sourcemap: "linked",
    sourcesContent: false,
    write: false,
  });
  // Its process would keep hundreds of megabytes for as long as a node runs. Builds share that process.
  const { outputFiles, metafile } = await building.finally(() =>
    --openBuilds === 0 ? esbuild.stop() : undefined,
  );
  const sources = Object.keys(metafile.inputs).filter((file) => /^(apps|packages|tools)\//.test(file));
  const outputs = Object.entries(metafile.outputs);
  const [main] = outputs.find(
    ([, { entryPoint }]) => entryPoint !== undefined && join(ROOT, entryPoint) === program,
  )!;
  const built: Build = {
    main: basename(main),
    changes: changesOf(ROOT, [...ALSO, ...sources], begun),
  };
  mkdirSync(target, { recursive: true });
  for (const { path, contents } of outputFiles) replaceFile(path, contents);
  replaceFile(join(target, "package.json"), '{ "type": "module" }\n');
  replaceFile(record, JSON.stringify(built));
  removeFiles(target, begun - IN_USE_MS);
  return built;
}

/** A concurrent reader in another process always sees a complete file. */
function replaceFile(path: string, contents: string | Uint8Array): void {
  const partial = `${path}.${process.pid}`;
  writeFileSync(partial, contents);
  renameSync(partial, path);
}

function removeFiles(folder: string, before: number): void {
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const file = statSync(path, { throwIfNoEntry: false });
    if (file !== undefined && file.mtimeMs < before) rmSync(path, { force: true });
  }
}
