/** Expands the patterns among the arguments of an import. A shell passes a quoted pattern on unchanged. */
import type { Dirent } from "node:fs";
import { readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { callbackify } from "node:util";
import { FileError } from "@khonsu/files";
import { isHidden, partitionOf } from "@khonsu/files/internal";
import { type FileSystemAdapter, glob, isDynamicPattern } from "tinyglobby";

interface Match {
  /** Relative to the folder that is searched. The name of a folder ends with a slash. */
  readonly path: string;
  /** The absolute path without links to folders. Links to files stay: equal files may share a target. */
  readonly location: string;
}

/**
 * The paths in the given order. The matches of a pattern are sorted by name. They are files and
 * folders.
 *
 * @param platform Default: this one
 * @throws FileError `KHONSU_FILE_FAILED` if a pattern matches nothing
 */
export async function expandPatterns(
  paths: readonly string[],
  platform: NodeJS.Platform = process.platform,
): Promise<readonly string[]> {
  const found: (readonly string[])[] = [];
  for (const path of paths) {
    // A backslash separates folders on Windows, and escapes the next character in a pattern.
    const pattern = platform === "win32" ? path.replaceAll("\\", "/") : path;
    const isPattern = isDynamicPattern(pattern) && (await stat(path).catch(() => undefined)) === undefined;
    found.push(isPattern ? await matchesOf(pattern) : [path]);
  }
  return found.flat();
}

async function matchesOf(pattern: string): Promise<readonly string[]> {
  const start = await existingFolderOf(pattern);
  const root = await realpath(start || ".");
  // `join` removes `link/..`, which the file system takes for the parent of the link's target.
  const folder = (await realpath(join(start)).catch(() => undefined)) === root ? start : root;
  const rest = pattern.slice(start.length).replace(/^!(?!\()/, "\\!");
  // Parentheses without an operator or alternatives are a group only if no name has them.
  const literal = rest.replace(/(?<![?*+@!\\])\(([^()|]*)\)/g, "\\($1\\)");
  let matches = await matchesIn(folder, literal);
  if (matches.length === 0 && literal !== rest) matches = await matchesIn(folder, rest);
  if (matches.length === 0)
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${pattern}: no file matches this pattern`);
  return withoutRepeats(matches, root)
    .map((path) => join(folder, path))
    .sort();
}

async function matchesIn(folder: string, pattern: string): Promise<readonly Match[]> {
  const fs = { readdir: callbackify(entriesOf) } as unknown as FileSystemAdapter;
  const paths = await glob(pattern, { cwd: resolve(folder), expandDirectories: false, onlyFiles: false, fs });
  const locate = async (path: string): Promise<Match> => {
    const full = resolve(folder, path);
    if (await isFolder(full)) return { path: path.replace(/\/?$/, "/"), location: await realpath(full) };
    return { path, location: join(await realpath(dirname(full)), basename(full)) };
  };
  // The folder itself matches a negation, and would bring back the files that it excludes.
  return Promise.all(
    paths
      .filter((path) => path !== "" && path !== ".")
      .sort()
      .map(locate),
  );
}

/** The library follows a link to a folder, but matches the link only if it is also listed as a file. */
async function entriesOf(folder: string, options: { withFileTypes: true }): Promise<Partial<Dirent>[]> {
  const entries = await readdir(folder, options);
  const links: Partial<Dirent>[] = [];
  for (const { name } of entries.filter((entry) => entry.isSymbolicLink())) {
    const path = join(folder, name);
    // A link to a folder that contains the link would have no end.
    if ((await isFolder(path)) && !lineageOf(await realpath(folder)).includes(await realpath(path)))
      links.push({ name, isFile: () => true });
  }
  return [...entries, ...links];
}

/** Leaves one way to each file, so that no rows are imported twice. */
function withoutRepeats(matches: readonly Match[], root: string): readonly string[] {
  // `**` matches both a folder and its files.
  const parents = new Set(matches.map(({ path }) => parentOf(path)));
  const expanded = new Set(matches.filter(({ path }) => parents.has(path)).map(({ location }) => location));
  const paths = new Map<string, string>();
  // The names of folders may hold the values of a partition, so the path without a link wins, and then the
  // link with the most values.
  const rankOf = (path: string, location: string): number =>
    resolve(root, path) === location ? Number.POSITIVE_INFINITY : partitionOf(`${path}.`).size;
  for (const { location, path } of matches.filter((match) => !expanded.has(match.location))) {
    const known = paths.get(location);
    if (known === undefined || rankOf(path, location) > rankOf(known, location)) paths.set(location, path);
  }
  // A folder skips its hidden names, such as unfinished parts. Only a visible link to them makes them data.
  const isCovered = (location: string, path: string): boolean =>
    lineageOf(dirname(location)).some(
      (at) => paths.has(at) && (!isHiddenFrom(at, location) || isHiddenFrom(paths.get(at)!, path)),
    );
  return [...paths].filter(([location, path]) => !isCovered(location, path)).map(([, path]) => path);
}

/** Whether the path has a hidden name after the part that it shares with the folder. */
function isHiddenFrom(folder: string, path: string): boolean {
  const names = relative(folder, path).split(sep);
  return names.some((name) => name !== ".." && isHidden(name));
}

/** The folder and those that contain it. */
function lineageOf(folder: string): readonly string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...lineageOf(dirname(folder))];
}

async function isFolder(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}

/** The name of a folder ends with a slash. Empty if the path has no folder. */
function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/", path.length - 2) + 1);
}

/** The longest start of the pattern that names a folder, whatever characters it has. Empty if none does. */
async function existingFolderOf(pattern: string): Promise<string> {
  const folder = parentOf(pattern);
  if (folder === "" || folder === pattern) return "";
  return (await isFolder(folder)) ? folder : existingFolderOf(folder);
}
