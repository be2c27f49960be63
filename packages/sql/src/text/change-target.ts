/**
 * Finds the target table of a change from its tokens. The engine checks the statement
 * afterwards.
 */
import { itemsOf, outermost, tableAt, withoutEnd } from "./clauses.ts";
import { conflictIndex } from "./conflict-clause.ts";
import { isSymbol, isWord, nameAt, type Token, tokensOf } from "./tokens.ts";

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
  /** The columns that INSERT lists; undefined if it has no list. */
  readonly listed?: readonly string[] | undefined;
  /** For INSERT … BY NAME: a query whose column names take the place of the list. */
  readonly namingQuery?: string | undefined;
}

const BEFORE_NAME = ["into", "from", "table", "only"];

/** @returns undefined if the statement is not a change */
export function changeTarget(text: string, tokens: readonly Token[]): ChangeTarget | undefined {
  const top = outermost(tokens);
  // A verb can also be a name, so only the first word after the WITH clause counts.
  const first = isWord(top[0], "with")
    ? top.findIndex(
        (token, i) => isSymbol(top[i - 1], ")") && !isSymbol(token, ",") && !isWord(token, "as", "using"),
      )
    : 0;
  if (!isWord(top[first], "insert", "update", "delete", "truncate")) return undefined;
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
  const conflict = conflictIndex(top);
  const { parts, next } = nameAt(tokens, at);
  const assigns = kind === "update" ? top.indexOf(tokens[next - 1]!) : conflict;
  return {
    kind: isUpsert ? "upsert" : kind,
    parts,
    nameIndex: at,
    assigned: assigns < 0 ? [] : assignedNames(tokens, afterSet(tokens, top, assigns)),
    text: isUpsert ? blanked(whole, tokens[start]!.start, tokens[start + 1]!.end) : whole,
    returning: clause && text.slice(clause.end, own.at(-1)!.end),
    resolves: kind === "insert" && (conflict >= 0 || (isResolved && !isUpsert)),
    ...(kind === "insert" && listedColumns(text, tokens.slice(0, tokens.indexOf(before) + 1), start - 1, at)),
  };
}

/** The tokens of a target's `text`, and the index of its name among them. */
export function engineTokens({ kind, text, nameIndex }: ChangeTarget): {
  readonly tokens: readonly Token[];
  readonly nameIndex: number;
} {
  return { tokens: tokensOf(text), nameIndex: kind === "upsert" ? nameIndex - 2 : nameIndex };
}

/**
 * @param tokens those of an INSERT without RETURNING
 * @param verbIndex the index of INSERT, which WITH may precede
 */
function listedColumns(
  text: string,
  tokens: readonly Token[],
  verbIndex: number,
  nameIndex: number,
): Pick<ChangeTarget, "listed" | "namingQuery"> {
  let at = tableAt(tokens, nameIndex).next;
  if (isWord(tokens[at], "by") && isWord(tokens[at + 1], "name")) {
    // Parameters do not affect the names, but can keep the engine from reporting them.
    const spelled = (part: readonly Token[]) => withNullParameters(text, part);
    return { namingQuery: `${spelled(tokens.slice(0, verbIndex))} FROM (${spelled(tokens.slice(at + 2))})` };
  }
  if (isWord(tokens[at], "by")) at += 2;
  const isQuery = isSymbol(tokens[at + 1], "(") || isWord(tokens[at + 1], "select", "from", "with", "table");
  if (!isSymbol(tokens[at], "(") || isQuery) return {};
  const end = tokens.findIndex((token, i) => i > at && isSymbol(token, ")"));
  const items = itemsOf(tokens.slice(at + 1, end));
  return items.some((item) => item.length > 1) ? {} : { listed: items.flat().map((token) => token.text) };
}

function withNullParameters(text: string, tokens: readonly Token[]): string {
  const parts = tokens.map(({ kind, start, end }, i) => {
    const gap = text.slice(tokens[i - 1]?.end ?? start, start);
    return gap + (kind === "parameter" ? " NULL " : text.slice(start, end));
  });
  return parts.join("");
}

function afterSet(tokens: readonly Token[], top: readonly Token[], first: number): number {
  const set = top.findIndex((token, i) => i > first && isWord(token, "set") && !isWord(top[i - 1], "as"));
  return set < 0 ? tokens.length : tokens.indexOf(top[set]!) + 1;
}

function blanked(text: string, start: number, end: number): string {
  return text.slice(0, start) + " ".repeat(end - start) + text.slice(end);
}

const OPENING = ["(", "[", "{"];
const CLOSING = [")", "]", "}"];

/**
 * The columns that UPDATE assigns: those before each `=` of its SET clause.
 * @param start the position after SET
 */
function assignedNames(tokens: readonly Token[], start: number): readonly string[] {
  const names: string[] = [];
  let depth = 0;
  let isName = true;
  for (let at = start; at < tokens.length; at++) {
    const token = tokens[at]!;
    if (isName && !isSymbol(token, "(")) {
      names.push(nameAt(tokens, at).parts.at(-1) ?? "");
      isName = false;
    } else if (isName) {
      // SET (a, b) = (1, 2)
      for (at++; at < tokens.length && !isSymbol(tokens[at], ")"); at++)
        if (!isSymbol(tokens[at], ",")) names.push(tokens[at]!.text);
      isName = false;
    } else if (token.kind === "symbol" && OPENING.includes(token.text)) depth++;
    else if (token.kind === "symbol" && CLOSING.includes(token.text)) depth--;
    // After a dot, any word is a name.
    else if (
      depth > 0 ||
      (isSymbol(tokens[at - 1], ".") && tokens[at - 2]?.kind !== "number" && token.kind === "word")
    )
      continue;
    else if (isSymbol(token, ",")) isName = true;
    else if (isWord(token, "where", "returning")) break;
    else if (isWord(token, "from") && !isWord(tokens[at - 1], "distinct")) break;
  }
  return names;
}
