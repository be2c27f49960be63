/** Recognizes the defaults whose values the store generates. Any other one has to be a constant. */
import { isSymbol, nameAt, type Token, tokensOf } from "../text/tokens.ts";
import type { ColumnDefault, Path } from "./definition.ts";
import { engineExpression } from "./postgres-types.ts";

const NOW = String.raw`(?:now|(?:transaction|statement|clock|get_current)_timestamp)\(\)|(?:current_|local)timestamp(?:\(\d\))?`;

/** The patterns match an expression in lower case, without spaces, casts and outer parentheses. */
const GENERATED: readonly (readonly [RegExp, "now" | "today" | "uuidv4" | "uuidv7"])[] = [
  [new RegExp(`^(?:${NOW}|datetime\\('now'\\))$`), "now"],
  // The time zone is always UTC.
  [new RegExp(`^(?:timezone\\('utc',(?:${NOW})\\)|(?:${NOW})attimezone'utc')$`), "now"],
  [/^(?:current_date|today\(\)|date\('now'\))$/, "today"],
  [/^(?:\w+\.)?(?:gen_random_uuid|uuid_generate_v4|uuidv4|uuid)\(\)$/, "uuidv4"],
  [/^uuidv7\(\)$/, "uuidv7"],
];

const CAST =
  /::(?:text|varchar|charactervarying|regclass|uuid|date|timestamp(?:tz|(?:\(\d\))?with(?:out)?timezone)?)(?:\(\d+\))?/g;

export function parseDefault(text: string, tokens: readonly Token[]): ColumnDefault {
  const spelled = tokens.map(({ start, end }) => text.slice(start, end).toLowerCase()).join("");
  const bare = spelled.replace(CAST, "").replace(/^(\(*)(.*)$/s, (_, open: string, rest: string) => {
    return rest.endsWith(")".repeat(open.length)) ? rest.slice(0, rest.length - open.length) : open + rest;
  });
  const kind = GENERATED.find(([pattern]) => pattern.test(bare))?.[1];
  if (kind !== undefined) return { kind: kind === "now" && spelled.includes("::date") ? "today" : kind };
  const name = tokens.find((token) => token.kind === "string");
  if (/^(?:pg_catalog\.)?nextval\(\(?'[^']+'\)?\)$/.test(bare))
    return { kind: "sequence", name: pathIn(name!) };
  return { kind: "constant", text: engineExpression(text, tokens) };
}

/** The name that a string holds, as in `nextval('public."User_id_seq"')`. */
export function pathIn({ text }: Token): Path {
  const tokens = tokensOf(text);
  const { parts, next } = nameAt(tokens, 0);
  return parts.length > 0 && next === tokens.length && !isSymbol(tokens.at(-1), ".") ? parts : [text];
}
