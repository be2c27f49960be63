/** Reads a FROM clause that has only tables, with inner and left joins between them. */
import { isName, outermost, tableAt } from "./clauses.ts";
import { isAlternative, termsOf } from "./conditions.ts";
import { isSymbol, isWord, nameAt, type Token } from "./tokens.ts";

export interface JoinedTable {
  readonly parts: readonly string[];
  /** Its alias, or else its name. */
  readonly name: string;
  readonly join: "list" | "inner" | "left";
  /** The parts of ON that must all hold. */
  readonly terms: readonly (readonly Token[])[];
  readonly using: readonly string[];
}

const JOINS: ReadonlyMap<string, JoinedTable["join"]> = new Map([
  ["join", "inner"],
  ["inner join", "inner"],
  ["cross join", "list"],
  ["left join", "left"],
  ["left outer join", "left"],
  [",", "list"],
]);
/** The words with which a join of any kind begins. */
const JOIN_WORDS = "join inner cross left right full natural asof positional semi anti".split(" ");

/** The tables of a plain query that has a WHERE clause. Undefined if its FROM clause has anything else. */
export function joinedTables(tokens: readonly Token[]): readonly JoinedTable[] | undefined {
  const top = outermost(tokens);
  const [from, where] = ["from", "where"].map((word) => top.find((token) => isWord(token, word)));
  if (from === undefined || where === undefined) return undefined;
  let rest = tokens.slice(tokens.indexOf(from) + 1, tokens.indexOf(where));
  const tables: JoinedTable[] = [];
  for (let join: JoinedTable["join"] = "list"; ; ) {
    const end = outermost(rest).find((token) => isSymbol(token, ",") || isWord(token, ...JOIN_WORDS));
    const table = tableIn(rest.slice(0, end && rest.indexOf(end)), join);
    if (table === undefined) return undefined;
    tables.push(table);
    if (end === undefined) return tables;
    rest = rest.slice(rest.indexOf(end));
    const isNext = (part: string, i: number) => isWord(rest[i], part) || isSymbol(rest[i], part);
    const phrase = [...JOINS.keys()].find((each) => each.split(" ").every(isNext));
    if (phrase === undefined) return undefined;
    join = JOINS.get(phrase)!;
    rest = rest.slice(phrase.split(" ").length);
  }
}

function tableIn(tokens: readonly Token[], join: JoinedTable["join"]): JoinedTable | undefined {
  if (nameAt(tokens, 0).parts.length === 0) return undefined;
  const { parts, alias, next } = tableAt(tokens, 0);
  const table = { parts, name: alias ?? parts.at(-1)!, join, terms: [], using: [] };
  const [word, ...clause] = tokens.slice(next);
  // Otherwise joins are nested: in `a LEFT JOIN b CROSS JOIN c ON x`, the condition is that of the left join.
  if ((word === undefined) !== (join === "list")) return undefined;
  if (word === undefined) return table;
  if (isWord(word, "on") && !outermost(clause).some((token) => isWord(token, "on", "using")))
    return outermost(clause).some(isAlternative) ? table : { ...table, terms: termsOf(clause) };
  const isList = isWord(word, "using") && outermost(clause).length === 2;
  return isList ? { ...table, using: clause.filter(isName).map(({ text }) => text) } : undefined;
}
