/** Trials that start the exploration of 2pc or the simulator in a copy of the workspace. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { twoPhaseMutants } from "../../mutants/2pc.ts";
import { paxosMutants } from "../../mutants/paxos.ts";
import { trialFor } from "./mutant.ts";
import { runTrial } from "./trial.ts";
import { WorkspaceCopy } from "./workspace-copy.ts";

const repository = join(import.meta.dirname, "..", "..", "..", "..");

/** Each of these is caught within a few seeds, by a different check. */
const QUICK = ["accepted-before-durable", "promise-forgotten-on-restart", "leader-counts-itself-unflushed"];

test.each(twoPhaseMutants.mutants)("the exploration of 2pc catches $name", async (mutant) => {
  using copy = new WorkspaceCopy(repository, twoPhaseMutants.packages);
  const trial = trialFor(twoPhaseMutants.trial, mutant);
  const { by, caught } = await copy.withMutant(mutant, () => runTrial(copy.root, trial, "test"));
  expect(by).toMatch(/^(TP-\d+:|the next step throws)/);
  expect(caught).toBe(true);
});

test("some quick mutants of paxos are caught, the unchanged product is not", async () => {
  using copy = new WorkspaceCopy(repository, paxosMutants.packages);
  expect(runTrial(copy.root, paxosMutants.trial, "quick", 2).caught).toBe(false);
  for (const mutant of paxosMutants.mutants.filter(({ name }) => QUICK.includes(name))) {
    const verdict = await copy.withMutant(mutant, () => runTrial(copy.root, paxosMutants.trial, "quick", 60));
    expect(verdict, mutant.name).toMatchObject({ caught: true });
  }
});
