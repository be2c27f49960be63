/**
 * Runs scenarios, which are text files that tell a story step by step. Empty lines separate its blocks. A
 * block has comments, a directive, a line `----`, and the trace that the directive must cause. With
 * `KHONSU_REWRITE=1` the traces are written instead of compared, and the diff is reviewed like code.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";

export interface ScenarioRunner {
  /** Executes a directive, and returns the lines of its trace. */
  run(directive: string): readonly string[];
}

/** Declares a test for each file in `directory`. Each gets a new runner. */
export function testScenarios(directory: URL, newRunner: () => ScenarioRunner): void {
  test.each(readdirSync(directory).sort())("scenario %s", (file) => {
    const path = new URL(file, directory);
    const expected = readFileSync(path, "utf8");
    const actual = play(expected, newRunner());
    if (process.env.KHONSU_REWRITE === "1") writeFileSync(path, actual);
    else expect(actual).toBe(expected);
  });
}

/** The scenario with the traces that `runner` produces. */
function play(text: string, runner: ScenarioRunner): string {
  const blocks = text
    .trimEnd()
    .split(/\n\n+/)
    .map((block) => {
      const lines = block.split("\n");
      const at = lines.findIndex((line) => !line.startsWith("#"));
      if (at < 0) return block;
      return [...lines.slice(0, at + 1), "----", ...runner.run(lines[at]!)].join("\n");
    });
  return `${blocks.join("\n\n")}\n`;
}
