/**
 * Recognizes built-in objects also if they come from another realm, for which `instanceof` fails. Under Jest
 * that is everything that Node's own modules return.
 */

const hasTag = (value: unknown, tag: string): boolean => Object.prototype.toString.call(value) === tag;

export function isDate(value: unknown): value is Date {
  return typeof value === "object" && (value instanceof Date || hasTag(value, "[object Date]"));
}

export function isUint8Array(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || (ArrayBuffer.isView(value) && hasTag(value, "[object Uint8Array]"));
}

export function isError(value: unknown): value is Error {
  return value instanceof Error || hasTag(value, "[object Error]");
}

export function isFloat32Array(value: unknown): value is Float32Array {
  return ArrayBuffer.isView(value) && hasTag(value, "[object Float32Array]");
}

export function isMap(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map || hasTag(value, "[object Map]");
}
