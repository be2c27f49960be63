/** Checks the form of the rules in options and in definitions, and copies them as plain data. */
import { KhonsuError } from "../errors.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import { isDate } from "../value-kinds.ts";
import {
  type Check,
  type ColumnDefault,
  type DefaultOptions,
  type Reference,
  type ReferenceOptions,
  type RuleOptions,
  type RuleValue,
  rulesIfAny,
  type TableRules,
} from "./rules.ts";

/** Conditions and constants are processed by recursion. */
const DEPTH_MAX = 64;
const COMPARISONS: readonly unknown[] = ["=", "<>", "<", "<=", ">", ">="];

/** Undefined if the options have no rule. @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function rulesOfOptions(
  { references = {}, checks = {} }: RuleOptions,
  defaults: Readonly<Record<string, DefaultOptions>> = {},
): TableRules | undefined {
  const rules = {
    defaults: entriesOf("defaults", defaults).map(([column, each]) => defaultOf(column, each)),
    references: entriesOf("references", references).map(([name, each]) => referenceOf(name, each)),
    checks: entriesOf("checks", checks).map(([name, each]) => checkOf(name, each)),
    referrers: [],
  };
  const shared = rules.checks.find(({ name }) => Object.hasOwn(references, name));
  if (shared !== undefined) throw invalid("check", shared.name, "a reference has the same name");
  return rulesIfAny(rules);
}

function entriesOf<T>(option: string, given: Readonly<Record<string, T>>): [string, T][] {
  if (typeof given === "object" && given !== null && !Array.isArray(given)) return Object.entries(given);
  throw new KhonsuError("KHONSU_INVALID_OPTION", `The option ${option} must be an object, keyed by names`);
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function defaultOf(column: string, given: DefaultOptions, id = ""): ColumnDefault {
  const refuse = (why: string) => invalid("default of", column, why);
  const allow = (...names: string[]) =>
    refuseUnknownOptions(`the default of ${JSON.stringify(column)}`, given, ["kind", ...names]);
  switch (given?.kind) {
    case "constant":
      allow("value");
      if (!isRuleValue(given.value, 0)) throw refuse("its value must be JSON");
      return { column, kind: "constant", value: JSON.parse(JSON.stringify(given.value)) };
    case "now":
      allow();
      return { column, kind: "now" };
    case "uuid": {
      allow("version");
      const { version = 7 } = given;
      if (version !== 4 && version !== 7) throw refuse("the version of a UUID is 4 or 7");
      return { column, kind: "uuid", version };
    }
    case "sequence": {
      allow("start", "name");
      const { start = 1, name } = given;
      if (!Number.isSafeInteger(start)) throw refuse("start must be a safe integer");
      if (name !== undefined && typeof name !== "string") throw refuse("name must be text");
      return { column, kind: "sequence", start, ...(name === undefined ? {} : { name }), id };
    }
    default:
      throw refuse('its kind must be "constant", "now", "uuid" or "sequence"');
  }
}

function isRuleValue(value: unknown, depth: number): value is RuleValue {
  if (value === null || typeof value === "boolean" || typeof value === "string") return true;
  if (typeof value !== "object") return Number.isFinite(value);
  const isPlain = Array.isArray(value) || Object.prototype.toString.call(value) === "[object Object]";
  return isPlain && depth < DEPTH_MAX && Object.values(value).every((item) => isRuleValue(item, depth + 1));
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function referenceOf(name: string, given: ReferenceOptions): Reference {
  const refuse = (why: string) => invalid("reference", name, why);
  const known = ["on", "table", "to", "onDelete", "setNull", "onUpdate", "deferred"];
  refuseUnknownOptions(`the reference ${JSON.stringify(name)}`, given, known);
  const { on, table, to = [], onDelete = "restrict", onUpdate = "restrict", deferred = false } = given;
  if (name === "" || !areColumns(on) || on.length === 0 || typeof table !== "string")
    throw refuse("it needs a name, and { on: [distinct columns], table: name }");
  if (!areColumns(to) || (to.length > 0 && to.length !== on.length))
    throw refuse("to must list as many distinct columns as on");
  if (!["restrict", "cascade", "set null"].includes(onDelete))
    throw refuse('onDelete must be "restrict", "cascade" or "set null"');
  if (!["restrict", "cascade"].includes(onUpdate)) throw refuse('onUpdate must be "restrict" or "cascade"');
  if (typeof deferred !== "boolean") throw refuse("deferred must be true or false");
  const { setNull = on } = given;
  if (given.setNull !== undefined && onDelete !== "set null")
    throw refuse('setNull needs onDelete: "set null"');
  if (!areColumns(setNull) || setNull.length === 0 || !setNull.every((column) => on.includes(column)))
    throw refuse("setNull must list distinct columns of on");
  const some = setNull.length < on.length && { setNull: on.filter((column) => setNull.includes(column)) };
  return { name, on: [...on], table, to: [...to], onDelete, ...some, onUpdate, deferred };
}

function areColumns(given: unknown): given is string[] {
  return (
    Array.isArray(given) &&
    given.every((name) => typeof name === "string") &&
    new Set(given).size === given.length
  );
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION`, naming the part that is not supported */
export function checkOf(name: string, given: unknown): Check {
  const refuse = (why: string) => invalid("check", name, why);
  const constantOf = (value: unknown): boolean | number | string => {
    if (typeof value === "boolean" || typeof value === "string") return value;
    if (typeof value === "number") return Number.isFinite(value) ? value : String(value);
    if (typeof value === "bigint") return String(value);
    if (isDate(value) && !Number.isNaN(value.getTime())) return value.toISOString();
    if (value === null) throw refuse('a comparison with null is never true. Use [column, "is null"]');
    throw refuse("a constant must be a boolean, a number, a bigint, a string or a valid Date");
  };
  const testOf = ([column, operator, operand, ...rest]: unknown[]): unknown => {
    if (typeof column !== "string" || rest.length > 0) throw refuse("write [column, operator, operand]");
    if ((operator === "is null" || operator === "is not null") && operand === undefined)
      return [column, operator];
    if (operator === "in" && Array.isArray(operand))
      return [column, operator, Array.from(operand, (each) => (each === null ? null : constantOf(each)))];
    if (!COMPARISONS.includes(operator)) {
      const supported = `${COMPARISONS.join(", ")}, in with an array, and is null and is not null alone`;
      throw refuse(
        `the operator ${JSON.stringify(String(operator))} is not supported here, only ${supported}`,
      );
    }
    const other = (operand as { column?: unknown } | null | undefined)?.column;
    return [column, operator, typeof other === "string" ? { column: other } : constantOf(operand)];
  };
  const conditionOf = (part: unknown, depth: number): unknown => {
    if (depth > DEPTH_MAX) throw refuse(`it is nested more than ${DEPTH_MAX} levels deep`);
    if (Array.isArray(part)) return testOf(part);
    const [[word, inner] = [], ...more] =
      typeof part === "object" && part !== null ? Object.entries(part) : [];
    if (word === "not" && more.length === 0) return { not: conditionOf(inner, depth + 1) };
    if ((word === "and" || word === "or") && more.length === 0 && Array.isArray(inner))
      return { [word]: Array.from(inner, (each) => conditionOf(each, depth + 1)) };
    const found =
      word === undefined ? `a value of type ${typeof part}` : JSON.stringify(more[0]?.[0] ?? word);
    throw refuse(`${found} is not supported here, only [column, operator, operand], and, or and not`);
  };
  if (name === "") throw refuse("it needs a name");
  return { name, condition: conditionOf(given, 0) as Check["condition"] };
}

/**
 * Rules with their properties in a fixed order.
 *
 * @throws TypeError, KhonsuError if `stored` does not have the form of `TableRules`
 */
export function normalRules(stored: TableRules): TableRules {
  const textOf = (value: unknown): string => {
    if (typeof value === "string") return value;
    throw new TypeError("a name is not text");
  };
  return {
    defaults: stored.defaults.map(({ column, ...rest }) => {
      const { id = "", ...options } = rest as DefaultOptions & { id?: string };
      return defaultOf(textOf(column), options, textOf(id));
    }),
    references: stored.references.map(({ name, ...options }) => referenceOf(textOf(name), options)),
    checks: stored.checks.map(({ name, condition }) => checkOf(textOf(name), condition)),
    referrers: stored.referrers.map(textOf),
  };
}

function invalid(kind: string, name: string, why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `Cannot make the ${kind} ${JSON.stringify(name)}: ${why}`);
}
