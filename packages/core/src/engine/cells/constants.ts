/** Gives the constants of defaults and checks the type of their columns. */
import { DataType, DateUnit, type Field, Precision, type TimeUnit } from "apache-arrow";
import { integerKey, type KeyValue } from "../../arrow/key-value.ts";
import { canonicalUuid, holdsText, holdsUuidBytes, textTypeOf } from "../../arrow/text-types.ts";
import { byteString, type Cell, cellOfText } from "../../cells/cell.ts";
import { cellTypeOf } from "../../cells/cell-types.ts";
import type { RuleValue } from "../../schema/rules.ts";

/** Values of one kind can be compared. `units` of the stored integer make a 1, a day or a second. */
export type Measure =
  | { readonly kind: "number" | "instant" | "time" | "duration"; readonly units: bigint }
  | { readonly kind: "float" | "text" | "bytes" | "boolean"; readonly units?: undefined };

type Fraction = readonly [numerator: bigint, denominator: bigint];

const DAY_SECONDS = 86_400n;
const DAY_MS = 86_400_000n;
/** Larger exponents exceed every column, and would only cost time. */
const EXPONENT_MAX = 400;

export function valueType({ type }: Field): DataType {
  return DataType.isDictionary(type) ? type.dictionary : type;
}

/** Undefined if the values of the column cannot be compared. */
export function measureOf(field: Field): Measure | undefined {
  const type = valueType(field);
  const perSecond = () => 1000n ** BigInt((type as DataType & { unit: TimeUnit }).unit);
  if (DataType.isInt(type)) return { kind: "number", units: 1n };
  if (DataType.isDecimal(type) && type.scale >= 0)
    return { kind: "number", units: 10n ** BigInt(type.scale) };
  if (DataType.isFloat(type) && type.precision !== Precision.HALF) return { kind: "float" };
  if (DataType.isTimestamp(type)) return { kind: "instant", units: DAY_SECONDS * perSecond() };
  if (DataType.isDate(type)) return { kind: "instant", units: type.unit === DateUnit.DAY ? 1n : DAY_MS };
  if (DataType.isTime(type)) return { kind: "time", units: perSecond() };
  if (DataType.isDuration(type)) return { kind: "duration", units: perSecond() };
  if (DataType.isBool(type)) return { kind: "boolean" };
  if (holdsText(field)) return { kind: "text" };
  const isBytes = [
    DataType.isBinary,
    DataType.isLargeBinary,
    DataType.isBinaryView,
    DataType.isFixedSizeBinary,
  ];
  return isBytes.some((test) => test(type)) ? { kind: "bytes" } : undefined;
}

/**
 * A constant in the form in which an index sorts the values of the column. One that lies between two of them
 * stays between them. Undefined if it is no such value.
 */
export function comparableOf(field: Field, value: RuleValue): KeyValue | undefined {
  const measure = measureOf(field);
  if (measure === undefined || typeof value === "object") return undefined;
  if (measure.units === undefined) return unmeasuredOf(field, measure, value);
  const [numerator, denominator] = fractionOf(measure, value) ?? [];
  if (numerator === undefined) return undefined;
  const whole = numerator / denominator!;
  if (whole * denominator! === numerator) return integerKey(whole);
  return Number(whole) + (numerator < 0n ? -0.5 : 0.5);
}

/** The cell of a constant. Undefined if the column cannot hold it. */
export function cellOfConstant(field: Field, value: RuleValue): Cell | undefined {
  if (value === null) return field.nullable ? null : undefined;
  const cell = typeof value === "object" ? nestedCell(valueType(field), value) : scalarCell(field, value);
  return cell !== undefined && cellTypeOf(field.type).accepts(cell) ? cell : undefined;
}

function nestedCell(type: DataType, value: Extract<RuleValue, object>): Cell | undefined {
  const isList = DataType.isList(type) || DataType.isLargeList(type) || DataType.isFixedSizeList(type);
  if (Array.isArray(value) ? !isList : !DataType.isStruct(type)) return undefined;
  const fields = value as Readonly<Record<string, RuleValue>>;
  const cells = Array.isArray(value)
    ? value.map((item) => cellOfConstant(type.children[0]!, item))
    : type.children.map((child) =>
        cellOfConstant(child, Object.hasOwn(fields, child.name) ? fields[child.name]! : null),
      );
  return cells.includes(undefined) ? undefined : (cells as Cell[]);
}

