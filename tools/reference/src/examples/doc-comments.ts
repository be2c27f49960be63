/** Finds the `@example` blocks of a source file, and the public methods that have none. */
import ts from "typescript";

export interface Example {
  /** The line of the source file on which the code starts, counted from 1. */
  readonly line: number;
  readonly code: string;
}

export interface Method {
  readonly name: string;
  readonly line: number;
  readonly hasExample: boolean;
}

const DOC_COMMENT = /^ *\/\*\*.*?\*\//gms;
/** The code is either fenced, or reaches to the next tag or the end of the comment. */
const EXAMPLE = /@example\b\s*(?:```\w*\n(?<fenced>.*?)```|(?<bare>.*?)(?=\n@|$))/dgs;

export function examplesIn(text: string): Example[] {
  return [...text.matchAll(DOC_COMMENT)].flatMap((comment) => {
    const body = comment[0].slice(0, -"*/".length).replaceAll(/^ *\* ?/gm, "");
    return [...body.matchAll(EXAMPLE)].flatMap((match) => {
      if (body[match.index - 1] === "`") return [];
      const [start, end] = match.indices!.groups!.fenced ?? match.indices!.groups!.bare!;
      const line = lineAt(text, comment.index) + lineAt(body, start) - 1;
      return [{ line, code: body.slice(start, end) }];
    });
  });
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}

/**
 * The public methods that the exported class or interface `owner` declares, or undefined if the file does not
 * export it. Each overload is listed, because an editor shows only the comment of the one that is called.
 * Methods named by a symbol are left out, because the language calls them.
 */
export function methodsOf(owner: string, text: string): Method[] | undefined {
  const file = ts.createSourceFile("source.ts", text, ts.ScriptTarget.Latest, true);
  const declaration = file.statements
    .filter((each) => ts.isClassDeclaration(each) || ts.isInterfaceDeclaration(each))
    .find((each) => each.name?.text === owner && hasModifier(each, ts.ModifierFlags.Export));
  if (declaration === undefined) return undefined;
  const methods = [...declaration.members].filter(
    (each) => ts.isMethodDeclaration(each) || ts.isMethodSignature(each),
  );
  return methods.flatMap((method, index) => {
    if (!ts.isIdentifier(method.name)) return [];
    const name = method.name.text;
    const isOverloadBody = "body" in method && method.body && methods[index - 1]?.name.getText() === name;
    const isHidden = hasModifier(method, ts.ModifierFlags.NonPublicAccessibilityModifier);
    const comment = text.slice(method.getFullStart(), method.getStart());
    if (isOverloadBody || isHidden || comment.includes("@internal")) return [];
    const hasExample = examplesIn(comment).some(({ code }) => code.trim() !== "");
    return [{ name, line: lineAt(text, method.getStart()), hasExample }];
  });
}

function hasModifier(declaration: ts.Declaration, flags: ts.ModifierFlags): boolean {
  return (ts.getCombinedModifierFlags(declaration) & flags) !== 0;
}
