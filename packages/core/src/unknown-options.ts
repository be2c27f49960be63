/** Reports misspelled options. Methods that ignored them in a release only warn, for compatibility. */
import { KhonsuError } from "./errors.ts";

/** @throws KhonsuError `KHONSU_INVALID_OPTION` unless `options` is an object with only known options */
export function refuseUnknownOptions(method: string, options: unknown, known: readonly string[]): void {
  if (!isOptions(options, known)) throw refusal(`${method} takes an object of options`, known);
  for (const name in options)
    if (!isAmong(name, known) && Object.hasOwn(options, name))
      throw refusal(`${method} has no option ${JSON.stringify(name)}`, known);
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

const warned = new Set<string>();
/** Option names may come from a program's input, so the set is bounded. */
const WARNINGS_MAX = 100;

/** Warns once per method and option. */
export function warnOfUnknownOptions(method: string, options: object, known: readonly string[]): void {
  for (const name in options) {
    if (known.includes(name) || warned.size >= WARNINGS_MAX) continue;
    const message = `Khonsu: ${method} ignores the unknown option ${JSON.stringify(name)}`;
    if (!warned.has(message)) console.warn(`${message}. Its options are ${known.join(", ")}.`);
    warned.add(message);
  }
}
