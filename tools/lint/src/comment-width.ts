/**
 * `node tools/lint/src/comment-width.ts [folder…]` lists the comments that are too wide in the given folders.
 * Without a folder it checks those that comment-width-folders.txt lists. It skips generated code.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { COLUMNS, wideComments } from "./wide-comments.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const LIST = join(import.meta.dirname, "..", "comment-width-folders.txt");
const SOURCES = /\.([cm]?[jt]s|proto)$/;
const GENERATED = /(^|\/)(gen|dist)\//;

const listed = readFileSync(LIST, "utf8")
  .split("\n")
  .map((line) => line.trim())
  .filter((line) => line !== "" && !line.startsWith("#"));
const requested = process.argv.slice(2);
const folders = requested.length > 0 ? requested : listed;

let found = 0;
for (const folder of folders) {
  const files = filesOf(folder);
  if (files.length === 0) {
    process.stderr.write(`${folder} has no source file known to git: check the name\n`);
    process.exitCode = 1;
  }
  for (const file of files) {
    for (const { line, columns } of wideComments(readFileSync(join(ROOT, file), "utf8"))) {
      process.stderr.write(`${file}:${line}: this comment has ${columns} columns; the limit is ${COLUMNS}\n`);
      found++;
    }
  }
}
if (found > 0) process.exitCode = 1;
process.stdout.write(`Comments too wide in ${folders.length} folders: ${found}\n`);

/** The sources below a folder: those that git tracks and new ones, without the deleted and the ignored. */
function filesOf(folder: string): string[] {
  const list = (...flags: string[]) =>
    execFileSync("git", ["ls-files", "-z", ...flags, "--", folder], { cwd: ROOT, encoding: "utf8" }).split(
      "\0",
    );
  const deleted = new Set(list("--deleted"));
  const files = new Set(list("--cached", "--others", "--exclude-standard"));
  return [...files].filter((file) => SOURCES.test(file) && !GENERATED.test(file) && !deleted.has(file));
}
