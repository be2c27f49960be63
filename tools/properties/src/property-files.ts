/**
 * Finds the test files whose values depend on a seed: those that import fast-check or read `KHONSU_SEED`. A
 * test file counts as well if a file that it imports does so, in its own package or in another one. The
 * search follows the imports, so that no list of files has to be kept.
 */
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

export interface PackageFiles {
  /** The package's name in its package.json. */
  readonly name: string;
  /** The package's directory, absolute. */
  readonly directory: string;
  /** The test files, relative to the directory, sorted. */
  readonly files: readonly string[];
}

/** The quickest tests come first. */
const PACKAGES = ["packages/*", "tools/*", "apps/*"];
/** Matches static imports and exports that remain at run time, and dynamic imports. */
const IMPORTED = /(?:^|\n)\s*(?:import|export)(?!\s+type\b)[^;"]*?"([^"]+)"|\bimport\("([^"]+)"\)/g;

/** @param root the root of the repository, absolute */
export function propertyFiles(root: string): PackageFiles[] {
  const manifests = PACKAGES.flatMap((pattern) => globSync(`${pattern}/package.json`, { cwd: root }).sort());
  const packages = new Map(
    manifests.map((manifest) => {
      const directory = dirname(join(root, manifest));
      const { name, exports = {} } = JSON.parse(readFileSync(join(root, manifest), "utf8")) as Manifest;
      return [name, { name, directory, exports }];
    }),
  );
  const sources = new Sources(packages);
  return [...packages.values()]
    .map(({ name, directory }) => {
      const tests = globSync("{src,test}/**/*.test.ts", { cwd: directory });
      const files = tests.filter((file) => sources.dependOnSeed(join(directory, file))).sort();
      return { name, directory, files };
    })
    .filter(({ files }) => files.length > 0);
}

interface Package {
  readonly directory: string;
  readonly exports: Exports;
}

interface Manifest {
  readonly name: string;
  /** The exports by subpath. In the workspace each of them is a source file. */
  readonly exports?: Exports;
}

/** The source files of the repository, each read once. */
class Sources {
  readonly #packages: ReadonlyMap<string, Package>;
  readonly #read = new Map<string, { readonly usesSeed: boolean; readonly imports: readonly string[] }>();

  constructor(packages: ReadonlyMap<string, Package>) {
    this.#packages = packages;
  }

  dependOnSeed(start: string): boolean {
    const seen = new Set([start]);
    for (const file of seen) {
      const { usesSeed, imports } = this.#source(file);
      if (usesSeed) return true;
      for (const imported of imports) seen.add(imported);
    }
    return false;
  }

  #source(file: string) {
    const known = this.#read.get(file);
    if (known !== undefined) return known;
    const text = readFileSync(file, "utf8");
    const specifiers = [...text.matchAll(IMPORTED)].map((match) => match[1] ?? match[2]!);
    const imports = specifiers.flatMap((specifier) => this.#resolved(specifier, file) ?? []);
    const source = {
      usesSeed: specifiers.includes("fast-check") || text.includes("process.env.KHONSU_SEED"),
      imports,
    };
    this.#read.set(file, source);
    return source;
  }

  /**
   * The file of the repository that a specifier names. Undefined for other modules, and for text in a string
   * that only looks like an import.
   */
  #resolved(specifier: string, from: string): string | undefined {
    if (specifier.startsWith(".")) {
      const file = join(dirname(from), specifier);
      return file.endsWith(".ts") && existsSync(file) ? file : undefined;
    }
    const [, name, entry] = /^(@[^/]+\/[^/]+)(\/.+)?$/.exec(specifier) ?? [];
    const found = name === undefined ? undefined : this.#packages.get(name);
    if (found === undefined) return undefined;
    const file = found.exports[`.${entry ?? ""}`];
    if (file === undefined) throw new Error(`Cannot find ${specifier}, which ${from} imports`);
    return join(found.directory, typeof file === "string" ? file : file.default);
  }
}

type Exports = Readonly<Record<string, string | { readonly default: string }>>;
