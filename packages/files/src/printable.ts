/** Makes text from files and stores safe to print. It has no imports, so that a command loads it quickly. */

const CONTROL = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;

/** Escapes characters that would control a terminal. */
export function printable(text: string): string {
  return text.replace(CONTROL, (character) => {
    const short = JSON.stringify(character).slice(1, -1);
    return short === character ? `\\u{${character.codePointAt(0)!.toString(16)}}` : short;
  });
}
