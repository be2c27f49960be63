/**
 * Makes short strings from bytes. One call of `fromCharCode` with a fixed number of arguments is several
 * times faster than `apply`, a loop or a `TextDecoder`, so there is a case for each length.
 */

const LENGTH_MAX = 32;

type Maker = (bytes: Uint8Array, from: number, limit: number) => string | undefined;

/** One function for each length, so that each is small enough to be optimized. Empty until compiled. */
const makers: Maker[] = [];
/** Compiling takes a millisecond, so programs that read little text skip it. */
let callsUntilCompiled = 1000;

/** One character for each byte. Undefined if the text is too long, or if a byte is not below `limit`. */
export function shortText(
  bytes: Uint8Array,
  from: number,
  length: number,
  limit: 128 | 256,
): string | undefined {
  if (length >= 0 && length < makers.length) return makers[length]!(bytes, from, limit);
  if (callsUntilCompiled > 0 && --callsUntilCompiled === 0) compile();
  return undefined;
}

function compile(): void {
  try {
    for (let length = 0; length <= LENGTH_MAX; length++) {
      const names = Array.from({ length }, (_, i) => `c${i}`);
      const loads = names.map((name, i) => `const ${name} = bytes[from + ${i}];`).join(" ");
      const body = `${loads} return (${["0", ...names].join(" | ")}) < limit ? String.fromCharCode(${names}) : undefined;`;
      makers.push(new Function("bytes", "from", "limit", body) as Maker);
    }
  } catch {
    // A content security policy forbids it.
  }
}
