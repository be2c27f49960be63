/** Refuses misspelled options. Ignoring one would silently drop a guarantee, such as that of `ifVersion`. */
import { KhonsuError } from "./errors.ts";

/**
 * An option whose value is undefined counts as absent.
 *
 * @param internal further options that only Khonsu's packages pass, and that the message leaves out
 * @throws KhonsuError `KHONSU_INVALID_OPTION` unless `options` is an object with only known options
 */
export function refuseUnknownOptions(
  method: string,
  options: unknown,
  known: readonly string[],
  internal?: readonly string[],
): void {
  if (!isOptions(options, known)) throw refusal(`${method} takes an object of options`, known);
  for (const name in options) {
    if (isAmong(name, known) || !Object.hasOwn(options, name) || internal?.includes(name)) continue;
    if ((options as Record<string, unknown>)[name] !== undefined)
      throw refusal(`${method} has no option ${JSON.stringify(name)}`, known);
  }
}

/** V8 inlines this loop, but not `includes`, whose call costs a tenth of the lookup of a row. */
function isAmong(name: string, known: readonly string[]): boolean {
  for (let i = 0; i < known.length; i++) if (known[i] === name) return true;
  return false;
}

function refusal(problem: string, known: readonly string[]): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `${problem}. Its options are ${known.join(", ")}`);
}

/**
 * Whether a value is a plain object, or an instance with one of the options. A date, a map or a promise has
 * none of them, and as a range would select everything.
 */
export function isOptions(value: unknown, known: readonly string[]): value is object {
  if (typeof value !== "object" || value === null) return false;
  if (value.constructor === Object) return true;
  if (Object.prototype.toString.call(value) !== "[object Object]") return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  // The `Object` of another realm is another function.
  return (
    prototype === null || Object.getPrototypeOf(prototype) === null || known.some((name) => name in value)
  );
}
