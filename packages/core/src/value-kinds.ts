/**
 * Recognizes built-in objects also if they come from another realm, for which `instanceof` fails. Under Jest
 * that is everything that Node's own modules return. The objects of apache-arrow are recognized from any copy
 * of it, and without loading it.
 */
import type { RecordBatch, Table, Vector } from "apache-arrow";

const hasTag = (value: unknown, tag: string): boolean => Object.prototype.toString.call(value) === tag;

export function isDate(value: unknown): value is Date {
  return typeof value === "object" && (value instanceof Date || hasTag(value, "[object Date]"));
}

export function isUint8Array(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || (ArrayBuffer.isView(value) && hasTag(value, "[object Uint8Array]"));
}

/** `Error.isError` would do, but Safari lacks it or denies it for the `DOMException` of IndexedDB. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || hasTag(value, "[object Error]");
}

export function isFloat32Array(value: unknown): value is Float32Array {
  return ArrayBuffer.isView(value) && hasTag(value, "[object Float32Array]");
}

export function isMap(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map || hasTag(value, "[object Map]");
}

/** From version 21.2 on, instances have a mark. Before it, only their class has its name as a tag. */
function isOfArrow(value: unknown, mark: symbol, name: string): boolean {
  if (typeof value !== "object" || value === null) return false;
  return Reflect.get(value, mark) === true || Object(value.constructor)[Symbol.toStringTag] === name;
}

const BATCH_MARK = Symbol.for("apache-arrow/RecordBatch");
const TABLE_MARK = Symbol.for("apache-arrow/Table");
const VECTOR_MARK = Symbol.for("apache-arrow/Vector");

export function isRecordBatch(value: unknown): value is RecordBatch {
  return isOfArrow(value, BATCH_MARK, "RecordBatch");
}

export function isTable(value: unknown): value is Table {
  return isOfArrow(value, TABLE_MARK, "Table");
}

export function isVector(value: unknown): value is Vector {
  return isOfArrow(value, VECTOR_MARK, "Vector");
}
