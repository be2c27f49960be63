/** The defaults of a table's definition as expressions of the engine. */
import type { DefaultOptions, RuleValue } from "@khonsu/core";
import { DataType, type Field, TimeUnit } from "@khonsu/core/apache-arrow";
import { quotedName, quotedText } from "../values/quote.ts";
import { isBytes, valueTypeOf } from "../values/scalar.ts";
import { sqlTypeOf } from "../values/sql-type.ts";

const UNITS = {
  [TimeUnit.SECOND]: "second",
  [TimeUnit.MILLISECOND]: "millisecond",
  [TimeUnit.MICROSECOND]: "microsecond",
  [TimeUnit.NANOSECOND]: "microsecond",
};

/** A sequence has no expression, because each statement has to draw its values from the store. */
export function engineDefault(rule: Exclude<DefaultOptions, { kind: "sequence" }>, field: Field): string {
  const type = valueTypeOf(field.type);
  if (rule.kind === "constant") return constantOf(rule.value, field);
  // A column refuses a time that is finer than its unit.
  if (rule.kind === "now")
    return `date_trunc('${DataType.isTimestamp(type) ? UNITS[type.unit] : "day"}', now())`;
  const uuid = `uuidv${rule.version ?? 7}()::VARCHAR`;
  return sqlTypeOf(field) === "BLOB" ? `unhex(replace(${uuid}, '-', ''))` : uuid;
}

function constantOf(value: RuleValue, field: Field): string {
  const type = valueTypeOf(field.type);
  if (value === null) return "NULL";
  if (Array.isArray(value)) return `[${value.map((item) => constantOf(item, type.children[0]!)).join(", ")}]`;
  if (typeof value === "object") {
    const members = value as Readonly<Record<string, RuleValue>>;
    const member = (child: Field) =>
      `${quotedName(child.name)} := ${constantOf(members[child.name] ?? null, child)}`;
    return `struct_pack(${type.children.map(member).join(", ")})`;
  }
  const text = String(value);
  if (isBytes(type) && text.startsWith("\\x")) return `unhex(${quotedText(text.slice(2))})`;
  if (/^-?[\d.]+$/.test(text)) {
    if (DataType.isTimestamp(type) || DataType.isDate(type))
      return `make_timestamp(round(${text} * 1000)::BIGINT)`;
    if (DataType.isDuration(type) || DataType.isTime(type)) {
      const interval = `to_microseconds(${(BigInt(Math.trunc(Number(text))) * 10n ** 6n) / 1000n ** BigInt(type.unit)})`;
      return DataType.isTime(type) ? `TIME '00:00' + ${interval}` : interval;
    }
  }
  // The engine's strings end at NUL.
  return `CAST(${text.split("\0").map(quotedText).join(" || chr(0) || ")} AS ${sqlTypeOf(field) ?? "VARCHAR"})`;
}
