// Runs a target with many seeds, and reduces the failures. The runner knows nothing of the system under test
// and prints nothing.

import { shrinkList } from "./shrink.ts";
import type { Plan, RunResult, Target } from "./target.ts";

/** A reported failure, with everything needed to repeat and understand it. */
export interface FailureReport {
  readonly target: string;
  readonly seed: string;
  readonly options: Readonly<Record<string, unknown>>;
  readonly kind: "crash" | "safety" | "liveness";
  readonly check: string;
  readonly message: string;
  readonly stack: string | undefined;
  /** The number of faults and operations in the plan, and how many of them the failure needs. */
  readonly partsBefore: number;
  readonly parts: readonly string[];
  /** The last lines of the trace of the reduced run. */
  readonly trace: readonly string[];
  readonly droppedLines: number;
}

export interface RunnerOptions {
  readonly seeds: Iterable<string>;
  /** Called before each seed. Returning false ends the session. */
  readonly mayContinue: () => boolean;
  /** The maximum number of attempts to reduce one failure. 0 does not reduce it. */
  readonly shrinkAttemptsMax: number;
  readonly traceLinesMax: number;
  /** The session ends after this many failures. */
  readonly failuresMax: number;
  readonly onProgress?: (totals: RunTotals) => void;
}

export interface RunTotals {
  seeds: number;
  steps: number;
  simulatedSeconds: number;
  readonly faults: Record<string, number>;
  readonly counts: Record<string, number>;
  readonly failures: FailureReport[];
}

export async function runSeeds<Part, P extends Plan<Part>>(
  target: Target<Part, P>,
  options: RunnerOptions,
): Promise<RunTotals> {
  const totals: RunTotals = {
    seeds: 0,
    steps: 0,
    simulatedSeconds: 0,
    faults: {},
    counts: {},
    failures: [],
  };
  for (const seed of options.seeds) {
    if (!options.mayContinue() || totals.failures.length >= options.failuresMax) break;
    const plan = target.plan(seed);
    const result = await target.run(plan, { traceLinesMax: 0 });
    addResult(totals, result);
    if (result.failure !== undefined) totals.failures.push(await reduce(target, plan, result, options));
    options.onProgress?.(totals);
    await new Promise((resolve) => setImmediate(resolve)); // lets the progress line update
  }
  return totals;
}

function addResult(totals: RunTotals, result: RunResult): void {
  totals.seeds += 1;
  totals.steps += result.steps;
  totals.simulatedSeconds += result.simulatedUs / 1_000_000;
  for (const [kind, count] of Object.entries(result.faults)) {
    totals.faults[kind] = (totals.faults[kind] ?? 0) + count;
  }
  for (const [name, count] of Object.entries(result.counts)) {
    totals.counts[name] = (totals.counts[name] ?? 0) + count;
  }
}

/**
 * Leaves out faults and operations as long as the run fails in the same way. Then runs once more to record
 * the trace.
 */
async function reduce<Part, P extends Plan<Part>>(
  target: Target<Part, P>,
  plan: P,
  original: RunResult,
  options: RunnerOptions,
): Promise<FailureReport> {
  const failure = original.failure as NonNullable<RunResult["failure"]>;
  let attempts = 0;
  const parts = await shrinkList(
    plan.parts,
    async (part) => {
      attempts += 1;
      const result = await target.run({ ...plan, parts: part }, { traceLinesMax: 0 });
      return result.failure?.kind === failure.kind && result.failure.check === failure.check;
    },
    () => attempts < options.shrinkAttemptsMax,
  );
  const final = await target.run({ ...plan, parts }, { traceLinesMax: options.traceLinesMax });
  const shown = final.failure ?? failure;
  return {
    target: target.name,
    seed: plan.seed,
    options: plan.options,
    kind: shown.kind,
    check: shown.check,
    message: shown.message,
    stack: stacksOf(shown.cause),
    partsBefore: plan.parts.length,
    parts: parts.map((part) => target.describePart(part)),
    trace: final.trace.lines,
    droppedLines: final.trace.droppedLines,
  };
}

/** With those of its causes, since a driver wraps the error of a state machine. */
function stacksOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const cause = stacksOf(error.cause);
  return cause === undefined ? error.stack : `${error.stack}\ncaused by ${cause}`;
}
