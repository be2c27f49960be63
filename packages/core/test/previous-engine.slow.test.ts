/**
 * Runs random concurrent programs in this engine and in the previous one. Reads, errors, commits and watch
 * events must be equal, except as `previous-engine/intended.ts` says.
 */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import * as current from "../src/index.ts";
import { reasonOf } from "./previous-engine/intended.ts";
import { loadPreviousEngine, PREVIOUS_COMMIT } from "./previous-engine/load.ts";
import { type Run, runProgram } from "./previous-engine/program.ts";

const STEPS = 60;

const hasFault = (run: Run) => run.difference !== undefined && reasonOf(run) === undefined;

test("random programs have the same results as in the previous engine", async ({ skip }) => {
  const previous = await loadPreviousEngine();
  if (previous === undefined) {
    const why = `The comparison with the previous engine is skipped: git lacks the commit ${PREVIOUS_COMMIT}`;
    console.warn(why);
    return skip(why);
  }
  const numRuns = howMany(80, 1000);
  let complete = 0;
  await fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.integer())), async (seed) => {
      const skipped = new Set<number>();
      const run = () => runProgram([previous, current], seed, STEPS, skipped);
      const first = await run();
      if (first.difference === undefined) complete++;
      if (!hasFault(first)) return;
      for (let step = STEPS - 1; step >= 0; step--) {
        skipped.add(step);
        if (!hasFault(await run())) skipped.delete(step);
      }
      const { steps, difference } = await run();
      expect(difference, steps.join("\n")).toBeUndefined();
    }),
    { numRuns },
  );
  expect(complete, "programs that ran to their end").toBeGreaterThan(0.75 * numRuns);
});
