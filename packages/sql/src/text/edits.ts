/** Replaces parts of a statement. */
import { quotedName } from "../values/quote.ts";
import { tableAt } from "./clauses.ts";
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
  for (const edit of own.sort((a, b) => a.start - b.start || a.end - b.end)) {
    result += text.slice(from, edit.start) + edit.text;
    from = edit.end;
  }
  return result + text.slice(from, end);
}

/** Puts texts before and after some tokens, which may have edits of their own. */
export function around(tokens: readonly Token[], before: string, after: string): readonly Edit[] {
  const [{ start }, { end }] = [tokens[0]!, tokens.at(-1)!];
  return [
    { start, end: start, text: before },
    { start: end, end, text: after },
  ];
}

/** The position in the original text for one in the edited text. */
export function positionBefore(edits: readonly Edit[], position: number): number {
  let growth = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    if (position < start + growth + text.length) return Math.min(position - growth, start);
    growth += text.length - (end - start);
  }
  return position - growth;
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
