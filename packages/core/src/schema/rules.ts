/** The rules of a table as plain data: defaults, references and checks. They are part of its definition. */

/**
 * A constant of a rule, as JSON. The type of its column gives it its meaning, and text fits every scalar
 * type: `"9007199254740993"`, `"10.50"`, `"2027-01-04 12:00:00"`, or `"\\x00ff"` for bytes. A number is a
 * date or a timestamp in milliseconds.
 */
export type RuleValue =
  null | boolean | number | string | readonly RuleValue[] | { readonly [field: string]: RuleValue };

/** A constant as a program may write it. */
export type Constant = boolean | number | bigint | string | Date;

export type Comparison = "=" | "<>" | "<" | "<=" | ">" | ">=";

/**
 * The condition of a check. As in SQL, a comparison with null is unknown, and only a false condition refuses
 * a row.
 *
 * @typeParam N the names of the columns
 * @typeParam V a constant
 */
export type Condition<N extends string = string, V = Constant> =
  | readonly [N, Comparison, V | { readonly column: N }]
  | readonly [N, "in", readonly (V | null)[]]
  | readonly [N, "is null" | "is not null"]
  | { readonly and: readonly Condition<N, V>[] }
  | { readonly or: readonly Condition<N, V>[] }
  | { readonly not: Condition<N, V> };

/** How a column gets its value if a new row omits it. */
export type DefaultOptions =
  | { readonly kind: "constant"; readonly value: RuleValue }
  /** The current time, for a timestamp or a date. */
  | { readonly kind: "now" }
  /** A new UUID, for a column of text or of 16 bytes. Default: version 7, which sorts by time. */
  | { readonly kind: "uuid"; readonly version?: 4 | 7 | undefined }
  /**
   * The next value of a sequence, for a column of integers. `start` is 1 by default. `name` identifies the
   * sequence in SQL.
   */
  | { readonly kind: "sequence"; readonly start?: number | undefined; readonly name?: string | undefined };

/** A foreign key. A row with a null in `on` refers to nothing. */
export interface ReferenceOptions<N extends string = string> {
  /** The referring columns. */
  readonly on: readonly N[];
  /** The parent table, which may be the same table. */
  readonly table: string;
  /** The columns of the parent's primary key or of one of its unique indexes. Default: its primary key. */
  readonly to?: readonly string[] | undefined;
  /** What the deletion of a parent does to the rows that refer to it. Default: "restrict". */
  readonly onDelete?: "restrict" | "cascade" | "set null" | undefined;
  /** The columns of `on` that "set null" sets to null. The others keep their values. Default: all. */
  readonly setNull?: readonly N[] | undefined;
  /** What a change of the referenced value does to them. Default: "restrict". */
  readonly onUpdate?: "restrict" | "cascade" | undefined;
  /** Whether SQL verifies the reference at the commit instead of after each statement. Default: false. */
  readonly deferred?: boolean | undefined;
}

/** The options that add references and checks. Both kinds share the names of one table. */
export interface RuleOptions<N extends string = string> {
  readonly references?: Readonly<Record<string, ReferenceOptions<N>>> | undefined;
  readonly checks?: Readonly<Record<string, Condition<N>>> | undefined;
}

/** A default in a table's definition. */
export type ColumnDefault = { readonly column: string } & (
  | { readonly kind: "constant"; readonly value: RuleValue }
  | { readonly kind: "now" }
  | { readonly kind: "uuid"; readonly version: 4 | 7 }
  | {
      readonly kind: "sequence";
      readonly start: number;
      readonly name?: string | undefined;
      /** Names the stored mark. A restart gives it a new one. Empty until the sequence is defined. */
      readonly id: string;
    }
);

/** A reference in a table's definition. */
export interface Reference {
  readonly name: string;
  readonly on: readonly string[];
  readonly table: string;
  /** Empty for the primary key until the reference is defined. */
  readonly to: readonly string[];
  readonly onDelete: "restrict" | "cascade" | "set null";
  /** Absent unless "set null" sets only some columns of `on`. They are in its order. */
  readonly setNull?: readonly string[] | undefined;
  readonly onUpdate: "restrict" | "cascade";
  readonly deferred: boolean;
}

/** A check in a table's definition. */
export interface Check {
  readonly name: string;
  readonly condition: Condition<string, boolean | number | string>;
}

/** The rules of a table. */
export interface TableRules {
  readonly defaults: readonly ColumnDefault[];
  readonly references: readonly Reference[];
  readonly checks: readonly Check[];
  /** The tables that have a reference to this one, which may include itself. */
  readonly referrers: readonly string[];
}

/** @internal */
export const NO_RULES: TableRules = { defaults: [], references: [], checks: [], referrers: [] };

/** Undefined if there is no rule, since a definition without rules is stored without the field. @internal */
export function rulesIfAny(rules: TableRules): TableRules | undefined {
  const { defaults, references, checks, referrers } = rules;
  return defaults.length + references.length + checks.length + referrers.length === 0 ? undefined : rules;
}

/** Whether a reference has `setNull`, which needs a later format than other rules. @internal */
export function hasSetNull(rules: TableRules | undefined): boolean {
  return rules?.references.some(({ setNull }) => setNull !== undefined) === true;
}

/** A reference with each of its own columns replaced by the result of `rename`. @internal */
export function withReferringColumns(reference: Reference, rename: (column: string) => string): Reference {
  const { on, setNull } = reference;
  return { ...reference, on: on.map(rename), ...(setNull && { setNull: setNull.map(rename) }) };
}

/** A condition with each column replaced by the result of `rename`. */
export function withColumns(
  condition: Check["condition"],
  rename: (column: string) => string,
): Check["condition"] {
  if ("not" in condition) return { not: withColumns(condition.not, rename) };
  if ("and" in condition) return { and: condition.and.map((each) => withColumns(each, rename)) };
  if ("or" in condition) return { or: condition.or.map((each) => withColumns(each, rename)) };
  const [column, operator, operand] = condition;
  if (operand === undefined) return [rename(column), operator] as Check["condition"];
  const other =
    typeof operand === "object" && "column" in operand ? { column: rename(operand.column) } : operand;
  return [rename(column), operator, other] as Check["condition"];
}

/** The columns that a condition uses, each once. @internal */
export function columnsOfCondition(condition: Check["condition"]): string[] {
  const columns = new Set<string>();
  withColumns(condition, (column) => {
    columns.add(column);
    return column;
  });
  return [...columns];
}
