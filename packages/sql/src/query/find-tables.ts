/** Finds the tables that a statement names, and describes them to the engine that binds it. */
import type { MissingTable } from "../engine/protocol.ts";
import type { NamedTable } from "../planner/statement.ts";
import { SqlError } from "../sql-error.ts";
import { definitionOf } from "../tables/columns.ts";
import { isSame, nameIn, refOf } from "../tables/names.ts";
import { similarRef } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { constraintsOf, readShape } from "../tables/table-shape.ts";
import { isSymbol, isWord, nameAt, type Token } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";
import { pathOf, schemaFor } from "./planned-table.ts";

/** Schemas that the engine reserves. */
const TAKEN = ["information_schema", "pg_catalog", "system", "temp"];

function isReserved(parts: readonly string[]): boolean {
  return parts.length > 1 && TAKEN.includes(parts[0]!.toLowerCase());
}

export async function findTable(snapshot: Snapshot, parts: readonly string[]): Promise<NamedTable> {
  if (isReserved(parts)) {
    const better = quotedName(parts.join("/"));
    throw new SqlError(
      "KHONSU_TABLE_ABSENT",
      `The schema ${parts[0]} is the engine's: write ${better} for the key`,
    );
  }
  const written = refOf(parts);
  const exact = await readShape(snapshot, written);
  const ref = exact === undefined ? await similarRef(snapshot, written) : written;
  return { ...nameIn(parts), ref, ...(exact ?? (await readShape(snapshot, ref))!) };
}

export function emptyTables(found: readonly NamedTable[], hasConstraints: boolean): string {
  return found
    .map((table) => {
      const parts = [...table.columns.map(definitionOf), ...(hasConstraints ? constraintsOf(table) : [])];
      return `${schemaFor(table)}CREATE TABLE ${pathOf(table)} (${parts.join(", ")});`;
    })
    .join("\n");
}

export function missingName(
  tokens: readonly Token[],
  { position, name }: MissingTable,
): readonly string[] | undefined {
  const isMeant = (parts: readonly string[]) => [parts[0], parts.at(-1), parts.join(".")].includes(name);
  const at = tokens.findIndex(({ start }) => position !== undefined && start >= position);
  const { parts: atPosition } = nameAt(tokens, at);
  if (isMeant(atPosition)) return atPosition;
  // The position is missing, or too low because the engine has counted a Unicode space as one byte.
  for (let index = Math.max(at, 0); index < tokens.length;) {
    const { next, parts } = nameAt(tokens, index);
    if (isMeant(parts)) return parts;
    index = Math.max(next, index + 1);
  }
  // Within PIVOT the position can be too high.
  const before = tokens.findIndex(
    (_, index) => !isSymbol(tokens[index - 1], ".") && isMeant(nameAt(tokens, index).parts),
  );
  if (before >= 0) return nameAt(tokens, before).parts;
  return atPosition.length > 0 ? atPosition : undefined;
}

/** Adds the tables named after FROM or JOIN. A name that means something else only costs a read. */
export async function addNamedTables(
  snapshot: Snapshot,
  tokens: readonly Token[],
  found: NamedTable[],
): Promise<void> {
  const isListed = (token: Token | undefined) =>
    isWord(token, "with") || isWord(token, "recursive") || isSymbol(token, ",");
  // Among these are all names of common table expressions.
  const own = new Set(tokens.flatMap(({ text }, i) => (isListed(tokens[i - 1]) ? text.toLowerCase() : [])));
  for (const [i, token] of tokens.entries()) {
    if (!(isWord(token, "from") || isWord(token, "join")) || tokens[i + 1]?.kind === "string") continue;
    const { parts } = nameAt(tokens, i + 1);
    if (parts.length === 0 || parts.length > 2 || isReserved(parts)) continue;
    if (parts.length === 1 && own.has(parts[0]!.toLowerCase())) continue;
    const [name, ref] = [nameIn(parts), refOf(parts)];
    if (ref.key === undefined || found.some((table) => isSame(table, name))) continue;
    const shape = await readShape(snapshot, ref);
    if (shape !== undefined) found.push({ ...name, ref, ...shape });
  }
}
