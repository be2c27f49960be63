/** Finds the programs in the READMEs: their code blocks in TypeScript or JavaScript. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { LocatedExample } from "./compile.ts";

const BLOCK = /^```[tj]s(?<jsx>x?)\n(?<code>.*?)^```$/gms;

export function readmePrograms(root: string): LocatedExample[] {
  const readmes = globSync(["README.md", "{apps,examples,packages,tools}/*/README.md"], { cwd: root });
  return readmes.sort().flatMap((file) => {
    const text = readFileSync(join(root, file), "utf8");
    return [...text.matchAll(BLOCK)].map(({ groups, index }) => ({
      file,
      line: text.slice(0, index).split("\n").length + 1,
      code: groups!.code!,
      extension: groups!.jsx === "" ? "ts" : "tsx",
    }));
  });
}
