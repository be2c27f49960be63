// Declares a test for each mutant of a suite, which passes if the suite's trial notices the mutant. See
// docs/internals/mutants.md.

import { join } from "node:path";
import { isLong } from "@khonsu/properties/how-many";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type MutantTrial, trialFor } from "./mutant.ts";
import { loadSuite } from "./suites.ts";
import { runTrial } from "./trial.ts";
import { WorkspaceCopy } from "./workspace-copy.ts";

const REPOSITORY = join(import.meta.dirname, "..", "..", "..", "..");
/** The simulator derives its seeds from this text. */
const BASE = "mutant";
/** The seeds that the unchanged product must pass, over all profiles of a suite. */
const CONTROL_SEEDS = 100;

export async function testMutants(suiteName: string): Promise<void> {
  const { mutants, packages, trial: suiteTrial } = await loadSuite(suiteName);
  const controlSeeds = Math.ceil(CONTROL_SEEDS / new Set(mutants.map(({ profile }) => profile)).size);
  const soundTrials = new Set<string>();
  let copy: WorkspaceCopy;

  /** A trial that fails anyway would catch every mutant. */
  function requireSound(trial: MutantTrial): void {
    if (soundTrials.has(JSON.stringify(trial))) return;
    const { by, caught, message } = runTrial(copy.root, trial, BASE, controlSeeds);
    if (caught) throw new Error(`The unchanged product fails: ${by}: ${message}`);
    soundTrials.add(JSON.stringify(trial));
  }

  // A run of all the files of this package would otherwise take hours.
  describe.runIf(isLong)(suiteName, () => {
    beforeAll(() => {
      copy = new WorkspaceCopy(REPOSITORY, packages);
    });
    afterAll(() => copy[Symbol.dispose]());

    for (const mutant of mutants) {
      test(mutant.name, async ({ annotate }) => {
        const trial = trialFor(suiteTrial, mutant);
        requireSound(trial);
        const { by, caught, seeds } = await copy.withMutant(mutant, () => runTrial(copy.root, trial, BASE));
        expect(caught, `Nothing notices this bug: ${mutant.description}`).toBe(true);
        await annotate(seeds === undefined ? by : `${by}, after ${seeds} seeds`);
      });
    }
  });
}
