/** Replaces parts of a statement. */
import { type Token, tokensOf } from "./tokens.ts";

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

/** The statement with NULL in place of each parameter. */
export function withNullParameters(text: string): string {
  const parameters = tokensOf(text).filter(({ kind }) => kind === "parameter");
  return edited(
    text,
    parameters.map((token) => ({ ...token, text: " NULL " })),
  );
}
