/**
 * Parses and prints scenario files. A file has blocks, and a blank line ends each one. A block has a comment
 * that explains the step, a directive, a line `----`, and the trace that the directive must cause.
 */

export interface Block {
  /** The comment above the directive, verbatim. */
  readonly comment: string;
  readonly directive: string;
  readonly expected: string;
}

export function parseScenario(text: string): readonly Block[] {
  return text
    .trim()
    .split(/\n\n+/)
    .map((block) => {
      const lines = block.split("\n");
      const start = lines.findIndex((line) => !line.startsWith("#"));
      if (start < 0 || lines[start + 1] !== "----") throw new Error(`No directive and ---- in:\n${block}`);
      return {
        comment: lines.slice(0, start).join("\n"),
        directive: lines[start]!,
        expected: lines.slice(start + 2).join("\n"),
      };
    });
}

export function formatScenario(blocks: readonly Block[]): string {
  const text = blocks.map(({ comment, directive, expected }) =>
    [comment, directive, "----", expected].filter((part) => part !== "").join("\n"),
  );
  return `${text.join("\n\n")}\n`;
}

/** A directive: a verb, words, and `name=value` pairs. */
export function parseDirective(directive: string) {
  const [verb = "", ...rest] = directive.split(" ");
  const named = new Map(
    rest.filter((word) => word.includes("=")).map((word) => word.split("=") as [string, string]),
  );
  return { verb, words: rest.filter((word) => !word.includes("=")), named };
}
