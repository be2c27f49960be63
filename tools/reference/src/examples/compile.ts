/** Type-checks examples against the sources of the packages, in one run of the workspace's compiler. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import process from "node:process";
import ts from "typescript";
import { publishedPackages } from "../entry-points.ts";
import type { Example } from "./doc-comments.ts";

export interface LocatedExample extends Example {
  readonly file: string;
  /** Set for a whole program, which imports all that it uses. Any other example may use the preamble. */
  readonly extension?: "ts" | "tsx";
}

const TOOL = join(import.meta.dirname, "../..");
const PREAMBLE = join(TOOL, "preamble/preamble.ts");

/** Returns the compiler's errors, at their positions in the original files. Empty if all examples compile. */
export function compile(root: string, examples: readonly LocatedExample[]): string {
  // Inside the workspace, so that the compiler finds its dependencies. Git ignores `dist`.
  mkdirSync(join(TOOL, "dist"), { recursive: true });
  const folder = mkdtempSync(join(TOOL, "dist/examples-"));
  try {
    writeProject(root, folder, examples);
    const tsc = join(root, "node_modules/typescript/bin/tsc");
    const { status, stdout, stderr } = spawnSync(process.execPath, [tsc, "--pretty", "false"], {
      cwd: folder,
      encoding: "utf8",
    });
    if (status === 0) return "";
    const errors = `${stdout}${stderr}`.replaceAll(/^(\d+)\.tsx?\((\d+),\d+\)/gm, (_, index, line) => {
      const example = examples[Number(index)]!;
      return `${example.file}:${example.line + Number(line) - 2}`;
    });
    return errors || "The compiler failed without a message\n";
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function writeProject(root: string, folder: string, examples: readonly LocatedExample[]): void {
  // Exactly one line precedes the code. The function lets an example shadow the imported names.
  const imports = `import { ${preambleNames().join(", ")} } from ${JSON.stringify(relative(folder, PREAMBLE))};`;
  for (const [index, { code, extension }] of examples.entries()) {
    const text =
      extension === undefined ? `${imports} async function example() {\n${code}\n}\n` : `export {};\n${code}`;
    writeFileSync(join(folder, `${index}.${extension ?? "ts"}`), text);
  }
  const paths = Object.fromEntries(
    publishedPackages(root).flatMap(({ entryPoints }) => entryPoints.map(({ name, file }) => [name, [file]])),
  );
  const config = {
    extends: join(TOOL, "tsconfig.sources.json"),
    compilerOptions: { paths, declaration: false, verbatimModuleSyntax: false, jsx: "react-jsx" },
    include: ["*.ts", "*.tsx"],
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
}

function preambleNames(): string[] {
  const file = ts.createSourceFile(PREAMBLE, readFileSync(PREAMBLE, "utf8"), ts.ScriptTarget.Latest);
  return file.statements.flatMap((statement) => {
    if (ts.isFunctionDeclaration(statement)) return statement.name?.text ?? [];
    if (ts.isVariableStatement(statement))
      return statement.declarationList.declarations.map(({ name }) => name.getText(file));
    const clause = ts.isExportDeclaration(statement) ? statement.exportClause : undefined;
    return clause !== undefined && ts.isNamedExports(clause)
      ? clause.elements.map(({ name }) => name.text)
      : [];
  });
}
