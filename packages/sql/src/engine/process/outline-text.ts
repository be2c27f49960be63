/** Reduces a statement to a text whose parse tree the engine can serialize. Names keep their positions. */
import { isName, isSameName, outermost, withoutEnd } from "../../text/clauses.ts";
import { type Edit, edited } from "../../text/edits.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../../text/tokens.ts";

/** The tree takes hundreds of bytes for each value, so longer lists lose the items that do not matter. */
const ITEMS_MAX = 1000;
const QUERY_WORDS = "select from table with describe desc summarize show".split(" ");
const PIVOT_WORDS = ["pivot", "pivot_wider"];

/** @param names those whose uses must stay */
export function outlineText(text: string, names: readonly string[]): string {
  const tokens = withoutEnd(tokensOf(text));
  const spelled = new Map<Token, string>(tokens.flatMap((_, i) => staticPivot(tokens, i)));
  for (const token of inLongLists(tokens, names)) spelled.set(token, "");
  // Comments and blanks become spaces, since the engine counts a Unicode space as one byte.
  const edits = tokens.map((token, i): Edit => {
    const start = tokens[i - 1]?.end ?? 0;
    const own = spelled.get(token) ?? text.slice(token.start, token.end);
    return { start, end: token.end, text: own.padStart(token.end - start) };
  });
  return edited(text, edits, 0, tokens.at(-1)?.end);
}

/** Removes the ON clause of the PIVOT that begins at this index: it can turn the statement into several. */
function staticPivot(tokens: readonly Token[], index: number): readonly (readonly [Token, string])[] {
  if (!isWord(tokens[index], ...PIVOT_WORDS)) return [];
  const own: Token[] = [];
  for (let [at, depth] = [index, 0]; at < tokens.length; at++) {
    if (isSymbol(tokens[at], "(")) depth++;
    if (isSymbol(tokens[at], ")") && --depth < 0) break;
    own.push(tokens[at]!);
  }
  const top = outermost(own);
  // After a table, PIVOT has another form, which lists its values.
  const inParentheses = isSymbol(top[1], "(") ? own.slice(2, own.indexOf(top[2]!)) : [];
  if (outermost(inParentheses).some((token) => isWord(token, "for"))) return [];
  const next = top.findIndex(
    (token, i) =>
      isWord(token, "using", "group", "order", "limit", "returning", "union", "intersect", "except") ||
      (isWord(token, "on") && isWord(top[i + 1], "conflict")),
  );
  const on = (next < 0 ? top : top.slice(0, next)).findLast((token) => isWord(token, "on"));
  if (on === undefined) return [];
  const clause = own.slice(own.indexOf(on), next < 0 ? undefined : own.indexOf(top[next]!));
  const removed = clause.map((token) => [token, ""] as const);
  return isWord(top[next], "using") ? removed : [[own[0]!, "FROM"], ...removed];
}

/** The items of long lists that are mere values, with the comma after each. */
function inLongLists(tokens: readonly Token[], names: readonly string[]): readonly Token[] {
  const matters = (token: Token) =>
    isSymbol(token, "#") ||
    isWord(token, ...QUERY_WORDS, ...PIVOT_WORDS, "unpivot", "pivot_longer") ||
    (isName(token) && names.some((name) => isSameName(name, token.text)));
  const isValue = (item: readonly Token[]) =>
    !item.some(matters) &&
    outermost(item).every((token) => !isName(token) || isWord(token, "null", "true", "false"));
  const found: Token[] = [];
  /** For each open bracket, the number of its commas and the index after the last one. */
  const lists = [{ commas: 0, start: 0 }];
  for (const [at, { kind, text }] of tokens.entries()) {
    if (kind !== "symbol") continue;
    if ("([{".includes(text)) lists.push({ commas: 0, start: at + 1 });
    else if (")]}".includes(text) && lists.length > 1) lists.pop();
    else if (text === ",") {
      const list = lists.at(-1)!;
      const item = ++list.commas > ITEMS_MAX ? tokens.slice(list.start, at + 1) : [];
      if (isValue(item)) for (const token of item) found.push(token);
      list.start = at + 1;
    }
  }
  return found;
}
