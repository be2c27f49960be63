import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

test.each([
  ["compiled readers and writers", []],
  ["the loops", ["--disallow-code-generation-from-strings"]],
])(
  "%s keep the values of every column type, also beside a snapshot",
  (_, flags) => {
    const program = [...flags, join(import.meta.dirname, "compiled-rows.ts"), "1"];
    expect(execFileSync(process.execPath, program, { encoding: "utf8" })).toBe("equal\n");
  },
  60_000,
);
