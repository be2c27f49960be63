/** Replaces the name in ON CONFLICT ON CONSTRAINT, which the engine does not take, by its columns. */

import type { NamedTable } from "../planner/statement.ts";
import { SqlError } from "../sql-error.ts";
import { keyNameOf } from "../tables/rule-text.ts";
import { positionsIn, visibleConstraints } from "../tables/table-shape.ts";
import { insertedNameIndex, isName, isSameName, outermost } from "../text/clauses.ts";
import type { Edit } from "../text/edits.ts";
import { isWord, nameAt, type Token } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";

const PHRASE = ["on", "conflict", "on", "constraint"];

/** Undefined if the statement names no constraint. @throws SqlError */
export async function constraintColumns(
  tokens: readonly Token[],
  findTable: (path: readonly string[]) => Promise<NamedTable>,
): Promise<Edit | undefined> {
  const top = outermost(tokens);
  const at = top.findIndex((_, i) => PHRASE.every((word, j) => isWord(top[i + j], word)));
  const [on, , name] = top.slice(at + 2);
  const nameIndex = at < 0 ? -1 : insertedNameIndex(tokens);
  if (nameIndex < 0 || !isName(name)) return undefined;
  const table = await findTable(nameAt(tokens, nameIndex).parts);
  const { columns, ref, schemaOfRows } = table;
  const found = visibleConstraints(table).find((each) =>
    isSameName(each.name || keyNameOf(ref.key!, schemaOfRows), name.text),
  );
  if (found === undefined) {
    const message = `The table ${JSON.stringify(table.name)} has no primary key or unique constraint ${JSON.stringify(name.text)}`;
    throw new SqlError("KHONSU_SQL_INVALID", message, { position: name.start });
  }
  const names = positionsIn(schemaOfRows, found.on).map((position) => quotedName(columns[position]!.name));
  return { start: on!.start, end: name.end, text: `(${names.join(", ")})` };
}
