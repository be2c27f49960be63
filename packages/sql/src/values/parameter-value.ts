/**
 * Checks the value that a program passes for a parameter, and writes it as JSON. JavaScript would turn what
 * SQL has no value for into something else, such as `undefined` into a text or a `Map` into `{}` (SQ-26).
 */
import { types } from "node:util";
import { isDate, isFloat32Array, isUint8Array } from "@khonsu/core/internal";

/** A value that is no parameter. The message continues a sentence that names the parameter. */
export class NoParameter extends Error {}

/** A parameter whose objects are all plain ones. */
export type Checked =
  | null
  | boolean
  | number
  | bigint
  | string
  | Date
  | Uint8Array
  | readonly Checked[]
  | { readonly [name: string]: Checked };

/** More than a program means to nest. It also ends a structure that contains itself. */
const DEPTH_MAX = 500;

/**
 * As in `JSON.stringify`, an object with `toJSON` stands for the result of that, and a property that is
 * undefined is left out.
 *
 * @throws NoParameter
 */
export function checkedValue(given: unknown, depth = 0): Checked {
  if (given === null || ["boolean", "number", "bigint", "string"].includes(typeof given))
    return given as Checked;
  const refuse = (what: string) => new NoParameter(`${depth === 0 ? "is" : "contains"} ${what}`);
  if (given === undefined) throw refuse("undefined. Pass null for NULL");
  if (typeof given !== "object") throw refuse(`a ${typeof given}, which SQL has no value for`);
  if (depth > DEPTH_MAX) throw refuse(`itself, or more than ${DEPTH_MAX} levels`);
  if (isDate(given) && Number.isNaN(given.getTime())) throw refuse("an invalid Date");
  if (isDate(given) || isUint8Array(given)) return given;
  if (isFloat32Array(given) || types.isFloat64Array(given)) return [...given];
  if ("toJSON" in given && typeof given.toJSON === "function")
    return checkedValue(given.toJSON(""), depth + 1);
  if (Array.isArray(given)) return Array.from(given, (item) => checkedValue(item, depth + 1));
  // Such objects keep their content outside of their properties.
  const kind = Object.prototype.toString.call(given).slice("[object ".length, -1);
  if (kind !== "Object")
    throw refuse(`an object of the class ${kind}. Pass a plain object, an array or a string`);
  const members = Object.entries(given).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [name, checkedValue(member, depth + 1)]));
}

/** A bigint keeps all of its digits. @throws NoParameter for what JSON has no value for */
export function jsonOf(value: Checked): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, name, converted: unknown) {
    const own = this[name];
    if (typeof own === "bigint") return JSON.rawJSON(String(own));
    if (typeof own === "number" && !Number.isFinite(own))
      throw new NoParameter(`has ${own}, which JSON lacks`);
    if (isUint8Array(own))
      throw new NoParameter("has bytes, which JSON lacks. Pass them as text, such as base64");
    return converted;
  });
}
