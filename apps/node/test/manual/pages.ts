/** Reads the shell commands and the files that the README and the manual show. */
import { globSync, readFileSync } from "node:fs";
import { testPath } from "../run-khonsu.ts";

const ROOT = testPath("../../..");
const BLOCK = /^ *```(\w*)\n(.*?)^ *```$/gms;
/** Code in a sentence is a command if it begins with one of these programs, after any variables. */
const PROGRAM =
  /^(\w+=\S+ )*(khonsu|node|npm|npx|pnpm|yarn|pip|python3?|curl|openssl|etcdctl|docker|systemctl|source) /;
/** `khonsu put` only names a command. */
const NAME = /^khonsu \w+$/;
/** Any other block counts as commands, so that none escapes under a new label. */
const LANGUAGES = ["ts", "js", "tsx", "jsx", "html", "json", "yaml", "sql", "python", "java", "mermaid"];

export const PAGES = ["README.md", ...globSync("docs/*.md", { cwd: ROOT })];

export function textOf(page: string): string {
  return readFileSync(`${ROOT}/${page}`, "utf8");
}

export interface Block {
  readonly language: string;
  readonly code: string;
}

export function blocksOf(page: string): Block[] {
  return [...textOf(page).matchAll(BLOCK)].map(([, language = "", code = ""]) => ({ language, code }));
}

/** The first block of a language on a page. */
export function blockOf(page: string, language: string): string {
  return blocksOf(page).find((block) => block.language === language)!.code;
}

/** The commands in the code of a block, each on one line and without its comment. */
export function linesOf(code: string): string[] {
  const lines = code
    .replaceAll(/\\\n */g, "")
    .trim()
    .split("\n");
  return lines.map((line) => line.replace(/ +# .*/, "").trim());
}

/** The commands in the blocks and sentences of a text. */
export function commandsIn(text: string): string[] {
  const lines = [...text.matchAll(BLOCK)]
    .filter(([, label]) => !LANGUAGES.includes(label!))
    .flatMap(([, , code]) => linesOf(code!));
  const spans = [...text.replaceAll(BLOCK, "").matchAll(/`([^`]+)`/g)]
    .map(([, span]) => span!.replaceAll(/\s+/g, " "))
    .filter((span) => PROGRAM.test(span) && !NAME.test(span));
  return [...lines, ...spans].filter((command) => command !== "");
}
