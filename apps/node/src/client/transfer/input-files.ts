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
  const options = { cwd: resolve(folder), expandDirectories: false, onlyFiles: false };
  const rest = pattern.slice(folder.length).replace(/^!(?!\()/, "\\!");
  // Parentheses without an operator or alternatives are a group only if no name has them.
  const literal = rest.replace(/(?<![?*+@!\\])\(([^()|]*)\)/g, "\\($1\\)");
  let matches = await glob(literal, options);
  if (matches.length === 0 && literal !== rest) matches = await glob(rest, options);
  if (matches.length === 0)
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${pattern}: no file matches this pattern`);
  // The name of a folder ends with a slash. `**` matches both a folder and its files.
  const parents = new Set(matches.map((path) => path.slice(0, path.lastIndexOf("/", path.length - 2) + 1)));
  return matches
    .filter((path) => !parents.has(path))
    .map((path) => join(folder, path))
    .sort();
}

/** The longest start of the pattern that names a folder, whatever characters it has. Empty if none does. */
async function existingFolderOf(pattern: string): Promise<string> {
  const folder = pattern.slice(0, pattern.lastIndexOf("/", pattern.length - 2) + 1);
  if (folder === "" || folder === pattern) return "";
  return (await stat(folder).catch(() => undefined)) === undefined ? existingFolderOf(folder) : folder;
}
