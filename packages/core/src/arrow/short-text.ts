/**
 * Makes short strings from bytes. One call of `fromCharCode` with a fixed number of arguments is several
 * times faster than `apply`, a loop or a `TextDecoder`, so there is a case for each length.
 */

const LENGTH_MAX = 32;

/** One character for each byte. Undefined if the text is too long, or if a byte is not below `limit`. */
type ShortText = (bytes: Uint8Array, from: number, length: number, limit: 128 | 256) => string | undefined;

/** One function for each length, so that each is small enough to be optimized. */
function compile(): ShortText {
  const functions = Array.from({ length: LENGTH_MAX + 1 }, (_, length) => {
    const names = Array.from({ length }, (_, i) => `c${i}`);
    const loads = names.map((name, i) => `const ${name} = bytes[from + ${i}];`).join(" ");
    const body = `${loads} return (${["0", ...names].join(" | ")}) < limit ? String.fromCharCode(${names}) : undefined;`;
    return new Function("bytes", "from", "limit", body) as (
      bytes: Uint8Array,
      from: number,
      limit: number,
    ) => string | undefined;
  });
  return (bytes, from, length, limit) =>
    length <= LENGTH_MAX ? functions[length]!(bytes, from, limit) : undefined;
}

/** Compiling takes a millisecond, so programs that read little text skip it. */
let callsUntilCompiled = 1000;

export let shortText: ShortText = () => {
  if (--callsUntilCompiled > 0) return undefined;
  try {
    shortText = compile();
  } catch {
    // A content security policy forbids it.
    shortText = () => undefined;
  }
  return undefined;
};
