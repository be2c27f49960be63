/**
 * The table that a change is for, found by the order of the words. The engine checks the statement
 * afterwards.
 */
import { assignedNames } from "./assigned-names.ts";
import { outermost, withoutEnd } from "./clauses.ts";
import { isSymbol, isWord, nameAt, type Token } from "./tokens.ts";

export interface ChangeTarget {
  readonly kind: "insert" | "upsert" | "update" | "delete" | "truncate";
  /** The parts of its name. */
  readonly parts: readonly string[];
  /** The index of the first token of its name. */
  readonly nameIndex: number;
  /** The columns that UPDATE or DO UPDATE gives new values. */
  readonly assigned: readonly string[];
  /** The statement for the engine, without OR REPLACE and RETURNING. Positions are the same. */
  readonly text: string;
  /** The list after RETURNING. */
  readonly returning: string | undefined;
  /** Whether it has ON CONFLICT or OR IGNORE. */
  readonly resolves: boolean;
}

const BEFORE_NAME = ["into", "from", "table", "only"];

/** @returns undefined if the statement is no change */
export function changeTarget(text: string, tokens: readonly Token[]): ChangeTarget | undefined {
  const top = outermost(tokens);
  const first = top.findIndex((token) => isWord(token, "insert", "update", "delete", "truncate"));
  const isChange = first === 0 || (first > 0 && isWord(top[0], "with") && !isWord(top[first - 1], "for"));
  if (!isChange) return undefined;
  const kind = top[first]!.text.toLowerCase() as ChangeTarget["kind"];
  const start = tokens.indexOf(top[first]!) + 1;
  const isResolved = kind === "insert" && isWord(tokens[start], "or");
  const isUpsert = isResolved && isWord(tokens[start + 1], "replace");
  let at = isResolved ? start + 2 : start;
  while (isWord(tokens[at], ...BEFORE_NAME) && !isSymbol(tokens[at + 1], ".")) at++;
  const own = withoutEnd(tokens);
  const clause = top.find((token) => isWord(token, "returning"));
  const before = clause === undefined ? own.at(-1)! : tokens[tokens.indexOf(clause) - 1]!;
  const whole = text.slice(0, before.end);
  const conflict = top.findIndex((token, i) => isWord(token, "on") && isWord(top[i + 1], "conflict"));
  const assigns = kind === "update" ? first : conflict;
  return {
    kind: isUpsert ? "upsert" : kind,
    parts: nameAt(tokens, at).parts,
    nameIndex: at,
    assigned: assigns < 0 ? [] : assignedNames(tokens, afterSet(tokens, top, assigns)),
    text: isUpsert ? blanked(whole, tokens[start]!.start, tokens[start + 1]!.end) : whole,
    returning: clause && text.slice(clause.end, own.at(-1)!.end),
    resolves: kind === "insert" && (conflict >= 0 || (isResolved && !isUpsert)),
  };
}

function afterSet(tokens: readonly Token[], top: readonly Token[], first: number): number {
  const set = top.findIndex((token, i) => i > first && isWord(token, "set"));
  return set < 0 ? tokens.length : tokens.indexOf(top[set]!) + 1;
}

function blanked(text: string, start: number, end: number): string {
  return text.slice(0, start) + " ".repeat(end - start) + text.slice(end);
}
