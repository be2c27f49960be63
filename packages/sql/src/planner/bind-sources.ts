/** Reads the tables of FROM with their joins, and resolves the names of their columns. */
import type { TreeNode } from "../engine/parse-tree.ts";
import { isSame, nameIn } from "../tables/names.ts";
import { isSameName } from "../text/clauses.ts";
import type { ExpressionBinder, Scope } from "./bind-expression.ts";
import {
  type ColumnRef,
  type Condition,
  conjunctsOf,
  type NamedTable,
  type Operand,
  type Source,
} from "./statement.ts";
import { otherMember } from "./tree-members.ts";

interface OpenSource extends Source {
  on: readonly Condition[] | undefined;
  readonly hasAlias: boolean;
  /** The columns that USING merges into those on its left. */
  using: readonly string[];
}

const JOIN_MEMBERS = [
  ..."left right condition using_columns join_type ref_type is_implicit".split(" "),
  // These have a meaning only for another `ref_type`.
  ..."nearest_count nearest_order_type".split(" "),
];

export class SourceList {
  readonly sources: OpenSource[] = [];
  /** Those of the inner joins and of WHERE. */
  readonly conditions: Condition[] = [];
  readonly #tables: readonly NamedTable[];
  readonly #binderFor: (scope: Scope) => ExpressionBinder;

  constructor(tables: readonly NamedTable[], binderFor: (scope: Scope) => ExpressionBinder) {
    this.#tables = tables;
    this.#binderFor = binderFor;
  }

  /** @returns false unless it has only tables, with inner and left joins between them */
  add(node: TreeNode): boolean {
    if (node.type === "BASE_TABLE") return this.#addTable(node);
    const isLeft = node.join_type === "LEFT" && node.right!.type === "BASE_TABLE";
    const isPlain = ["REGULAR", "CROSS"].includes(node.ref_type!) && !otherMember(node, ...JOIN_MEMBERS);
    if (node.type !== "JOIN" || !isPlain || node.alias || !(isLeft || node.join_type === "INNER"))
      return false;
    const first = this.sources.length;
    if (!this.add(node.left!)) return false;
    const right = this.sources.length;
    if (!this.add(node.right!)) return false;
    const { condition, using_columns: using = [] } = node;
    const on = condition ? [...conjunctsOf(this.#binderFor(this.scope(first)).condition(condition))] : [];
    for (const name of using) {
      const [a, b] = [this.scope(first, right)([name]), this.scope(right)([name])];
      if (!a || !b || node.right!.type !== "BASE_TABLE") return false;
      on.push({ kind: "compare", operator: "=", left: a, right: b });
    }
    if (using.length > 0) this.sources[right]!.using = using;
    if (isLeft) this.sources[right]!.on = on;
    else this.conditions.push(...on);
    return true;
  }

  /** Adds the row that DO UPDATE knows as `excluded`. Only that name reaches its columns. */
  addExcluded(): void {
    const { table } = this.sources[0]!;
    const using = table.columns.map(({ name }) => name);
    this.sources.push({ table, name: "excluded", hasAlias: true, on: undefined, using });
  }

  /** Adds WHERE. A left join whose rows with nulls cannot pass it becomes an inner join. */
  restrict(where: TreeNode | undefined): void {
    if (where !== undefined)
      for (const each of conjunctsOf(this.#binderFor(this.scope()).condition(where)))
        this.conditions.push(each);
    // The ON of a join can only name the tables before it.
    for (const [i, source] of [...this.sources.entries()].reverse()) {
      if (source.on === undefined || !this.conditions.some((each) => rejectsNulls(each, i))) continue;
      this.conditions.push(...source.on);
      source.on = undefined;
    }
  }

  /** The columns of the sources from one position up to another. */
  scope(from = 0, to = Number.POSITIVE_INFINITY): Scope {
    return (parts) => {
      const [name, qualifier] = [parts.at(-1)!, parts.slice(0, -1)];
      const found = this.columns(qualifier, from, to).filter(({ source, position }) =>
        isSameName(this.sources[source]!.table.columns[position]!.name, name),
      );
      return found.length > 1 ? null : found[0];
    };
  }

  /** The columns for which `*` stands, with these names before it. */
  columns(qualifier: readonly string[], from = 0, to = Number.POSITIVE_INFINITY): readonly ColumnRef[] {
    return this.sources.flatMap((each, source) => {
      if (source < from || source >= to || !isMeant(each, qualifier)) return [];
      const { columns, schemaOfRows } = each.table;
      const merged = qualifier.length === 0 && source > from ? each.using : [];
      return columns.flatMap(({ name }, position): ColumnRef[] =>
        merged.some((other) => isSameName(other, name))
          ? []
          : [{ kind: "column", source, position, field: schemaOfRows.fields[position]! }],
      );
    });
  }

  #addTable(node: TreeNode): boolean {
    const table = tableNamed(node, this.#tables);
    if (table === undefined || otherMember(node, "table_name", "schema_name")) return false;
    const [name, hasAlias] = [node.alias ?? table.name, node.alias !== undefined];
    this.sources.push({ table, name, hasAlias, on: undefined, using: [] });
    return true;
  }
}

export function tableNamed(node: TreeNode, tables: readonly NamedTable[]): NamedTable | undefined {
  const path = node.qualified_name?.path ?? [];
  return path.length === 1 || path.length === 2
    ? tables.find((table) => isSame(table, nameIn(path)))
    : undefined;
}

function isMeant({ name, hasAlias, table }: OpenSource, qualifier: readonly string[]): boolean {
  if (qualifier.length === 0) return true;
  if (!isSameName(qualifier.at(-1)!, name)) return false;
  return (
    qualifier.length === 1 || (qualifier.length === 2 && !hasAlias && isSameName(qualifier[0]!, table.schema))
  );
}

/** Whether the condition fails if all columns of the source are null. */
function rejectsNulls(condition: Condition, source: number): boolean {
  const isOwn = (operand: Operand) => operand.kind === "column" && operand.source === source;
  switch (condition.kind) {
    case "and":
      return condition.parts.some((part) => rejectsNulls(part, source));
    case "or":
      return condition.parts.every((part) => rejectsNulls(part, source));
    case "compare":
      return !condition.operator.startsWith("is") && (isOwn(condition.left) || isOwn(condition.right));
    case "in":
      // Nothing is in an empty list, not even null.
      return !condition.isNegated && isOwn(condition.operand);
    case "null":
      return condition.isNegated && isOwn(condition.operand);
    default:
      return false;
  }
}
