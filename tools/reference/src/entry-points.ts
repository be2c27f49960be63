/**
 * The public entry points, from the `exports` of each package that is published, in the order of the landing
 * page.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

export interface EntryPoint {
  /** As it is imported: `@khonsu/app/client`. */
  readonly name: string;
  readonly file: string;
}

export interface PublishedPackage {
  readonly name: string;
  readonly description: string;
  readonly entryPoints: readonly EntryPoint[];
}

interface Manifest {
  readonly name: string;
  readonly description: string;
  readonly private?: boolean;
  readonly exports?: Readonly<Record<string, string | { readonly default: string }>>;
}

/** The embedded store comes first, followed by the packages that extend it. */
const ORDER = ["core", "storage-level", "threads", "node", "transport-connect", "cluster", "files"];

/** Like the entry points named `internal`, these only connect the packages of this project. */
const INTERNAL = [
  "@khonsu/core/apache-arrow",
  "@khonsu/core/errors",
  "@khonsu/core/isolation",
  "@khonsu/core/platform",
  "@khonsu/core/replication",
  "@khonsu/core/tables",
  "@khonsu/core/transactions",
  "@khonsu/core/values",
  "@khonsu/cluster/time-format",
  "@khonsu/cluster/wire",
  "@khonsu/testkit/transaction-suite",
];

export function publishedPackages(root: string): readonly PublishedPackage[] {
  const folders = ["packages", "apps"].flatMap((group) =>
    readdirSync(join(root, group), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => join(root, group, entry.name)),
  );
  return folders
    .flatMap((folder) => {
      const manifest: Manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
      const { description, exports, name } = manifest;
      if (manifest.private || exports === undefined) return [];
      const entryPoints = Object.entries(exports)
        .map(([path, file]) => [path, typeof file === "string" ? file : file.default] as const)
        .filter(([, file]) => file.endsWith(".ts"))
        .filter(([path]) => !path.startsWith("./internal") && !INTERNAL.includes(`${name}${path.slice(1)}`))
        .map(([path, file]) => ({ name: `${name}${path.slice(1)}`, file: resolve(folder, file) }));
      return [{ name, description, entryPoints }];
    })
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1));
}

function rankOf({ name }: PublishedPackage): number {
  const rank = ORDER.indexOf(name.slice(name.indexOf("/") + 1));
  return rank < 0 ? ORDER.length : rank;
}
