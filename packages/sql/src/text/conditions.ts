/**
 * The comparisons of columns with constants that every row of a statement's result must meet. Only plain
 * statements that read one table once have any: the engine still applies the whole condition (SQ-4).
 */
import { isName, isSameName, outermost, tableAt, withoutEnd } from "./clauses.ts";
import { type Constant, ConstantReader } from "./constants.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

export interface Condition {
  readonly column: string;
  /** Bounds are inclusive, whatever the operator. */
  readonly kind: "in" | "from" | "to";
  readonly constants: readonly Constant[];
}

const AFTER_WHERE = ["group", "order", "limit", "offset", "having", "window", "qualify", "returning"];
/** Words that read a table again, or that depend on the rows before the condition. */
const NOT_PLAIN = [
  ..."with union intersect except table sample summarize describe show".split(" "),
  ..."pivot pivot_wider unpivot pivot_longer".split(" "),
];

export function conditionsOf(text: string, all: readonly Token[]): readonly Condition[] {
  const tokens = withoutEnd(all);
  if (!isPlain(tokens) || tokens.some((token) => isWord(token, "join"))) return [];
  const isUpdate = isWord(tokens[0], "update");
  const table = tableAt(tokens, isUpdate ? 1 : tokens.findIndex((token) => isWord(token, "from")) + 1);
  if (!isWord(tokens[table.next], isUpdate ? "set" : "where")) return [];
  const reader = new ConditionReader(text, tokens, table.alias ?? table.parts.at(-1)!);
  return whereTerms(tokens).flatMap((term) => reader.read(term));
}

/** Whether only one FROM, or the target of UPDATE, names the tables of the statement. */
export function isPlain(tokens: readonly Token[]): boolean {
  const count = (word: string) => tokens.filter((token) => isWord(token, word)).length;
  return (
    isWord(tokens[0], "select", "from", "update", "delete") &&
    count("select") === (isWord(tokens[0], "select") ? 1 : 0) &&
    count("from") === (isWord(tokens[0], "update") ? 0 : 1) &&
    !tokens.some((token) => isWord(token, ...NOT_PLAIN))
  );
}

/** The parts of the WHERE clause that must all hold. */
export function whereTerms(tokens: readonly Token[]): readonly (readonly Token[])[] {
  const top = outermost(tokens);
  const where = top.findIndex((token) => isWord(token, "where"));
  // Some of the words that end the clause can also be names, so OR counts anywhere after WHERE.
  if (where < 0 || top.slice(where).some(isAlternative)) return [];
  const end = top.find((token, i) => i > where && isWord(token, ...AFTER_WHERE));
  return termsOf(tokens.slice(tokens.indexOf(top[where]!) + 1, end && tokens.indexOf(end)));
}

/** Whether an AND beside this token may bind less than the whole condition. */
export function isAlternative(token: Token): boolean {
  return isWord(token, "or", "case", "lambda");
}

/** The parts between the ANDs of a condition that has no alternative. */
export function termsOf(condition: readonly Token[]): readonly (readonly Token[])[] {
  const separators = new Set<Token>();
  let isBetween = false;
  for (const token of outermost(condition)) {
    if (isWord(token, "between")) isBetween = true;
    else if (isBetween && isWord(token, "and")) isBetween = false;
    else if (isWord(token, "and")) separators.add(token);
  }
  return split(condition, (token) => separators.has(token));
}

const KINDS: Readonly<Record<string, Condition["kind"]>> = {
  "=": "in",
  "==": "in",
  ">": "from",
  ">=": "from",
  "<": "to",
  "<=": "to",
};

export class ConditionReader {
  readonly #table: string;
  readonly #constants: ConstantReader;

  constructor(text: string, tokens: readonly Token[], table: string) {
    this.#table = table;
    this.#constants = new ConstantReader(text, tokens);
  }

  /** @param term the tokens between two ANDs */
  read(term: readonly Token[]): readonly Condition[] {
    const isQualified = isName(term[0]) && isSameName(term[0].text, this.#table) && isSymbol(term[1], ".");
    const [name, ...rest] = term.slice(isQualified ? 2 : 0);
    if (!isName(name) || isWord(name, "null", "true", "false", "not")) return [];
    const condition = (kind: Condition["kind"] | undefined, parts: readonly (readonly Token[])[]) => {
      const constants = parts.flatMap((part) => this.#constant(part) ?? []);
      return kind && constants.length === parts.length ? [{ column: name.text, kind, constants }] : [];
    };
    if (isWord(rest[0], "in") && isSymbol(rest[1], "(") && isSymbol(rest.at(-1), ")"))
      return condition(
        "in",
        split(rest.slice(2, -1), (token) => isSymbol(token, ",")),
      );
    if (isWord(rest[0], "between")) {
      const [low = [], high = []] = split(rest.slice(1), (token) => isWord(token, "and"));
      const both = [...condition("from", [low]), ...condition("to", [high])];
      return both.length === 2 ? both : [];
    }
    if (rest[0]?.kind !== "symbol") return [];
    const length = isSymbol(rest[1], "=") ? 2 : 1;
    return condition(KINDS[rest[0].text + (length === 2 ? "=" : "")], [rest.slice(length)]);
  }

  #constant(tokens: readonly Token[]): Constant | undefined {
    const found = this.#constants.at(tokens, 0);
    return found?.next === tokens.length ? found.constant : undefined;
  }
}

function split(tokens: readonly Token[], isSeparator: (token: Token) => boolean): readonly Token[][] {
  const parts: Token[][] = [[]];
  for (const token of tokens) {
    if (isSeparator(token)) parts.push([]);
    else parts.at(-1)!.push(token);
  }
  return parts;
}
