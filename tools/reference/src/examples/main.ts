/**
 * Checks that the programs of all READMEs and the examples in doc comments compile in strict mode, with only
 * the public entry points. Each public method of a store, a transaction or a table must have an example.
 * `preamble/preamble.ts` declares the names that an example in a doc comment may use.
 */
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { compile } from "./compile.ts";
import { examplesIn, methodsOf } from "./doc-comments.ts";
import { readmePrograms } from "./readmes.ts";

/** The classes and interfaces whose methods need examples, by package. Base classes must be listed too. */
const DOCUMENTED: Readonly<Record<string, readonly string[]>> = {
  "packages/core": [
    "Khonsu",
    "Transaction",
    "TransactionHandle",
    "KeyedTable",
    "TableIndex",
    "LiveQuery",
    "Watch",
  ],
  "packages/threads": ["SharedKhonsu"],
  "packages/cluster": ["ClusterSession", "ClusterTransaction", "ClusterTable", "ClusterIndex"],
  "packages/transport-connect": ["ClusterClient"],
  "apps/node": ["RunningNode"],
};

const root = resolve(import.meta.dirname, "../../../..");
const sources = globSync("{apps,packages}/*/src/**/*.ts", { cwd: root })
  .filter((file) => !/\.test\.ts$|\/gen\//.test(file))
  .sort()
  .map((file) => ({ file, text: readFileSync(join(root, file), "utf8") }));

function missingExamples(folder: string, owner: string): string[] {
  for (const { file, text } of sources) {
    if (!file.startsWith(`${folder}/`) || !text.includes(owner)) continue;
    const methods = methodsOf(owner, text);
    if (methods === undefined) continue;
    return methods
      .filter(({ hasExample }) => !hasExample)
      .map(({ name, line }) => `${file}:${line}: ${owner}.${name} has no @example\n`);
  }
  return [`${folder} exports no class or interface named ${owner}\n`];
}

const examples = sources.flatMap(({ file, text }) => examplesIn(text).map((each) => ({ ...each, file })));
const missing = Object.entries(DOCUMENTED).flatMap(([folder, owners]) =>
  owners.flatMap((owner) => missingExamples(folder, owner)),
);
const programs = readmePrograms(root);
const problems = missing.join("") + compile(root, [...examples, ...programs]);
if (problems === "")
  process.stdout.write(
    `${examples.length} examples in doc comments and ${programs.length} in READMEs compile\n`,
  );
else {
  process.stderr.write(problems);
  process.exitCode = 1;
}
