import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { DIMENSIONS } from "./dimensions.ts";

const SCALE = 0.2;

async function blocksPerOperation(dimension: string, size: number): Promise<number> {
  const command = [join(import.meta.dirname, "count-blocks.ts"), dimension, `${size}`, `${SCALE}`];
  return Number((await promisify(execFile)(process.execPath, command)).stdout);
}

test.each(Object.entries(DIMENSIONS))(
  "an operation executes little more with ten times: %s",
  async (name, { size }) => {
    const scaled = Math.ceil(size * SCALE);
    const [small, large] = await Promise.all(
      [scaled, 10 * scaled].map((each) => blocksPerOperation(name, each)),
    );
    expect(small).toBeGreaterThan(10);
    // The logarithm of 1,000 is 1.5 times that of 100.
    expect(large! / small!).toBeLessThan(1.5);
  },
);
