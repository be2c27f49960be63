/** Finds the parts of an INSERT with ON CONFLICT or OR IGNORE. The engine has accepted the statement. */
import { itemsOf, outermost, tableAt } from "./clauses.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

export interface ConflictClause {
  /** The index of ON; the number of tokens for OR IGNORE. */
  readonly index: number;
  /** The columns of the constraint that it names; empty if it applies to all constraints. */
  readonly columns: readonly string[];
  /** The list after DO UPDATE SET; empty for DO NOTHING. */
  readonly assignments: readonly Token[];
  /** The condition of DO UPDATE, if it has one. */
  readonly condition: readonly Token[];
}

/**
 * @param top the outermost tokens of a statement
 * @returns the index of ON CONFLICT among them, or -1. A join can also be ON a table with that name.
 */
export function conflictIndex(top: readonly Token[]): number {
  return top.findIndex(
    (token, i) =>
      isWord(token, "on") &&
      isWord(top[i + 1], "conflict") &&
      (isSymbol(top[i + 2], "(") || isWord(top[i + 2], "do", "on", "where")),
  );
}

/** @param tokens those of the statement without RETURNING */
export function conflictClause(tokens: readonly Token[]): ConflictClause {
  const top = outermost(tokens);
  const on = conflictIndex(top);
  if (on < 0) return { index: tokens.length, columns: [], assignments: [], condition: [] };
  const indexOf = (word: string) => {
    const found = top.find((token, i) => i > on && isWord(token, word) && !isSymbol(top[i - 1], "."));
    return found === undefined ? tokens.length : tokens.indexOf(found);
  };
  const [index, set, where] = [tokens.indexOf(top[on]!), indexOf("set"), indexOf("where")];
  const list = isSymbol(top[on + 2], "(") ? tokens.slice(index + 3, tokens.indexOf(top[on + 3]!)) : [];
  return {
    index,
    columns: itemsOf(list).flatMap(([name]) => name?.text ?? []),
    assignments: tokens.slice(set + 1, where),
    condition: tokens.slice(where + 1),
  };
}

/** @param tokens those of an INSERT up to ON CONFLICT */
export function insertsOneRow(tokens: readonly Token[], nameIndex: number): boolean {
  const rest = outermost(tokens.slice(tableAt(tokens, nameIndex).next));
  const source = isSymbol(rest[0], "(") ? rest.slice(2) : rest;
  return source.length === 3 && isWord(source[0], "values");
}
