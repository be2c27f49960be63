/**
 * Finds the target table of a change from its tokens. The engine checks the statement
 * afterwards.
 */
import { itemsOf, outermost, tableAt, withoutEnd } from "./clauses.ts";
import { conflictClause, conflictIndex } from "./conflict-clause.ts";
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
    assigned:
      assigns < 0 ? [] : assignmentsIn(own.slice(own.indexOf(top[assigns]!))).flatMap(({ names }) => names),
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
  const [at, source] = [tableAt(tokens, nameIndex).next, sourceIndex(tokens, nameIndex)];
  if (isWord(tokens[at], "by") && isWord(tokens[at + 1], "name")) {
    const query = tokens.slice(source, conflictClause(tokens).index);
    // Parameters do not affect the names, but can keep the engine from reporting them.
    const spelled = (part: readonly Token[]) => withNullParameters(text, part);
    return { namingQuery: `${spelled(tokens.slice(0, verbIndex))} FROM (${spelled(query)})` };
  }
  if (!isSymbol(tokens[source - 1], ")")) return {};
  const items = itemsOf(tokens.slice(at + (isWord(tokens[at], "by") ? 3 : 1), source - 1));
  return items.some((item) => item.length > 1) ? {} : { listed: items.flat().map((token) => token.text) };
}

/** The index at which the VALUES or the query of an INSERT begin. */
export function sourceIndex(tokens: readonly Token[], nameIndex: number): number {
  let at = tableAt(tokens, nameIndex).next;
  if (isWord(tokens[at], "by")) at += 2;
  const first = tokens[at + 1];
  const isValues = isWord(first, "values") && isSymbol(tokens[at + 2], "(");
  const isQuery = isValues || isSymbol(first, "(") || isWord(first, "select", "from", "with", "table");
  if (!isSymbol(tokens[at], "(") || isQuery) return at;
  return tokens.findIndex((token, i) => i > at && isSymbol(token, ")")) + 1;
}

export function withNullParameters(text: string, tokens: readonly Token[]): string {
  const parts = tokens.map(({ kind, start, end }, i) => {
    const gap = text.slice(tokens[i - 1]?.end ?? start, start);
    return gap + (kind === "parameter" ? " NULL " : text.slice(start, end));
  });
  return parts.join("");
}

function blanked(text: string, start: number, end: number): string {
  return text.slice(0, start) + " ".repeat(end - start) + text.slice(end);
}

export interface Assignment {
  /** There are several for `SET (a, b) = (1, 2)`. */
  readonly names: readonly string[];
  readonly value: readonly Token[];
}

/** The items of the first SET clause outside of brackets. */
export function assignmentsIn(tokens: readonly Token[]): readonly Assignment[] {
  const top = outermost(tokens);
  const set = top.findIndex(
    (token, i) => i > 0 && isWord(token, "set") && !isWord(top[i - 1], "as") && !isSymbol(top[i - 1], "."),
  );
  if (set < 0) return [];
  const end = top.find((token, i) => {
    // After a dot, any word is a name.
    const isName = (isSymbol(top[i - 1], ".") && top[i - 2]?.kind !== "number") || isSymbol(top[i + 1], "=");
    const isFrom = isWord(token, "from") && !isWord(top[i - 1], "distinct");
    return i > set && !isName && (isFrom || isWord(token, "where", "returning"));
  });
  const list = tokens.slice(tokens.indexOf(top[set]!) + 1, end && tokens.indexOf(end));
  return itemsOf(list)
    .filter((item) => item.length > 0)
    .map((item) => {
      const equals = item.findIndex((token) => isSymbol(token, "="));
      const names = isSymbol(item[0], "(")
        ? item.slice(1, equals - 1).flatMap((token) => (isSymbol(token, ",") ? [] : [token.text]))
        : [nameAt(item, 0).parts.at(-1) ?? ""];
      return { names, value: item.slice(equals + 1) };
    });
}
