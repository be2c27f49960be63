import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { describe, expect, test } from "vitest";
import { type Mutant, replaceOnce, trialFor } from "./mutant.ts";
import { loadSuite, suiteNames } from "./suites.ts";
import { runTrial } from "./trial.ts";
import { WorkspaceCopy } from "./workspace-copy.ts";

const repository = join(import.meta.dirname, "..", "..", "..", "..");
const testFiles = globSync("packages/*/{src,test}/**/*.test.ts", { cwd: repository });

/** The linter's report of syntax errors and undeclared names in these files. Empty if there are none. */
function lint(files: ReadonlyMap<string, string>): string {
  const cwd = mkdtempSync(join(tmpdir(), "khonsu-mutants-test-"));
  try {
    for (const [name, text] of files) writeFileSync(join(cwd, name), text);
    const biome = join(repository, "node_modules", ".bin", "biome");
    const args = ["lint", "--only=correctness/noUndeclaredVariables", "--colors=off", "."];
    const { status, stderr } = spawnSync(biome, args, { cwd, encoding: "utf8" });
    return status === 0 ? "" : stderr;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

describe("mutants", () => {
  test("a replacement applies exactly once", () => {
    expect(replaceOnce("a b c", "b", "x", "here")).toBe("a x c");
    expect(() => replaceOnce("a b c", "d", "x", "here")).toThrowError(
      "Cannot apply here: the text to replace is not there",
    );
    expect(() => replaceOnce("b b", "b", "x", "here")).toThrowError("more than once");
  });

  test.each(suiteNames)("every mutant of %s has a unique name", async (name) => {
    const { mutants } = await loadSuite(name);
    expect(new Set(mutants.map((mutant) => mutant.name)).size).toBe(mutants.length);
  });

  // Vitest ignores a filter without files if another one has some.
  test.each(suiteNames)("the test files that the trials of %s name exist", async (name) => {
    const { mutants, trial } = await loadSuite(name);
    const trials = mutants.map((mutant) => trialFor(trial, mutant));
    const runs = trials.flatMap((each) =>
      each.kind === "command" ? each.command.join(" ").split(" && ") : [],
    );
    const missing = [...new Set(runs)].flatMap((run) => {
      const [, root, args = ""] = /--root (\S+) (.*)/.exec(run) ?? [];
      const filters = args.match(/(?<!\S)[\w/.-]+\.test\b/g) ?? [];
      return filters.filter(
        (filter) => !testFiles.some((file) => file.startsWith(`${root}/`) && file.includes(filter)),
      );
    });
    expect(missing).toEqual([]);
  });

  // One test for all suites, since each start of the linter takes as long as its work on a suite.
  test("every mutant still applies and can run", async () => {
    const suites = await Promise.all(suiteNames.map(loadSuite));
    const mutated = new Map<string, string>();
    for (const mutant of suites.flatMap(({ mutants }) => mutants)) {
      const texts = new Map<string, string>();
      for (const { file, search, replace } of [mutant, ...(mutant.also ?? [])]) {
        const before = texts.get(file) ?? readFileSync(join(repository, file), "utf8");
        texts.set(file, replaceOnce(before, search, replace, `${mutant.name} to ${file}`));
      }
      for (const [file, text] of texts) mutated.set(`${mutant.name}.${mutated.size}.${basename(file)}`, text);
    }
    // Every trial would fail on such an error, without noticing the bug.
    expect(lint(mutated)).toBe("");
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
});
