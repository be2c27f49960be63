/** Replaces parts of a statement. */
import { tableAt } from "./clauses.ts";
import { quotedName } from "./quote.ts";
import { nameAt, type Token } from "./tokens.ts";

export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The text from `start` up to `end`, with those edits that lie in it. Edits must not overlap. */
export function edited(text: string, edits: readonly Edit[], start = 0, end: number = text.length): string {
  const own = edits.filter((edit) => edit.start >= start && edit.end <= end);
  let [result, from] = ["", start];
  for (const edit of own.sort((a, b) => a.start - b.start)) {
    result += text.slice(from, edit.start) + edit.text;
    from = edit.end;
  }
  return result + text.slice(from, end);
}

/** Makes a change write another table, which it still knows by the name of its target. */
export function redirected(tokens: readonly Token[], nameIndex: number, path: string): Edit {
  const { parts, alias } = tableAt(tokens, nameIndex);
  return {
    start: tokens[nameIndex]!.start,
    end: tokens[nameAt(tokens, nameIndex).next - 1]!.end,
    text: alias === undefined ? ` ${path} AS ${quotedName(parts.at(-1)!)} ` : ` ${path} `,
  };
}

/**
 * Gives each parameter its number, so that clauses can change places.
 *
 * @param names those of the statement's parameters, in the order of their values
 */
export function numberedParameters(tokens: readonly Token[], names: readonly string[]): readonly Edit[] {
  const numbers = new Map(names.map((name, i) => [name.toLowerCase(), i + 1]));
  let highest = 0;
  return tokens.flatMap(({ kind, text, start, end }) => {
    if (kind !== "parameter") return [];
    const name = text.slice(1).toLowerCase();
    const number = name === "" ? highest + 1 : (numbers.get(name) ?? Number(name));
    highest = Math.max(highest, number);
    return [{ start, end, text: ` $${number} ` }];
  });
}
