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
 * @throws FileError `KHONSU_FILE_FAILED` if a pattern matches nothing, or only files that it skips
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
  const failed = (why: string): FileError =>
    new FileError("KHONSU_FILE_FAILED", `Cannot read ${pattern}: ${why}`);
  for (const reading of new Set([literal, rest])) {
    const matches = await matchesIn(folder, reading);
    if (matches.length === 0) continue;
    const data = await withoutHidden(await withoutExpanded(matches), folder, reading);
    if (data.length === 0) throw failed("only hidden files match this pattern: name them or their folder");
    return withoutRepeats(data, root)
      .map((path) => join(folder, path))
      .sort();
  }
  throw failed("no file matches this pattern");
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

/**
 * `**` matches both a folder and its contents. These replace the folder if the pattern selects files in it,
 * or if it has nothing else.
 */
async function withoutExpanded(matches: readonly Match[]): Promise<readonly Match[]> {
  const paths = new Set(matches.map(({ path }) => path));
  const parents = new Set([...paths].map(parentOf));
  const withFiles = new Set([...paths].filter((path) => !path.endsWith("/")).flatMap(foldersOf));
  const expanded = new Set<string>();
  for (const { location, path } of matches.filter((match) => parents.has(match.path))) {
    const addsNothing = (name: string): boolean => isHidden(name) || paths.has(`${path}${name}/`);
    if (withFiles.has(path) || (await readdir(location)).every(addsNothing)) expanded.add(location);
  }
  return matches.filter(({ location }) => !expanded.has(location));
}

/**
 * A final `**` skips hidden names, as its folder would. Other wildcards skip only the unfinished parts of
 * Spark and Hadoop, unless the pattern names their folder.
 */
async function withoutHidden(
  matches: readonly Match[],
  folder: string,
  pattern: string,
): Promise<readonly Match[]> {
  const isNamed = /(?:^|[/{,(|])_t|temporary/.test(pattern);
  const finished = matches.filter(({ path }) => isNamed || !path.split("/").includes("_temporary"));
  const start = pattern.replace(/(?:^|\/)\*\*\/?$/, "");
  if (start === pattern) return finished;
  const tops = new Set(start === "" ? [""] : (await matchesIn(folder, start)).map(({ path }) => path));
  const isVisible = (path: string): boolean =>
    [path, ...foldersOf(path)].some((top) => tops.has(top) && !isHidden(path.slice(top.length)));
  // Without its log, a table of Delta Lake would pass for plain Parquet, deleted rows included.
  return finished.filter(
    ({ path }) => !isHidden(path) || isVisible(path) || path.split("/").includes("_delta_log"),
  );
}

/** Leaves one way to each file, so that no rows are imported twice. */
function withoutRepeats(matches: readonly Match[], root: string): readonly string[] {
  const paths = new Map<string, string>();
  // The names of folders may hold the values of a partition, so the path without a link wins, and then the
  // link with the most values.
  const rankOf = (path: string, location: string): number =>
    resolve(root, path) === location ? Number.POSITIVE_INFINITY : partitionOf(`${path}.`).size;
  for (const { location, path } of matches) {
    const known = paths.get(location);
    if (known === undefined || rankOf(path, location) > rankOf(known, location)) paths.set(location, path);
  }
  // A folder skips its hidden names, such as unfinished parts. They are data only if the pattern matches
  // the name itself, or a visible link to it.
  const isCovered = (location: string, path: string): boolean =>
    lineageOf(dirname(location)).some(
      (at) =>
        paths.has(at) &&
        (!isHiddenFrom(at, location) || (isHiddenFrom(paths.get(at)!, path) && !isHidden(basename(path)))),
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

/** The folders that contain a match, ending with the empty path. */
function foldersOf(path: string): readonly string[] {
  const parent = parentOf(path);
  return parent === path ? [] : [parent, ...foldersOf(parent)];
}

/** The longest start of the pattern that names a folder, whatever characters it has. Empty if none does. */
async function existingFolderOf(pattern: string): Promise<string> {
  const folder = parentOf(pattern);
  if (folder === "" || folder === pattern) return "";
  return (await isFolder(folder)) ? folder : existingFolderOf(folder);
}
