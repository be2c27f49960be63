// The types of mutants. A mutant is a deliberate bug, stored outside the product's code as a text to find and
// its replacement. Tests that do not notice the mutant would not notice the real bug either (DeMillo, Lipton,
// Sayward, "Hints on Test Data Selection", 1978).

/** One deliberate bug. */
export interface Mutant {
  /** A short, stable name in kebab-case. */
  readonly name: string;
  /** The bug in one sentence, as in a code review. */
  readonly description: string;
  /** The file, relative to the root of the repository. */
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly search: string;
  readonly replace: string;
  /** The simulator profile that finds this bug, or the last argument of the command that does. */
  readonly profile?: string;
  /** Further replacements of the same bug. */
  readonly also?: readonly { readonly file: string; readonly search: string; readonly replace: string }[];
}

/** How the mutants of a suite are tested. */
export type MutantTrial =
  /** Runs `pnpm sim <target>` with fixed seeds, one after the other, until one fails. */
  | {
      readonly kind: "simulator";
      readonly target: string;
      readonly seedsMax: number;
      readonly minutesMax: number;
      /** The profile for the runs. */
      readonly profile?: string;
    }
  /**
   * Runs a command in the copy of the repository. A non-zero exit status means that the mutant was caught.
   */
  | {
      readonly kind: "command";
      readonly command: readonly [string, ...string[]];
      readonly minutesMax: number;
    };

/** The mutants of one part of the product. */
export interface MutantSuite {
  /**
   * The directories under `packages/` that the trial needs, with the mutated code or the code that runs it.
   */
  readonly packages: readonly string[];
  readonly trial: MutantTrial;
  readonly mutants: readonly Mutant[];
}

/** Replaces the only occurrence of `search` in `text`. Throws if there is none, or more than one. */
export function replaceOnce(text: string, search: string, replace: string, where: string): string {
  const first = text.indexOf(search);
  if (first < 0) throw new Error(`Cannot apply ${where}: the text to replace is not there`);
  if (text.indexOf(search, first + 1) >= 0)
    throw new Error(`Cannot apply ${where}: the text occurs more than once`);
  return text.slice(0, first) + replace + text.slice(first + search.length);
}

/** A run of vitest in one package. */
export interface VitestRun {
  /** The directory under `packages/`. */
  readonly root: string;
  /** File filters and options, as for a shell. */
  readonly args: string;
  /** Whether the tests run in their long form. Default: false. */
  readonly isLong?: boolean;
}

/** Bundling the configuration would take a tenth of a short trial. */
const VITEST = "node_modules/.bin/vitest run --configLoader=native --bail=1 --reporter=default";

/** A trial that executes the runs one after another and stops at the first failing test. */
export function vitestTrial(minutesMax: number, ...runs: readonly VitestRun[]): MutantTrial {
  const commands = runs.map(({ root, args, isLong }) => {
    const vitest = `${VITEST} --root packages/${root} ${args}`;
    return isLong === true ? `KHONSU_LONG=1 ${vitest}` : vitest;
  });
  return { kind: "command", command: ["sh", "-c", commands.join(" && ")], minutesMax };
}

/** The trial of a suite, with the mutant's profile. */
export function trialFor(trial: MutantTrial, { profile }: Mutant): MutantTrial {
  if (profile === undefined) return trial;
  return trial.kind === "command"
    ? { ...trial, command: [...trial.command, profile] }
    : { ...trial, profile };
}