function scalarCell(field: Field, value: boolean | number | string): Cell | undefined {
  const type = valueType(field);
  const comparable = comparableOf(field, value);
  if (typeof comparable === "boolean") return Number(comparable);
  if (typeof comparable === "number" && measureOf(field)!.kind === "instant") return Math.floor(comparable);
  if (comparable === undefined || !DataType.isDecimal(type)) return comparable;
  if (typeof comparable === "number" && !Number.isInteger(comparable)) return undefined;
  const units = BigInt(comparable);
  if ((units < 0n ? -units : units) >= 10n ** BigInt(type.precision)) return undefined;
  const bytes = Uint8Array.from({ length: type.bitWidth / 8 }, (_, i) =>
    Number((units >> BigInt(8 * i)) & 255n),
  );
  return byteString(bytes, 0, bytes.length);
}

function unmeasuredOf(
  field: Field,
  { kind }: Measure,
  value: boolean | number | string,
): KeyValue | undefined {
  if (kind === "boolean") return BOOLEANS.get(String(value).toLowerCase());
  if (kind === "float") {
    const number = floatOf(value);
    const type = valueType(field);
    const isSingle = DataType.isFloat(type) && type.precision === Precision.SINGLE;
    return number !== undefined && isSingle ? Math.fround(number) : number;
  }
  if (typeof value !== "string") return undefined;
  if (kind === "text") return textTypeOf(field) === "UUID" ? canonicalUuid(value) : cellOfText(value);
  const digits = holdsUuidBytes(field) ? canonicalUuid(value)?.replaceAll("-", "") : undefined;
  const hex = digits ?? /^\\x((?:[\da-f]{2})*)$/i.exec(value)?.[1];
  // DuckDB shows bytes as text with escapes.
  if (hex === undefined) return cellOfText(value)?.replace(/\\x([\da-f]{2})/gi, (_, pair) => byteOf(pair));
  return hex.replace(/../g, byteOf);
}

function byteOf(digits: string): string {
  return String.fromCharCode(Number.parseInt(digits, 16));
}

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...["true", "t", "1"].map((text) => [text, true] as const),
  ...["false", "f", "0"].map((text) => [text, false] as const),
]);

function floatOf(value: boolean | number | string): number | undefined {
  if (typeof value !== "string") return typeof value === "number" ? value : undefined;
  if (/^nan$/i.test(value)) return Number.NaN;
  const number = Number(value.replace(/inf(inity)?$/i, "Infinity"));
  return value.trim() === "" || Number.isNaN(number) ? undefined : number;
}

/** The constant in the units of a column. */
function fractionOf({ kind, units }: Measure, value: boolean | number | string): Fraction | undefined {
  const inUnits = (fraction: Fraction | undefined, per: bigint): Fraction | undefined =>
    fraction && [fraction[0] * units!, fraction[1] * per];
  if (typeof value === "boolean") return undefined;
  if (kind === "number") return inUnits(decimalOf(String(value)), 1n);
  if (kind === "instant")
    return typeof value === "number"
      ? inUnits(decimalOf(String(value)), DAY_MS)
      : inUnits(secondsOfInstant(value), DAY_SECONDS);
  // A row holds a time or a duration as a number of its units.
  return decimalOf(String(value)) ?? inUnits(secondsOfTime(String(value)), 1n);
}

function decimalOf(text: string): Fraction | undefined {
  const parts = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text);
  if (parts === null) return undefined;
  const [, sign, whole, fraction = "", exponent = "0"] = parts;
  if (Math.abs(Number(exponent)) > EXPONENT_MAX) return undefined;
  const digits = BigInt(`${sign === "-" ? "-" : ""}0${whole}${fraction}`);
  const power = Number(exponent) - fraction.length;
  return power < 0 ? [digits, 10n ** BigInt(-power)] : [digits * 10n ** BigInt(power), 1n];
}

function secondsOfTime(text: string): Fraction | undefined {
  const parts = /^(\d\d):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?$/.exec(text);
  if (parts === null) return undefined;
  const [seconds, per] = decimalOf(parts[3] ?? "0")!;
  return [(BigInt(parts[1]!) * 3600n + BigInt(parts[2]!) * 60n) * per + seconds, per];
}

/** A timestamp without an offset is in UTC. */
function secondsOfInstant(text: string): Fraction | undefined {
  const parts = /^((?:[+-]\d\d)?\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+)\s*(?:Z|([+-])(\d\d):?(\d\d)?)?)?$/.exec(
    text,
  );
  const [, day, time = "00:00", sign, hours = "0", minutes = "0"] = parts ?? [];
  const midnight = Date.parse(`${day}T00:00:00Z`);
  const [seconds, per] = secondsOfTime(time) ?? [];
  // `Date.parse` takes 30 February for a day in March.
  if (Number.isNaN(midnight) || seconds === undefined || !new Date(midnight).toISOString().startsWith(day!))
    return undefined;
  const offset = (sign === "-" ? -60 : 60) * (60 * Number(hours) + Number(minutes));
  return [BigInt(midnight / 1000 - offset) * per! + seconds, per!];
}
