/** Translates the expressions of the parse tree to operands and conditions. */
import {
  Bool,
  DataType,
  DateDay,
  Field,
  Int16,
  Int32,
  Int64,
  Timestamp,
  TimestampMicrosecond,
  TimeUnit,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { LOGICAL_TYPE } from "@khonsu/core/internal";
import type { TreeNode } from "../engine/parse-tree.ts";
import { foldedName } from "../text/clauses.ts";
import { domainOf } from "../values/cells.ts";
import { valueTypeOf } from "../values/scalar.ts";
import type { LiteralList } from "./literal-list.ts";
import {
  type ColumnRef,
  type Condition,
  type Constant,
  columnsIn,
  isConstant,
  type Operand,
  type Operator,
  suits,
  type Unknown,
  unknown,
} from "./statement.ts";
import { otherMember } from "./tree-members.ts";

/** Resolves the name of a column. Undefined if no table has it, and null if its meaning is not certain. */
export type Scope = (parts: readonly string[]) => ColumnRef | undefined | null;

const OPERATORS: ReadonlyMap<string | undefined, Operator> = new Map([
  ["COMPARE_EQUAL", "="],
  ["COMPARE_NOTEQUAL", "<>"],
  ["COMPARE_LESSTHAN", "<"],
  ["COMPARE_LESSTHANOREQUALTO", "<="],
  ["COMPARE_GREATERTHAN", ">"],
  ["COMPARE_GREATERTHANOREQUALTO", ">="],
  ["COMPARE_DISTINCT_FROM", "is distinct"],
  ["COMPARE_NOT_DISTINCT_FROM", "is not distinct"],
]);

type Operators = Readonly<Record<Operator, Operator>>;

/** The engine orders all values, including NaN, so one of each pair holds unless an operand is null. */
const NEGATED: Operators = {
  "=": "<>",
  "<>": "=",
  "<": ">=",
  "<=": ">",
  ">": "<=",
  ">=": "<",
  "is distinct": "is not distinct",
  "is not distinct": "is distinct",
};

const castTo = (names: string, type: DataType, logical?: string) =>
  names
    .split(", ")
    .map(
      (name) =>
        [name, new Field(name, type, true, new Map(logical ? [[LOGICAL_TYPE, logical]] : []))] as const,
    );

const CAST_TYPES: ReadonlyMap<string | undefined, Field> = new Map([
  ...castTo("boolean, bool", new Bool()),
  ...castTo("smallint, int2", new Int16()),
  ...castTo("integer, int4", new Int32()),
  ...castTo("bigint, int8", new Int64()),
  ...castTo("varchar, text", new Utf8()),
  ...castTo("uuid", new Utf8(), "UUID"),
  ...castTo("json", new Utf8(), "JSON"),
  ...castTo("date", new DateDay()),
  ...castTo("timestamp", new TimestampMicrosecond()),
  ...castTo("timestamptz, timestamp with time zone", new Timestamp(TimeUnit.MICROSECOND, "UTC")),
]);

/** Names that are values unless a column has them. */
const TIMES: ReadonlyMap<string, Constant> = new Map([
  ["current_timestamp", { kind: "now" }],
  ["current_date", { kind: "today" }],
]);

const TRUE: Constant = { kind: "fixed", value: { kind: "boolean", value: true } };

export class ExpressionBinder {
  readonly #scope: Scope;
  readonly #parameters: ReadonlyMap<string, number>;
  readonly #literals: LiteralList;

  /** @param parameters the positions of their values, by their folded names */
  constructor(scope: Scope, parameters: ReadonlyMap<string, number>, literals: LiteralList) {
    this.#scope = scope;
    this.#parameters = parameters;
    this.#literals = literals;
  }

  condition(node: TreeNode, isNegated = false): Condition {
    const children = node.children ?? [];
    const all = (parts: readonly Condition[]): Condition => ({ kind: isNegated ? "or" : "and", parts });
    const any = (parts: readonly Condition[]): Condition => ({ kind: isNegated ? "and" : "or", parts });
    const compare = (left: Operand, operator: Operator, right: Operand): Condition => ({
      kind: "compare",
      operator: isNegated ? NEGATED[operator] : operator,
      left,
      right,
    });
    const isIn = (operand: Operand, items: readonly Operand[]): Condition =>
      items.every(isConstant)
        ? { kind: "in", isNegated, operand, items }
        : (mixedTypes(operand, items) ?? any(items.map((item) => compare(operand, "=", item))));
    const operator = node.class === "COMPARISON" ? OPERATORS.get(node.type) : undefined;
    if (operator !== undefined) return compare(this.operand(node.left!), operator, this.operand(node.right!));
    switch (node.type) {
      case "CONJUNCTION_AND":
        return all(children.map((child) => this.condition(child, isNegated)));
      case "CONJUNCTION_OR":
        return any(children.map((child) => this.condition(child, isNegated)));
      case "OPERATOR_NOT":
        return this.condition(children[0]!, !isNegated);
      case "OPERATOR_IS_NULL":
        return { kind: "null", isNegated, operand: this.operand(children[0]!) };
      case "OPERATOR_IS_NOT_NULL":
        return { kind: "null", isNegated: !isNegated, operand: this.operand(children[0]!) };
      case "COMPARE_BETWEEN": {
        const [value, low, high] = [node.input!, node.lower!, node.upper!].map((each) => this.operand(each));
        return (
          mixedTypes(value!, [low!, high!]) ??
          all([compare(value!, ">=", low!), compare(value!, "<=", high!)])
        );
      }
      case "COMPARE_IN": {
        const [operand, ...items] = children.map((child) => this.operand(child));
        return isIn(operand!, items);
      }
      case "SUBQUERY": {
        const items = this.#itemsOfAny(node);
        return items === undefined ? unknown("a subquery") : isIn(this.operand(node.child!), items);
      }
    }
    const operand = this.operand(node);
    if (operand.kind === "unknown") return operand;
    return isBoolean(operand) ? compare(operand, "=", TRUE) : unknown("a condition that needs a cast");
  }

  operand(node: TreeNode): Operand {
    switch (node.class) {
      case "COLUMN_REF": {
        const name = node.column_names!.join(".");
        const column = this.#scope(node.column_names!);
        const time = column === undefined ? TIMES.get(name.toLowerCase()) : undefined;
        return column ?? time ?? unknown(`the name ${name}`);
      }
      case "CONSTANT":
        return this.#literal(node, node.query_location);
      case "PARAMETER": {
        const index = this.#parameters.get(foldedName(node.identifier!));
        return index === undefined ? unknown("a parameter") : { kind: "parameter", index };
      }
      case "CAST":
        return this.#cast(node);
      case "FUNCTION":
        return this.#call(node);
      default:
        return unknown(node.class === "SUBQUERY" ? "a subquery" : `an expression of the kind ${node.type}`);
    }
  }

  #literal({ literal }: TreeNode, location: number | undefined): Operand {
    const { kind, text = "" } = literal ?? {};
    if (kind === "NULL_LITERAL") return { kind: "fixed", value: null };
    if (kind === "BOOLEAN") return { kind: "fixed", value: { kind: "boolean", value: text === "true" } };
    const isKnown = kind === "STRING" || kind === "INTEGER" || kind === "NUMERIC";
    const index = isKnown ? this.#literals.add({ isString: kind === "STRING", text }, location) : undefined;
    return index === undefined ? unknown(`the literal ${text.slice(0, 60)}`) : { kind: "literal", index };
  }

  #cast(node: TreeNode): Operand {
    const { child } = node;
    const field = otherMember(node, "child", "type_expr") ? undefined : fieldOfType(node.type_expr);
    // In `DATE '2026-02-28'` only the cast has a location.
    const isPrefix = child!.class === "CONSTANT" && !Number.isSafeInteger(child!.query_location);
    const operand = isPrefix ? this.#literal(child!, node.query_location) : this.operand(child!);
    if (operand.kind === "unknown") return operand;
    if (field !== undefined && isConstant(operand)) return { kind: "cast", operand, field };
    // IS TRUE adds such a cast.
    return DataType.isBool(field?.type) && isBoolean(operand) ? operand : unknown("a cast");
  }

  #call(node: TreeNode): Operand {
    const { name, values } = callOf(node) ?? {};
    if (name === "now" && values!.length === 0) return { kind: "now" };
    if ((name !== "+" && name !== "-" && name !== "*") || values!.length !== 2)
      return unknown(`the function ${node.function_name}`);
    return {
      kind: "arithmetic",
      operator: name,
      left: this.operand(values![0]!),
      right: this.operand(values![1]!),
    };
  }

  /** The parser turns `= ANY(list)` into `= ANY(SELECT unnest(list))`. */
  #itemsOfAny(node: TreeNode): readonly Operand[] | undefined {
    const query = node.subquery!.node;
    const isAny = node.subquery_type === "ANY" && node.comparison_type === "COMPARE_EQUAL";
    if (!isAny || !isPlainSelect(query) || query.from_table?.type !== "EMPTY") return undefined;
    const [item, other] = query.select_list!;
    const call = other === undefined ? callOf(item!) : undefined;
    const list = call?.name === "unnest" && call.values.length === 1 ? call.values[0]! : undefined;
    const isCast = list?.type_expr?.type_name === "list" && !otherMember(list, "child", "type_expr");
    const field = isCast ? fieldOfType(list.type_expr!.children![0]) : undefined;
    const value = field === undefined ? list : list!.child;
    const parameter = value?.class === "PARAMETER" ? this.operand(value) : undefined;
    if (parameter?.kind === "parameter") return [{ kind: "items", index: parameter.index, field }];
    // The items of a list get one type before they are compared, so text would not be cast.
    const listed = list && callOf(list);
    const items =
      list?.type === "ARRAY_CONSTRUCTOR"
        ? list.children
        : listed?.name === "list_value"
          ? listed.values
          : undefined;
    if (!items?.every(({ literal }) => literal?.kind === "INTEGER")) return undefined;
    return items.map((each) => this.operand(each));
  }
}

