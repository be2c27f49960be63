/**
 * Respells the literals of a dump of PostgreSQL for the engine. It would refuse the array `'{a,b}'`, and take
 * the two bytes `'\xdead'` for three.
 */
import { quotedText } from "../values/quote.ts";
import { insertedNameIndex, isName, isSameName, itemsOf, outermost } from "./clauses.ts";
import { type Edit, edited } from "./edits.ts";
import { isAfterCast } from "./postgres-spelling.ts";
import { isSymbol, isWord, nameAt, type Token, tokensOf } from "./tokens.ts";

/** The names and SQL types of a table's columns. It gets the name as the statement spells it. */
export type ColumnsOf = (
  table: string,
) => Promise<readonly { readonly name: string; readonly type: string }[]>;

/** Whether the statement is the line with which a dump announces how it writes strings. */
export function announcesDump(statement: string): boolean {
  const [set, name] = tokensOf(statement);
  return isWord(set, "set") && isWord(name, "standard_conforming_strings");
}

/** Only its column tells whether a string in VALUES is text. */
export async function withDumpLiterals(text: string, columnsOf: ColumnsOf): Promise<string> {
  const tokens = tokensOf(text);
  const mayDiffer = (token: Token) => text[token.start] === "'" && /^(\{|\\x)/.test(token.text);
  const edits: Edit[] = [];
  const respell = ({ start, end, text: value }: Token, type: string) =>
    edits.push({ start, end, text: quotedText(literalOf(value, type)) });
  for (const [i, token] of tokens.entries()) {
    const isBytes =
      isWord(tokens[i + 3], "bytea") && isAfterCast(tokens, i + 3) && !isSymbol(tokens[i + 4], "[");
    if (isBytes && mayDiffer(token)) respell(token, "BLOB");
  }
  const nameIndex = tokens.some(mayDiffer) ? insertedNameIndex(tokens) : -1;
  const values = outermost(tokens).find((token) => isWord(token, "values"));
  if (nameIndex < 0 || values === undefined) return edited(text, edits);
  const { next } = nameAt(tokens, nameIndex);
  const all = await columnsOf(text.slice(tokens[nameIndex]!.start, tokens[next - 1]!.end));
  const listed = tokens.slice(next, tokens.indexOf(values));
  const names = listed
    .slice(
      1,
      listed.findIndex((token) => isSymbol(token, ")")),
    )
    .filter(isName);
  const columns = isSymbol(listed[0], "(")
    ? names.map(({ text: name }) => all.find((each) => isSameName(each.name, name)))
    : all;
  for (const row of itemsOf(tokens.slice(tokens.indexOf(values) + 1))) {
    const items = itemsOf(row.slice(1, row.indexOf(outermost(row)[1]!)));
    for (const [i, [token, more]] of items.entries())
      if (token !== undefined && more === undefined && mayDiffer(token))
        respell(token, columns[i]?.type ?? "");
  }
  return edited(text, edits);
}

function literalOf(value: string, type: string): string {
  const escaped = (_: string, prefix: string, digits: string) =>
    digits.replace(/../g, (pair) => prefix + pair);
  // Within an array the backslash is doubled.
  const bytes = type.startsWith("BLOB") ? value.replace(/(\\+x)((?:[\da-f]{2})*)/gi, escaped) : value;
  return type.endsWith("]") ? listText(bytes) : bytes;
}

/** Turns PostgreSQL's text of an array, such as `{a,"b c"}`, into the engine's text of a list. */
export function listText(array: string): string {
  return array.replace(/"(?:[^"\\]|\\.)*"|[{}]|[^{},"\s](?:[^{},"]*[^{},"\s])?/gs, (part) => {
    if (part === "{" || part === "}") return part === "{" ? "[" : "]";
    return part.startsWith('"') || /^null$/i.test(part) ? part : `"${part}"`;
  });
}
