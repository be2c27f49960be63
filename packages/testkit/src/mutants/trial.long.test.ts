/** Trials that start vitest or the simulator in a copy of the workspace. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { twoPhaseMutants } from "../../mutants/2pc.ts";
import { paxosMutants } from "../../mutants/paxos.ts";
import { testTrial, trialFor } from "./mutant.ts";
import { runTrial } from "./trial.ts";
import { WorkspaceCopy } from "./workspace-copy.ts";

const repository = join(import.meta.dirname, "..", "..", "..", "..");

/** Each of these is caught within a few seeds, by a different check. */
const QUICK = ["accepted-before-durable", "promise-forgotten-on-restart", "leader-counts-itself-unflushed"];

test("a name that matches no test catches nothing, even if the tests of the file fail", () => {
  using copy = new WorkspaceCopy(repository, ["hash-ring"]);
  const source = `import { test } from "vitest"; test("it's (bad)", () => { throw new Error(); });`;
  writeFileSync(join(copy.root, "packages", "hash-ring", "bad.test.ts"), source);
  const verdictOf = (name: string) => runTrial(copy.root, testTrial("hash-ring", "bad.test.ts", name), "");
  expect(verdictOf("it's (bad)")).toMatchObject({ caught: true, by: "bad.test.ts > it's (bad)" });
  expect(verdictOf("renamed").caught).toBe(false);
});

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
