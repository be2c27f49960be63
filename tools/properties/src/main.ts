/**
 * `pnpm properties [package…] [--seed N] [--minutes M] [--times N]` runs the property tests with new seeds.
 * Each round has its own seed, and a test that fails prints how to rerun it. See docs/internals/testing.md.
 */
import { spawnSync } from "node:child_process";
import { join, relative } from "node:path";
import process from "node:process";
import { Command, InvalidArgumentError } from "commander";
import { type PackageFiles, propertyFiles } from "./property-files.ts";
import { derivedSeed, newSeed } from "./seed.ts";

interface Options {
  readonly seed?: number;
  readonly minutes?: number;
  readonly times: number;
}

const ROOT = join(import.meta.dirname, "..", "..", "..");
const VITEST = join(ROOT, "node_modules", "vitest", "vitest.mjs");

await new Command("properties")
  .description("Runs the property tests of the repository with new seeds.")
  .argument("[packages...]", "the packages, by directory or by name (default: all)")
  .option("--seed <n>", "the seed of the first round (default: a random one)", natural)
  .option(
    "--minutes <m>",
    "run rounds repeatedly, and start no package after this many minutes (default: one round)",
    positive,
  )
  .option("--times <n>", "number of runs of each property per round, each with a different seed", natural, 1)
  .action(main)
  .parseAsync();

function main(names: readonly string[], { seed, minutes, times }: Options): void {
  const packages = chosen(names);
  const base = seed ?? newSeed();
  const until = minutes === undefined ? undefined : Date.now() + minutes * 60_000;
  const mayContinue = () => until === undefined || Date.now() < until;
  for (let round = 0; round === 0 || (until !== undefined && mayContinue()); round++) {
    const roundSeed = derivedSeed(base, round);
    process.stdout.write(`Round ${round + 1} of ${base}: KHONSU_SEED=${roundSeed}\n`);
    for (const one of packages) {
      if (mayContinue() && !passes(one, roundSeed, times)) process.exitCode = 1;
    }
  }
}

/**
 * Runs a package's test files. The output of vitest goes to this process's output.
 * @returns whether all tests passed
 */
function passes({ directory, files }: PackageFiles, seed: number, times: number): boolean {
  process.stdout.write(`\n${relative(ROOT, directory)}\n`);
  const parameters = ["run", "--reporter=dot", `--repeats=${times - 1}`, ...files];
  const env = { ...process.env, KHONSU_SEED: String(seed) };
  const { status, error } = spawnSync(process.execPath, [VITEST, ...parameters], {
    cwd: directory,
    env,
    stdio: "inherit",
  });
  if (error !== undefined) throw error;
  return status === 0;
}

function chosen(names: readonly string[]): PackageFiles[] {
  const all = propertyFiles(ROOT);
  const namesOf = ({ name, directory }: PackageFiles) => [name, relative(ROOT, directory)];
  const unknown = names.find((name) => !all.some((one) => namesOf(one).includes(name)));
  if (unknown !== undefined) {
    const known = all.map(({ directory }) => relative(ROOT, directory)).join(", ");
    throw new RangeError(
      `Cannot run the properties of ${unknown}: the packages with properties are ${known}`,
    );
  }
  return all.filter((one) => names.length === 0 || namesOf(one).some((name) => names.includes(name)));
}

function natural(text: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || value >= 2 ** 31)
    throw new InvalidArgumentError("It must be an integer from 0 to 2^31 - 1.");
  return value;
}

function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0) || !Number.isFinite(value)) throw new InvalidArgumentError("It must be a number above 0.");
  return value;
}
