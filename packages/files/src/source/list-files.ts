/** Finds the data files of a table among the files of folders and archives. */

import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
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
 * The files that `readFiles` reads for these paths, in order. A folder stands for its data files.
 *
 * @throws FileError `KHONSU_FILE_FAILED` if a path does not exist; `KHONSU_FILE_INVALID` for a folder that is
 *   not a table
 * @internal
 */
export async function listFiles(
  paths: readonly string[],
  onNote?: (note: string, path: string) => void,
): Promise<readonly ListedFile[]> {
  const found: ListedFile[] = [];
  for (const path of paths) {
    try {
      const stats = path === STANDARD ? undefined : await stat(path);
      if (!stats?.isDirectory()) {
        found.push({ path, size: stats?.isFile() ? stats.size : undefined, partition: partitionOf(path) });
        continue;
      }
      for (const { name, size } of dataFiles(await filesIn(path, ""), path, (note) => onNote?.(note, path)))
        found.push({ path: join(path, name), size, partition: partitionOf(name, partitionOf(`${path}/.`)) });
    } catch (error) {
      if (error instanceof FileError) throw error;
      throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${messageOf(error)}`, error);
    }
  }
  const parts = found.filter(({ path, size }) => size !== 0 && !MARKER.test(path));
  return parts.length > 0 ? parts : found;
}

interface Entry {
  /** The path within the folder, with slashes. */
  readonly name: string;
  readonly size: number;
}

async function filesIn(root: string, folder: string): Promise<Entry[]> {
  const found: Entry[] = [];
  for (const child of await readdir(join(root, folder))) {
    const name = folder + child;
    // A link that leads to its own folder ends with ELOOP.
    const stats = await stat(join(root, name));
    if (stats.isFile()) found.push({ name, size: stats.size });
    if (!stats.isDirectory()) continue;
    // Only the name of a hidden folder matters.
    const inner = isHidden(name) ? [{ name: `${name}/`, size: 0 }] : await filesIn(root, `${name}/`);
    for (const entry of inner) found.push(entry);
  }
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
 */
function isHidden(name: string): boolean {
  return name.split("/").some((part) => /^(?:\.|~\$|_[^=]*$)/.test(part));
}
