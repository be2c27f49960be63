/**
 * The table that a change is for, found by the order of the words. The engine checks the statement
 * afterwards.
 */
import { assignedNames } from "./assigned-names.ts";
import { isSymbol, isWord, nameAt, type Token } from "./tokens.ts";

export interface ChangeTarget {
  readonly kind: "insert" | "upsert" | "update" | "delete" | "truncate";
  /** The parts of its name. */
  readonly parts: readonly string[];
  /** The index of the first token of its name. */
  readonly nameIndex: number;
  /** The columns that UPDATE gives new values. */
  readonly assigned: readonly string[];
  /** The statement for the engine, without what this package does itself. Positions are the same. */
  readonly text: string;
  /** Words that ask for what is not done here, such as RETURNING. */
  readonly extra: string | undefined;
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
  const last = tokens.findLast((token) => !isSymbol(token, ";"))!;
  const whole = text.slice(0, last.end);
  return {
    kind: isUpsert ? "upsert" : kind,
    parts: nameAt(tokens, at).parts,
    nameIndex: at,
    assigned: kind === "update" ? assignedNames(tokens, afterSet(tokens, top, first)) : [],
    text: isUpsert ? blanked(whole, tokens[start]!.start, tokens[start + 1]!.end) : whole,
    extra: isResolved && !isUpsert ? "INSERT OR IGNORE" : extraOf(top),
  };
}

function afterSet(tokens: readonly Token[], top: readonly Token[], first: number): number {
  const set = top.findIndex((token, i) => i > first && isWord(token, "set"));
  return set < 0 ? tokens.length : tokens.indexOf(top[set]!) + 1;
}

function blanked(text: string, start: number, end: number): string {
  return text.slice(0, start) + " ".repeat(end - start) + text.slice(end);
}

function extraOf(top: readonly Token[]): string | undefined {
  if (top.some((token) => isWord(token, "returning"))) return "RETURNING";
  if (top.some((token, i) => isWord(token, "on") && isWord(top[i + 1], "conflict"))) return "ON CONFLICT";
  return undefined;
}

/** The tokens outside of all parentheses. */
function outermost(tokens: readonly Token[]): readonly Token[] {
  let depth = 0;
  return tokens.filter((token) => {
    if (isSymbol(token, "(")) depth++;
    else if (isSymbol(token, ")")) depth--;
    else return depth === 0;
    return false;
  });
}
