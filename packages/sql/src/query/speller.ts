/**
 * Turns parts of a statement's parse tree back into text, from which the queries of a change are composed.
 * The engine spells them, so each part means what it meant in the statement. The exceptions are the
 * operations that have to give PostgreSQL's result or fail (SQ-27).
 */
import type { Engine } from "../engine/engine.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import { checkByteLiterals } from "../planner/byte-literals.ts";
import type { NamedTable } from "../planner/statement.ts";
import { rewritten, someNode } from "../planner/tree-members.ts";
import { DIVIDE, MACRO_SCHEMA, WITHIN_LENGTH } from "../values/macros.ts";
import { quotedText } from "../values/quote.ts";

const ONE: TreeNode = { class: "CONSTANT", type: "VALUE_CONSTANT", literal: { kind: "INTEGER", text: "1" } };
const SELECT_ONE: TreeNode = {
  type: "SELECT_NODE",
  cte_map: {},
  select_list: [ONE],
  from_table: { type: "EMPTY" },
  aggregate_handling: "STANDARD_HANDLING",
};

/**
 * The texts of some parts, in one request. A part is an expression with its alias, a query, a table of FROM,
 * or a node that has only `cte_map`, whose text is the WITH clause.
 */
export async function spell(
  engine: Engine,
  parts: readonly TreeNode[],
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const simple = parts.map(simpleTextOf);
  const others = parts.filter((_, i) => simple[i] === undefined);
  const queries = others.map((part) => rewritten(queryAround(part), guarded));
  const trees = JSON.stringify(queries.map((node) => ({ statements: [{ node }] })));
  const texts = others.length === 0 ? [] : await engine.call("spell", { trees }, signal);
  let next = 0;
  return simple.map((text, i) => text ?? partIn(texts[next++]!, parts[i]!));
}

/** Most of the many values of an INSERT need no request. */
function simpleTextOf(part: TreeNode): string | undefined {
  const { alias, identifier, literal, type, cte_map: common } = part;
  if (type === undefined && common?.map === undefined) return "";
  if (alias !== undefined) return undefined;
  if (identifier !== undefined) return `$${identifier}`;
  if (literal?.kind === "STRING") return quotedText(literal.text ?? "");
  if (literal?.kind === "NULL_LITERAL") return "NULL";
  return ["INTEGER", "NUMERIC", "BOOLEAN"].includes(literal?.kind ?? "") ? literal!.text : undefined;
}

function queryAround(part: TreeNode): TreeNode {
  if (part.class !== undefined) return { ...SELECT_ONE, select_list: [part] };
  if (part.type === undefined) return { ...SELECT_ONE, ...part };
  return part.cte_map === undefined ? { ...SELECT_ONE, from_table: part } : part;
}

/** The reverse of `queryAround`. */
function partIn(query: string, part: TreeNode): string {
  if (part.class !== undefined) return query.slice("SELECT ".length);
  if (part.type === undefined) return query.slice(0, -"SELECT 1".length);
  return part.cte_map === undefined ? query.slice("SELECT 1 FROM ".length) : query;
}

/**
 * The text of a query whose values are stored, with the checks of a change. Undefined if it needs none.
 *
 * @throws SqlError `KHONSU_SQL_INVALID`
 */
export async function guardedQuery(
  engine: Engine,
  query: TreeNode,
  tables: readonly NamedTable[],
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  checkByteLiterals(query, [], tables);
  return someNode(query, (node) => guarded(node) !== node)
    ? (await spell(engine, [query], signal))[0]
    : undefined;
}

function guarded(node: TreeNode): TreeNode {
  const { alias, arguments: operands = [], function_name: name, type_expr: type } = node;
  if (name === "/" && operands.length === 2)
    return macroCall(
      DIVIDE,
      operands.map(({ expression }) => expression),
      alias,
    );
  const length = type?.type_name === "VARCHAR" ? type.children?.[0] : undefined;
  if (length === undefined) return node;
  const { alias: _, ...cast } = node;
  return macroCall(WITHIN_LENGTH, [cast, length], alias);
}

function macroCall(name: string, operands: readonly TreeNode[], alias: string | undefined): TreeNode {
  return {
    class: "FUNCTION",
    type: "FUNCTION",
    ...(alias !== undefined && { alias }),
    function_name: name,
    qualified_name: { path: [...MACRO_SCHEMA, name] },
    order_bys: { type: "ORDER_MODIFIER" },
    arguments: operands.map((expression) => ({ expression })),
  };
}
