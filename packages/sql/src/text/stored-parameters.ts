/** Finds the parameters of a change whose values can end up in a column, as opposed to being compared. */
import { isSymbol, isWord, type Token } from "./tokens.ts";

const CONDITIONS = ["where", "on", "having", "qualify", "when", "returning"];
const VALUES = ["select", "set", "values", "then", "else"];

/** @returns their names, which are numbers for `?` */
export function storedParameters(tokens: readonly Token[]): readonly string[] {
  const stored: string[] = [];
  /** For each open bracket, whether its current clause is a condition. */
  const inCondition = [false];
  let highest = 0;
  for (const token of tokens) {
    const depth = inCondition.length - 1;
    if (isSymbol(token, "(")) inCondition.push(inCondition[depth]!);
    else if (isSymbol(token, ")") && depth > 0) inCondition.pop();
    // CASE is a bracket too, so that its THEN does not end an enclosing condition.
    else if (isWord(token, "case")) inCondition.push(inCondition[depth]!);
    else if (isWord(token, "end") && depth > 0) inCondition.pop();
    else if (isWord(token, ...CONDITIONS)) inCondition[depth] = true;
    else if (isWord(token, ...VALUES)) inCondition[depth] = inCondition[depth - 1] ?? false;
    else if (token.kind === "parameter") {
      const name = token.text.slice(1) || String(highest + 1);
      highest = Math.max(highest, Number(name) || 0);
      if (!inCondition[depth]) stored.push(name);
    }
  }
  return stored;
}
