/**
 * The queries that compute the rows of a change. The engine never changes a table (SQ-13):
 *
 * | part of the statement | its query returns                                            |
 * | --------------------- | ------------------------------------------------------------ |
 * | INSERT                | the new rows, with the columns that have no default to take  |
 * | UPDATE, DO UPDATE     | the position and the assigned values of each row that counts |
 * | DELETE                | the positions                                                |
 * | RETURNING             | its expressions, for the rows as they will be stored         |
 *
 * For example, `UPDATE t SET n = n + 1 WHERE id < 5` becomes
 * `SELECT "khonsu:position", CAST(n + 1 AS INTEGER) FROM "khonsu:target" AS t WHERE id < 5`.
 *
 * The engine has already bound the statement as it was written, so its errors have their positions, and a
 * query here never has to refuse what a change does not allow, such as an aggregate in SET.
 */
import type { DataType } from "@khonsu/core/apache-arrow";
import { schemaFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import { checkByteLiterals } from "../planner/byte-literals.ts";
import { joinedBy, positionsNamed, setClauseOf, valuesListOf } from "../planner/change.ts";
import { namesIn, someNode } from "../planner/tree-members.ts";
import { emptyTables } from "../query/find-tables.ts";
import { POSITION } from "../query/inputs.ts";
import { type Plan, treeOf } from "../query/plan.ts";
import type { PlannedTarget } from "../query/planned-table.ts";
import { defaultOf } from "../tables/defaults.ts";
import { positionsIn } from "../tables/table-shape.ts";
import { foldedName, isSameName } from "../text/clauses.ts";
import { withNullParameters } from "../text/edits.ts";
import { castToColumn } from "../text/exact-assignment.ts";
import { allFit, scaleIn, typeFits } from "../values/exact-numeric.ts";
import { quotedName, quotedText } from "../values/quote.ts";
import { NOW, type Query, QueryWriter } from "./query-writer.ts";

/** A column that a statement gives values. */
export interface GivenColumn {
  readonly position: number;
  /** Whether the query returns it. It does not if every row takes a default. */
  readonly isComputed: boolean;
  /** For each row of VALUES, whether it takes the default. The list repeats for further rows. */
  readonly takesDefault: readonly boolean[];
}

export interface Computation {
  readonly query: Query;
  readonly columns: readonly GivenColumn[];
}

export interface ConflictClause {
  /** The positions of the columns of its constraint. Empty if it names none. */
  readonly on: readonly number[];
  /** The columns that a stored row takes from the new one as they are, if the clause does nothing else. */
  readonly copied: readonly number[] | undefined;
  /** Any other DO UPDATE. Its rows have the columns of the stored row, and then those of the new one. */
  readonly update: Computation | undefined;
}

export interface ChangeQueries extends Computation {
  readonly conflict: ConflictClause | undefined;
  readonly returning: Query | undefined;
  /** Whether a run of the statement can depend on an earlier one although they change different rows. */
  readonly runsDepend: boolean;
}

/** Gives the type that the values of a parameter have, by its position. */
type TypeOf = (parameter: number) => DataType | undefined;

/** @throws SqlError */
export async function queriesOf(
  engine: Engine,
  plan: Plan,
  typeOf: TypeOf,
  signal: AbortSignal | undefined,
): Promise<ChangeQueries> {
  const target = plan.target!;
  const root = plan.tree ?? (await treeOf(engine, plan.text, signal))!;
  checkByteLiterals(root, target.table.columns, plan.tables);
  const writer = () => new QueryWriter(engine, plan, root, signal);
  const listed = target.kind === "insert" ? await listedColumns(engine, plan, root, writer(), signal) : [];
  const [rows, conflict, returning] = await Promise.all([
    target.kind === "insert"
      ? newRows(writer(), target, root, listed, typeOf)
      : changedRows(writer(), target, root),
    root.on_conflict_info && conflictClause(writer(), target, root, listed),
    root.returning_list && writer().returning(root.returning_list),
  ]);
  // These queries get the rows of all runs together, and so could have only the values of one.
  const hasOwnValues = [conflict?.update?.query, returning].some((query) =>
    query?.parameters.some((parameter) => parameter !== NOW),
  );
  return {
    ...rows,
    conflict,
    returning,
    runsDepend: hasOwnValues || seesOwnWrites(target, root, rows.query),
  };
}

/** Whether the rows that a run finds can depend on the values that an earlier one has assigned. */
function seesOwnWrites(
  { kind, table, assigned, isReadAgain }: PlannedTarget,
  root: TreeNode,
  query: Query,
): boolean {
  if (isReadAgain) return true;
  const set = setClauseOf(root);
  if (set === undefined) return false;
  if (kind === "insert") {
    const unique = table.constraints.flatMap(({ on }) => positionsIn(table.schemaOfRows, on));
    return positionsNamed(table.columns, assigned).some(
      (position, i) => unique.includes(position) && !isExcluded(set.expressions![i]!, assigned[i]!),
    );
  }
  const conditions = [...joinedBy(root), set.condition ?? {}];
  const compared = namesIn(conditions);
  const hasPosition = someNode(conditions, (node) => node.class === "POSITIONAL_REFERENCE");
  return query.readsWholeRow || hasPosition || assigned.some((name) => compared.has(foldedName(name)));
}

function isExcluded({ column_names: parts = [] }: TreeNode, column: string): boolean {
  return parts.length === 2 && isSameName(parts[0]!, "excluded") && isSameName(parts[1]!, column);
}

/** The positions of the columns to which an INSERT gives its values, in the order of those. */
async function listedColumns(
  engine: Engine,
  { tables, target }: Plan,
  root: TreeNode,
  writer: QueryWriter,
  signal: AbortSignal | undefined,
): Promise<readonly number[]> {
  const { columns } = target!.table;
  const source = root.select_statement?.node;
  if (source === undefined) return [];
  if (root.column_order !== "INSERT_BY_NAME")
    return root.columns === undefined ? [...columns.keys()] : positionsNamed(columns, root.columns);
  const [common, query] = await writer.texts([{ cte_map: root.cte_map! }, source]);
  // Parameters do not affect the names, but can keep the engine from reporting them.
  const text = withNullParameters(`${common} FROM (${query})`);
  const response = await engine.call("plan", { setup: emptyTables(tables, false), text }, signal);
  if ("missing" in response) throw new Error("Invariant: the plan of a statement has all of its tables");
  return positionsNamed(columns, schemaFrom(response.schema).names.map(String));
}

/** The expression for a default that only the engine can read. Undefined for any other default. */
function defaultExpression({ table }: PlannedTarget, position: number): string | undefined {
  const value = defaultOf(table, position);
  return value.kind === "text"
    ? `CAST(${quotedText(value.text)} AS ${table.columns[position]!.type})`
    : undefined;
}

/**
 * The values for some columns in some rows, each cast to the type of its column.
 *
 * @param texts those of the values other than DEFAULT, row by row
 * @returns the expressions of each row, without the columns that the query need not return
 */
function castValues(
  target: PlannedTarget,
  positions: readonly number[],
  rows: readonly (readonly TreeNode[])[],
  texts: Iterator<string>,
  fits: (value: TreeNode, position: number) => boolean = () => false,
): { readonly columns: readonly GivenColumn[]; readonly values: readonly (readonly string[])[] } {
  const defaults = positions.map((position) => defaultExpression(target, position));
  const columns = positions.map((position, i): GivenColumn => {
    const takesDefault = rows.map((row) => isDefault(row[i]) && defaults[i] === undefined);
    return { position, isComputed: takesDefault.includes(false), takesDefault };
  });
  const values = rows.map((row) =>
    columns.flatMap(({ position, isComputed }, i) => {
      if (isDefault(row[i])) return isComputed ? (defaults[i] ?? "NULL") : [];
      const column = target.table.columns[position]!;
      const unchecked = column.isExact && fits(row[i]!, position);
      return castToColumn(unchecked ? { ...column, isExact: false } : column, texts.next().value);
    }),
  );
  return { columns, values };
}

/** A column that an INSERT does not list has no node. */
function isDefault(value: TreeNode | undefined): boolean {
  return value === undefined || value.class === "DEFAULT";
}

async function newRows(
  writer: QueryWriter,
  target: PlannedTarget,
  root: TreeNode,
  listed: readonly number[],
  typeOf: TypeOf,
): Promise<Computation> {
  const { columns, schemaOfRows } = target.table;
  const omitted = [...schemaOfRows.fields.keys()].filter((position) => !listed.includes(position));
  const common = { cte_map: root.cte_map! };
  const source = root.select_statement?.node;
  const rows = source === undefined ? [[]] : valuesListOf(source);
  const rest = castValues(target, omitted, [[]], [].values());
  // The last column keeps the number of rows if all others take defaults.
  const select = (first: readonly string[]) => `SELECT ${[...first, ...rest.values[0]!, "true"].join(", ")}`;
  if (rows === undefined) {
    const [head, query] = await writer.texts([common, source!]);
    const names = listed.map((_, i) => quotedName(`khonsu:${i}`));
    const values = listed.map((position, i) => castToColumn(columns[position]!, names[i]!, head! + query!));
    const given = listed.map((position) => ({ position, isComputed: true, takesDefault: [false] }));
    const text = `${head}${select(values)} FROM (${query}) AS "khonsu:source"(${names.join(", ")})`;
    return { query: writer.query(text), columns: [...given, ...rest.columns] };
  }
  const [head, ...texts] = await writer.texts([common, ...rows.flat().filter((value) => !isDefault(value))]);
  // The engine takes milliseconds to bind the check of a NUMERIC, which the many values of one INSERT avoid.
  const fits = (value: TreeNode, position: number): boolean => {
    const scale = scaleIn(columns[position]!.type)!;
    // A cast to a decimal adds no digit.
    const { literal } = /^decimal$/i.test(value.type_expr?.type_name ?? "") ? value.child! : value;
    if (literal?.kind === "STRING") return allFit(literal.text ?? "", scale);
    const type = value.class === "PARAMETER" ? typeOf(writer.positionOf(value)) : undefined;
    return type !== undefined && typeFits(type, scale);
  };
  // VALUES alone would give the values of a column one type, and could round some for that.
  const given = castValues(target, listed, rows, texts.values(), fits);
  const list = given.values.map((row) => `(${row.join(", ")})`).join(", ");
  const hasValues = given.columns.some(({ isComputed }) => isComputed);
  const text = hasValues
    ? `${select(["*"])} FROM (VALUES ${list})`
    : `${select([])} FROM range(${rows.length})`;
  return { query: writer.query(head + text), columns: [...given.columns, ...rest.columns] };
}

/** The query of an UPDATE, a DELETE or DO UPDATE. */
async function changedRows(writer: QueryWriter, target: PlannedTarget, root: TreeNode): Promise<Computation> {
  const set = setClauseOf(root);
  const assigned = set?.expressions ?? [];
  const condition = (set ?? root).condition;
  const isUpsert = target.kind === "insert";
  const { head, from, where, values } = await writer.onTarget({
    common: isUpsert ? {} : { cte_map: root.cte_map! },
    joined: joinedBy(root),
    condition,
    values: assigned.filter((value) => !isDefault(value)),
  });
  const positions = positionsNamed(target.table.columns, target.assigned);
  const given = castValues(target, positions, [assigned], values.values());
  // A row changes once, however many rows of the other tables match it.
  const distinct = joinedBy(root).length === 0 ? "" : `DISTINCT ON (${POSITION}) `;
  const order = target.returns && !isUpsert ? ` ORDER BY ${POSITION}` : "";
  const list = [POSITION, ...given.values[0]!].join(", ");
  const text = `${head}SELECT ${distinct}${list} FROM ${from}${where}${order}`;
  return { query: writer.query(text), columns: given.columns };
}

async function conflictClause(
  writer: QueryWriter,
  target: PlannedTarget,
  root: TreeNode,
  listed: readonly number[],
): Promise<ConflictClause> {
  const { table, assigned, onConflict } = target;
  const on = positionsNamed(table.columns, root.on_conflict_info!.indexed_columns ?? []);
  const set = setClauseOf(root);
  if (set === undefined)
    return { on, copied: onConflict === "replace" ? listed : undefined, update: undefined };
  if (set.condition === undefined && set.expressions!.every((value, i) => isExcluded(value, assigned[i]!)))
    return { on, copied: positionsNamed(table.columns, assigned), update: undefined };
  return { on, copied: undefined, update: await changedRows(writer, target, root) };
}
