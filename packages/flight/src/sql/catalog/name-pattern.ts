/**
 * Name patterns: `%` matches any text, `_` any one character, and a backslash escapes them. The time is at
 * most the product of both lengths, whereas a regular expression could take exponential time.
 */
const ANY_TEXT = Symbol("%");
const ANY_CHARACTER = Symbol("_");
type Part = string | typeof ANY_TEXT | typeof ANY_CHARACTER;

/** Whether a name matches a pattern. Without a pattern, all do. */
export function matcher(pattern: string | undefined): (name: string) => boolean {
  if (pattern === undefined) return () => true;
  const parts = partsOf(pattern);
  return (name) => fits(parts, [...name]);
}

function partsOf(pattern: string): readonly Part[] {
  const parts: Part[] = [];
  let isEscaped = false;
  for (const character of pattern) {
    if (!isEscaped && character === "\\") {
      isEscaped = true;
      continue;
    }
    if (!isEscaped && character === "%") parts.push(ANY_TEXT);
    else if (!isEscaped && character === "_") parts.push(ANY_CHARACTER);
    else parts.push(character);
    isEscaped = false;
  }
  return parts;
}

/** After a mismatch, the latest `%` consumes one more character. Earlier ones need not be tried again. */
function fits(parts: readonly Part[], name: readonly string[]): boolean {
  let part = 0;
  let at = 0;
  let latest: { readonly part: number; at: number } | undefined;
  while (at < name.length) {
    if (parts[part] === ANY_TEXT) {
      latest = { part, at };
      part++;
    } else if (parts[part] === ANY_CHARACTER || parts[part] === name[at]) {
      part++;
      at++;
    } else if (latest === undefined) return false;
    else {
      latest.at++;
      part = latest.part + 1;
      at = latest.at;
    }
  }
  return parts.slice(part).every((each) => each === ANY_TEXT);
}
