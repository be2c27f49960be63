import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const MIB = 2 ** 20;

function peakOfChild(allocatedMib: number): number {
  const program = `
    import { peakMemoryBytes } from ${JSON.stringify(new URL("./peak-memory.ts", import.meta.url))};
    Buffer.alloc(${allocatedMib * MIB}, 1);
    console.log(peakMemoryBytes());`;
  return Number(execFileSync(process.execPath, ["--input-type=module", "-e", program])) / MIB;
}

test("a process reports its own peak, and not the memory of its parent", () => {
  const ballast = Buffer.alloc(300 * MIB, 1);
  expect(peakOfChild(0)).toBeLessThan(ballast.length / MIB);
  expect(peakOfChild(300)).toBeGreaterThan(300);
});
