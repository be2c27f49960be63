/** The literals of a statement, and how to read those of another one with the same form. */
import type { Literal } from "../text/literals.ts";
import { parseNumber, type Scalar } from "../values/scalar.ts";

interface Entry extends Literal {
  readonly isNegative: boolean;
  readonly location: number | undefined;
}

/** Undefined if the engine has to read one of them. */
export type LiteralReader = (literals: readonly Literal[]) => readonly Scalar[] | undefined;

export function scalarOf({ isString, text }: Literal): Scalar | undefined {
  return isString ? { kind: "text", value: text } : parseNumber(text);
}

export class LiteralList {
  readonly values: Scalar[] = [];
  readonly #entries: Entry[] = [];

  /**
   * @param literal as the parse tree has it, in which a number has its sign
   * @returns its index, or undefined if only the engine can read it
   */
  add(literal: Literal, location: number | undefined): number | undefined {
    const value = scalarOf(literal);
    if (value === undefined) return undefined;
    const { isString, text } = literal;
    const isNegative = !isString && text.startsWith("-");
    this.#entries.push({ isString, text: isNegative ? text.slice(1) : text, isNegative, location });
    return this.values.push(value) - 1;
  }

  /**
   * Undefined unless these are all literals of the statement. Any other one, such as the position in
   * `ORDER BY 2`, has an effect on the plan.
   *
   * @param written those of the statement's text, in order
   */
  readerFor(written: readonly Literal[]): LiteralReader | undefined {
    const entries = this.#entries;
    const locations = new Set(entries.map(({ location }) => location).filter(Number.isSafeInteger));
    if (locations.size !== entries.length || entries.length !== written.length) return undefined;
    const inText = entries.toSorted((a, b) => a.location! - b.location!);
    if (
      inText.some(({ isString, text }, i) => isString !== written[i]!.isString || text !== written[i]!.text)
    )
      return undefined;
    const positionOf = new Map(inText.map((entry, position) => [entry, position]));
    const origins = entries.map((entry) => ({
      position: positionOf.get(entry)!,
      isNegative: entry.isNegative,
    }));
    return (literals) => {
      const values = origins.map(({ position, isNegative }) => {
        const literal = literals[position]!;
        return scalarOf(isNegative ? { ...literal, text: `-${literal.text}` } : literal);
      });
      return values.includes(undefined) ? undefined : (values as Scalar[]);
    };
  }
}
