/** Finds the comment lines of a source text that are too wide to read: the formatter breaks only code. */

/** The width that the formatter keeps code to (`lineWidth` in biome.json). */
export const COLUMNS = 110;

export interface WideLine {
  /** Counted from 1. */
  readonly line: number;
  readonly columns: number;
}

/**
 * The lines of `source` that hold nothing but a comment and are wider than {@link COLUMNS}. A line that is
 * one long word, such as a URL or a path, passes because it cannot be broken.
 */
export function wideComments(source: string): WideLine[] {
  const found: WideLine[] = [];
  for (const [index, text] of source.split(/\r?\n/).entries()) {
    const columns = [...text].length;
    if (columns > COLUMNS && isComment(text) && !isOneWord(text)) found.push({ line: index + 1, columns });
  }
  return found;
}

function isComment(text: string): boolean {
  return /^\s*(\/\/|\/\*|\*(\s|\/|$))/.test(text);
}

/** Whether only one word follows the comment marker. A list's dash or a tag such as `@see` may precede it. */
function isOneWord(text: string): boolean {
  return /^\s*(\/\/|\/\*+|\*)\s*(-\s+|@\w+\s+)?\S+(\s*\*\/)?$/.test(text);
}
