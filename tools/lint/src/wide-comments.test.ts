import { expect, test } from "vitest";
import { COLUMNS, wideComments } from "./wide-comments.ts";

/** `start`, then words up to the given width. */
function wide(start: string, columns: number): string {
  return (
    start +
    " word"
      .repeat(columns)
      .slice(0, columns - start.length - 1)
      .trimEnd()
      .padEnd(columns - start.length, "x")
  );
}

test.each([["// a"], ["  // a"], ["/** a"], [" * a"], ["/* a"]])(
  "finds a comment that begins %j",
  (start) => {
    expect(wideComments(`const one = 1;\n${wide(start, COLUMNS + 1)}\n`)).toEqual([
      { line: 2, columns: COLUMNS + 1 },
    ]);
    expect(wideComments(wide(start, COLUMNS))).toEqual([]);
  },
);

test("counts characters rather than code units", () => {
  expect(wideComments(`// ${"𝛼 ".repeat(53)}a`)).toEqual([]);
});

test.each([
  ["code", `const text = "${"a b ".repeat(40)}";`],
  ["a product that begins a line", `  *factor${" + other".repeat(20)}`],
  ["an address", `// https://example.org/${"a".repeat(120)}`],
  ["a URL in a list", ` * - https://example.org/${"a".repeat(120)}`],
  ["a URL after a tag", ` * @see https://example.org/${"a".repeat(120)}`],
])("lets pass %s", (_, line) => {
  expect(wideComments(line)).toEqual([]);
});