/** Undefined unless the node calls a built-in function with nothing but a list of values. */
export function callOf(
  node: TreeNode,
): { readonly name: string; readonly values: readonly TreeNode[] } | undefined {
  const given = node.arguments ?? [];
  const isPlain =
    node.class === "FUNCTION" &&
    node.qualified_name?.path?.length === 1 &&
    node.order_bys?.orders === undefined &&
    given.every(({ name }) => name === undefined) &&
    !otherMember(node, "function_name", "arguments", "order_bys", "is_operator");
  return isPlain
    ? { name: node.function_name!.toLowerCase(), values: given.map(({ expression }) => expression) }
    : undefined;
}

/** Whether a query has only a select list and FROM. */
export function isPlainSelect(node: TreeNode): boolean {
  return (
    node.type === "SELECT_NODE" &&
    node.cte_map?.map === undefined &&
    node.aggregate_handling === "STANDARD_HANDLING" &&
    !otherMember(node, "cte_map", "select_list", "from_table", "aggregate_handling")
  );
}

/**
 * The engine gives all operands of BETWEEN or IN one type and one collation. They equal separate comparisons
 * only if no operand can affect how the others compare.
 */
function mixedTypes(value: Operand, others: readonly Operand[]): Unknown | undefined {
  const all = [value, ...others];
  const [first, ...columns] = all.flatMap(columnsIn);
  const fits = (operand: Operand) =>
    isConstant(operand)
      ? first === undefined || suits(operand, first.field)
      : operand.kind === "column" || operand === value;
  const isUniform =
    all.every(fits) && columns.every(({ field }) => domainOf(field) === domainOf(first!.field));
  const hasArithmetic = value.kind === "arithmetic" && !others.every(isConstant);
  return (
    all.find((operand) => operand.kind === "unknown") ??
    (isUniform && !hasArithmetic ? undefined : unknown("a comparison that needs a cast"))
  );
}

/** Whether a name is that of a value unless something in the statement has it. */
export function isTimeName(name: string): boolean {
  return TIMES.has(name.toLowerCase());
}

function fieldOfType(type: TreeNode | undefined): Field | undefined {
  return type && !otherMember(type, "type_name") ? CAST_TYPES.get(type.type_name?.toLowerCase()) : undefined;
}

function isBoolean(operand: Operand): boolean {
  if (operand.kind === "fixed") return operand.value === null || operand.value.kind === "boolean";
  return operand.kind === "column" && DataType.isBool(valueTypeOf(operand.field.type));
}
