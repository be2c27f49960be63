import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { howMany, someOf } from "@khonsu/properties/how-many";
import { describe, expect, test } from "vitest";
import { twoPhaseMutants } from "../../mutants/2pc.ts";
import { paxosMutants } from "../../mutants/paxos.ts";
import { type Mutant, replaceOnce, testTrial, trialFor } from "./mutant.ts";
import { loadSuite, suiteNames } from "./suites.ts";
import { runTrial } from "./trial.ts";
import { WorkspaceCopy } from "./workspace-copy.ts";

const repository = join(import.meta.dirname, "..", "..", "..", "..");

/** Each of these is caught within a few seeds, by a different check. */
const QUICK = [
  "accepted-before-durable",
  "promise-forgotten-on-restart",
  "leader-counts-itself-unflushed",
].slice(0, howMany(1, 3));

describe("mutants", () => {
  test("a replacement applies exactly once", () => {
    expect(replaceOnce("a b c", "b", "x", "here")).toBe("a x c");
    expect(() => replaceOnce("a b c", "d", "x", "here")).toThrowError(
      "Cannot apply here: the text to replace is not there",
    );
    expect(() => replaceOnce("b b", "b", "x", "here")).toThrowError("more than once");
  });

  test.each(suiteNames)("every mutant of %s has a unique name, still applies and parses", async (name) => {
    const { mutants } = await loadSuite(name);
    expect(new Set(mutants.map((mutant) => mutant.name)).size).toBe(mutants.length);
    for (const mutant of mutants) {
      const texts = new Map<string, string>();
      for (const { file, search, replace } of [mutant, ...(mutant.also ?? [])]) {
        const before = texts.get(file) ?? readFileSync(join(repository, file), "utf8");
        texts.set(file, replaceOnce(before, search, replace, `${mutant.name} to ${file}`));
      }
      // Every trial would fail on a syntax error, without noticing the bug.
      for (const text of texts.values()) expect(() => stripTypeScriptTypes(text), mutant.name).not.toThrow();
    }
  });

  test("a command as a trial: a non-zero exit status means caught", async () => {
    const fake = mkdtempSync(join(tmpdir(), "khonsu-mutants-test-"));
    mkdirSync(join(fake, "packages", "thing"), { recursive: true });
    mkdirSync(join(fake, "node_modules"));
    for (const file of ["package.json", "tsconfig.base.json"]) writeFileSync(join(fake, file), "{}");
    writeFileSync(join(fake, "packages", "thing", "check.mjs"), "process.exitCode = 1 + 1 === 2 ? 0 : 1;");
    const trial = {
      kind: "command",
      command: [process.execPath, "packages/thing/check.mjs"],
      minutesMax: 1,
    } as const;
    const file = "packages/thing/check.mjs";
    const mutant: Mutant = {
      name: "sum",
      description: "Adds wrongly.",
      file,
      search: "1 + 1",
      replace: "1 + 2",
    };
    try {
      using copy = new WorkspaceCopy(fake, ["thing"]);
      expect(runTrial(copy.root, trial, "test").caught).toBe(false);
      expect(await copy.withMutant(mutant, () => runTrial(copy.root, trial, "test").caught)).toBe(true);
      expect(runTrial(copy.root, trial, "test").caught).toBe(false);
    } finally {
      rmSync(fake, { recursive: true });
    }
  });

  test("a name that matches no test catches nothing, even if the tests of the file fail", () => {
    using copy = new WorkspaceCopy(repository, ["hash-ring"]);
    const source = `import { test } from "vitest"; test("it's (bad)", () => { throw new Error(); });`;
    writeFileSync(join(copy.root, "packages", "hash-ring", "bad.test.ts"), source);
    const verdictOf = (name: string) => runTrial(copy.root, testTrial("hash-ring", "bad.test.ts", name), "");
    expect(verdictOf("it's (bad)")).toMatchObject({ caught: true, by: "bad.test.ts > it's (bad)" });
    expect(verdictOf("renamed").caught).toBe(false);
  });

  test.each(someOf(twoPhaseMutants.mutants, 10))("the exploration of 2pc catches $name", async (mutant) => {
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
      const verdict = await copy.withMutant(mutant, () =>
        runTrial(copy.root, paxosMutants.trial, "quick", 60),
      );
      expect(verdict, mutant.name).toMatchObject({ caught: true });
    }
  });
});
