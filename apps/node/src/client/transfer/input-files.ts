/** Expands the patterns among the arguments of an import. A shell passes a quoted pattern on unchanged. */
import { stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { FileError } from "@khonsu/files";
import { glob, isDynamicPattern } from "tinyglobby";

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
  const folder = await existingFolderOf(pattern);
  const rest = pattern.slice(folder.length).replace(/^!(?!\()/, "\\!");
  // Parentheses without an operator or alternatives are a group only if no name has them.
  const literal = rest.replace(/(?<![?*+@!\\])\(([^()|]*)\)/g, "\\($1\\)");
  let matches = await matchesIn(folder, literal);
  if (matches.length === 0 && literal !== rest) matches = await matchesIn(folder, rest);
  if (matches.length === 0)
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${pattern}: no file matches this pattern`);
  // `**` matches both a folder and its files.
  const parents = new Set(matches.map(parentOf));
  return matches
    .filter((path) => !parents.has(path))
    .map((path) => join(folder, path))
    .sort();
}

/** The library lists the contents of a link to a folder, but not the link, so it is found as their parent. */
async function matchesIn(folder: string, pattern: string): Promise<readonly string[]> {
  const options = { cwd: resolve(folder), expandDirectories: false, onlyFiles: false };
  const contents = await glob(pattern.replace(/\/?$/, "/*"), options);
  const matches = new Set([...(await glob(pattern, options)), ...contents.map(parentOf)]);
  // The folder itself matches a negation, and would bring back the files that it excludes.
  return [...matches].filter((path) => path !== "" && path !== ".");
}

/** The name of a folder ends with a slash. Empty if the path has no folder. */
function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/", path.length - 2) + 1);
}

/** The longest start of the pattern that names a folder, whatever characters it has. Empty if none does. */
async function existingFolderOf(pattern: string): Promise<string> {
  const folder = parentOf(pattern);
  if (folder === "" || folder === pattern) return "";
  return (await stat(folder).catch(() => undefined)) === undefined ? existingFolderOf(folder) : folder;
}
