/** The columns of a table as statements name them. */
import { DataType, type Schema, TimeUnit } from "@khonsu/core/apache-arrow";
import { SQL_DEFAULT } from "@khonsu/core/tables";
import { isExact, scaleIn } from "../values/exact-numeric.ts";
import { quotedName } from "../values/quote.ts";
import { sqlTypeOf } from "../values/sql-type.ts";
import { visibleFields } from "./hidden-key.ts";

export interface Column {
  readonly name: string;
  readonly type: string;
  readonly isNullable: boolean;
  /** The engine has no type for the values, so it gets them as text. */
  readonly isText: boolean;
  /** The stored unit of a time, a duration or a zoned timestamp, which its SQL type does not show. */
  readonly unit: TimeUnit | undefined;
  /** Set for a NUMERIC without a precision, which refuses the values that others round. @internal */
  readonly isExact?: boolean | undefined;
  readonly default?: string | undefined;
}

/** Names in SQL are case-insensitive, so the second of two names that differ only in case gets a number. */
export function columnsOf(schema: Schema): readonly Column[] {
  const taken = new Set<string>();
  return visibleFields(schema).map((field) => {
    // The engine allows no empty names, and its strings end at NUL.
    const own = field.name.replaceAll("\0", "\ufffd") || "_";
    let name = own;
    for (let i = 1; taken.has(name.toLowerCase()); i++) name = `${own}_${i}`;
    taken.add(name.toLowerCase());
    const type = sqlTypeOf(field);
    const column = {
      name,
      type: type ?? "VARCHAR",
      isNullable: field.nullable,
      isText: type === undefined,
      unit: unitOf(field.type),
      ...(isExact(field) && scaleIn(type ?? "") !== undefined && { isExact: true }),
    };
    const value = field.metadata.get(SQL_DEFAULT);
    return value === undefined || value.includes("\0") ? column : { ...column, default: value };
  });
}

function unitOf(type: DataType): TimeUnit | undefined {
  if (DataType.isTime(type) || DataType.isDuration(type)) return type.unit;
  return DataType.isTimestamp(type) && type.timezone ? type.unit : undefined;
}

/** The engine's type for such a column has microseconds, so its copy holds the number of nanoseconds. */
export function isHeldAsNanos({ type, unit }: Column): boolean {
  return unit === TimeUnit.NANOSECOND && type !== "TIME_NS";
}

/** Whether statements see the same names and types. The Arrow encodings may differ. */
export function sameSqlColumns(a: readonly Column[], b: readonly Column[]): boolean {
  return (
    a.length === b.length &&
    a.every(
      ({ name, type, isText }, i) => name === b[i]!.name && type === b[i]!.type && isText === b[i]!.isText,
    )
  );
}

/** Whether a plan for one list of columns is also valid for the other. */
export function sameColumns(a: readonly Column[], b: readonly Column[]): boolean {
  return sameSqlColumns(a, b) && a.every(({ unit }, i) => unit === b[i]!.unit);
}

/** The column in an empty table of the engine, against which statements are bound. */
export function definitionOf({ name, type }: Column): string {
  return `${quotedName(name)} ${type}`;
}
