/** Finds the data files of a table among the files of folders and archives. */

import { readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join, sep } from "node:path";
import { messageOf } from "@khonsu/core/errors";
import { FileError } from "../file-error.ts";
import { hasDataEnding, STANDARD } from "./formats.ts";
import { type Partition, partitionOf } from "./partitions.ts";

export interface ListedFile {
  readonly path: string;
  /** The size in bytes; undefined for standard input and pipes, which can be read only once. */
  readonly size: number | undefined;
  readonly partition: Partition;
}

/** Spark and Hadoop write these beside the parts of a table. A pattern may match them. */
const MARKER = /(?:^|[\\/])(?:_SUCCESS|_(?:common_)?metadata|_(?:started|committed)_\w+|\.[^\\/]+\.crc)$/;
/** The logs of these formats say which files belong to the table. The others have deleted or old rows. */
const LOGS: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)_delta_log\//, "Delta Lake"],
  [/(?:^|\/)\.hoodie\//, "Hudi"],
  [/(?:^|\/)metadata\/[^/]*metadata\.json$/, "Iceberg"],
];
const NATURAL = new Intl.Collator("en", { numeric: true });

/**
 * The files that `readFiles` reads for these paths, in order. A folder stands for its data files. A link to a
 * folder inside it adds only files that are not listed otherwise, so that no rows are read twice.
 *
 * @throws FileError `KHONSU_FILE_FAILED` if a path does not exist; `KHONSU_FILE_INVALID` for a folder that is
 *   not a table
 * @internal
 */
export async function listFiles(
  paths: readonly string[],
  onNote?: (note: string, path: string) => void,
): Promise<readonly ListedFile[]> {
  const found: (Partial<Origin> & { readonly file: ListedFile })[] = [];
  for (const path of paths) {
    try {
      const stats = path === STANDARD ? undefined : await stat(path);
      if (!stats?.isDirectory()) {
        const file = { path, size: stats?.isFile() ? stats.size : undefined, partition: partitionOf(path) };
        const location = stats?.isFile() ? join(await realpath(dirname(path)), basename(path)) : undefined;
        found.push({ file, location });
        continue;
      }
      const entries = dataFiles(await filesIn(path), path, (note) => onNote?.(note, path));
      for (const { name, size, ...origin } of entries) {
        const partition = partitionOf(name, partitionOf(`${path}/.`));
        found.push({ file: { path: join(path, name), size, partition }, ...origin });
      }
    } catch (error) {
      if (error instanceof FileError) throw error;
      throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${messageOf(error)}`, error);
    }
  }
  // The path without a link wins, since the names of its folders may hold the values of a partition.
  const taken = new Set(found.filter(({ isLinked }) => !isLinked).map(({ location }) => location));
  // For the same reason, the link with the most values wins over other links.
  const links = found.filter(({ isLinked }) => isLinked);
  const repeated = new Set<ListedFile>();
  for (const { file, location } of links.sort((a, b) => b.file.partition.size - a.file.partition.size)) {
    if (taken.has(location)) repeated.add(file);
    taken.add(location);
  }
  const files = found.map(({ file }) => file).filter((file) => !repeated.has(file));
  const parts = files.filter(({ path, size }) => size !== 0 && !MARKER.test(path));
  return parts.length > 0 ? parts : files;
}

interface Entry {
  /** The path within the folder, with slashes. */
  readonly name: string;
  readonly size: number;
}

interface Origin {
  /** The absolute path without links to folders. Links to files stay: equal files may share a target. */
  readonly location: string | undefined;
  /** Whether a link inside the given folder leads there. */
  readonly isLinked: boolean;
}

async function filesIn(root: string): Promise<readonly (Entry & Origin)[]> {
  const found: (Entry & Origin)[] = [];
  // Links lead into a folder again only with more values of a partition, which bounds the walk.
  const linked = new Map<string, number>();
  // A cycle must not add the values of its folders to files that were found before it.
  const open = new Set<string>();
  const visit = async (folder: string, parent: string, isLinked: boolean): Promise<void> => {
    const { size } = partitionOf(`${folder}.`, new Map());
    if (open.has(parent) || (isLinked && size <= (linked.get(parent) ?? -1))) return;
    if (isLinked) linked.set(parent, size);
    open.add(parent);
    for (const child of (await readdir(parent)).sort()) {
      const [name, location] = [folder + child, join(parent, child)];
      const stats = await stat(join(root, name));
      if (stats.isFile()) found.push({ name, size: stats.size, location, isLinked });
      if (!stats.isDirectory()) continue;
      // Only the name of a hidden folder matters.
      if (isHidden(name)) found.push({ name: `${name}/`, size: 0, location, isLinked });
      else {
        const target = await realpath(location);
        // A link to a folder that contains the link would bring in the files around the table.
        const isAround = location.startsWith(join(target, sep));
        if (!isAround) await visit(`${name}/`, target, isLinked || target !== location);
      }
    }
    open.delete(parent);
  };
  // `join` removes `link/..`, as it does from the paths that are listed.
  await visit("", await realpath(join(root)), false);
  return found;
}

/**
 * Selects the files with rows, in the order of their names, where part-2 precedes part-10.
 *
 * @param place the folder or archive, for messages
 * @throws FileError `KHONSU_FILE_INVALID` if there are none, or if a log would have to select them
 */
export function dataFiles<T extends Entry>(
  entries: readonly T[],
  location: string,
  onNote?: (note: string) => void,
): T[] {
  const invalid = (why: string): FileError =>
    new FileError("KHONSU_FILE_INVALID", `Cannot read ${location}: ${why}`);
  const [, log] = LOGS.find(([pattern]) => entries.some(({ name }) => pattern.test(name))) ?? [];
  if (log !== undefined)
    throw invalid(`it is a table of ${log}, whose files may have deleted rows: export it as plain Parquet`);
  const visible = entries.filter(({ name, size }) => size > 0 && !isHidden(name));
  // Hive and Hadoop give their parts a number and no extension.
  const isData = ({ name }: Entry): boolean =>
    hasDataEnding(name) || /(?:^|\/)[^./]*\d[^./]*(?:\.gz|\.zst)?$/.test(name);
  const data = visible.some(isData) ? visible.filter(isData) : visible;
  if (data.length === 0) throw invalid("it has no files with rows");
  if (data.length < visible.length) {
    const others = visible.filter((entry) => !isData(entry)).map(({ name }) => JSON.stringify(name));
    const more = others.length > 3 ? ` and ${others.length - 3} more` : "";
    onNote?.(`skipped ${others.slice(0, 3).join(", ")}${more}: the name is not that of a data file`);
  }
  return data.toSorted((a, b) => NATURAL.compare(a.name, b.name) || (a.name < b.name ? -1 : 1));
}

/**
 * Writers start the names of their auxiliary files with a dot or an underscore. Excel's lock files begin with
 * ~$.
 *
 * @internal
 */
export function isHidden(name: string): boolean {
  return name.split("/").some((part) => /^(?:\.|~\$|_[^=]*$)/.test(part));
}
