/** Reports misspelled options. Released methods have always ignored them, so they warn and do not throw. */

const warned = new Set<string>();
/** Option names may come from a program's input, so the set is bounded. */
const WARNINGS_MAX = 100;

/** Warns once for each method and option. */
export function warnOfUnknownOptions(method: string, options: object, known: readonly string[]): void {
  for (const name in options) {
    if (known.includes(name) || warned.size >= WARNINGS_MAX) continue;
    const message = `Khonsu: ${method} ignores the unknown option ${JSON.stringify(name)}`;
    if (!warned.has(message)) console.warn(`${message}. Its options are ${known.join(", ")}.`);
    warned.add(message);
  }
}
