/**
 * Refuses text that a change would take for other bytes than PostgreSQL does. There `'\xdead'` has two bytes.
 * In DuckDB an escape has two digits, so it has three: `\xde`, `a` and `d` (SQ-27).
 */
import type { TreeNode } from "../engine/parse-tree.ts";
import { SqlError } from "../sql-error.ts";
import type { Column } from "../tables/columns.ts";
import { foldedName } from "../text/clauses.ts";
import { assignedValuesIn } from "./parameter-roles.ts";
import type { NamedTable } from "./statement.ts";
import { eachNode, namesIn, someNode } from "./tree-members.ts";

const BYTES = /\b(blob|bytea|binary|varbinary)\b/i;

/** A single byte means the same in both. */
export function isHexOfBytes(text: string): boolean {
  return /^\\x\s*[\da-f]{2}[\da-f\s]+$/i.test(text);
}

export function hexRefused(text: string): SqlError {
  const digits = text.length > 42 ? `${text.slice(2, 42)}…` : text.slice(2);
  return new SqlError(
    "KHONSU_SQL_INVALID",
    `The bytes '\\x${digits}' are ambiguous. Write unhex('${digits}'), or pass a Uint8Array.`,
  );
}

/**
 * The tree has no types. So a literal that is not stored as it is counts as bytes if the statement has a cast
 * to bytes, or names such a column.
 *
 * @param columns those of the target
 * @throws SqlError `KHONSU_SQL_INVALID`
 */
export function checkByteLiterals(
  root: TreeNode,
  columns: readonly Column[],
  tables: readonly NamedTable[],
): void {
  const literals = new Set<TreeNode>();
  eachNode(root, (node) => {
    if (node.literal?.kind === "STRING" && isHexOfBytes(node.literal.text ?? "")) literals.add(node);
  });
  if (literals.size === 0) return;
  for (const { position, value } of assignedValuesIn(root, columns)) {
    const isBytes = BYTES.test(columns[position]!.type);
    eachNode(value, (node) => {
      if (isBytes && literals.has(node)) throw hexRefused(node.literal!.text!);
    });
    if (!isBytes) literals.delete(value);
  }
  const names = namesIn(root);
  const hasBytes =
    someNode(root, (node) => BYTES.test(node.type_name ?? "")) ||
    tables.some((table) =>
      table.columns.some(({ name, type }) => BYTES.test(type) && names.has(foldedName(name))),
    );
  const [other] = literals;
  if (hasBytes && other !== undefined) throw hexRefused(other.literal!.text!);
}
