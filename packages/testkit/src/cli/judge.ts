// Runs the checkers that the command requests, and combines their results into one verdict for every model.
import {
  type Anomaly,
  checkLinearizable,
  checkTransactions,
  type LinearizabilityFailure,
  type Model,
} from "../checkers/index.ts";
import { checkBankTotal } from "../checkers/invariants/bank.ts";
import { checkLongFork } from "../checkers/invariants/long-fork.ts";
import { checkAtomicView } from "../checkers/sessions/atomic-view.ts";
import { checkMonotonicWrites, checkWritesFollowReads } from "../checkers/sessions/others-reads.ts";
import { checkMonotonicReads, checkReadYourWrites } from "../checkers/sessions/own-reads.ts";
import { modelNamed, proscribedBy } from "../checkers/transactions/models.ts";
import type { CheckResult } from "../checkers/violation.ts";
import type { History, Value } from "../history/index.ts";

/** A fault that can be reported and drawn. */
export interface Fault {
  /** The kind of anomaly, `not-linearizable`, or the name of the small check. */
  readonly kind: string;
  readonly isProscribed: boolean;
  readonly transactions: readonly number[];
  readonly explanation: string;
  readonly anomaly?: Anomaly;
  readonly failure?: LinearizabilityFailure;
}

export interface Verdict {
  readonly model: string;
  /** `"unknown"` when nothing was found, but a search was abandoned. */
  readonly valid: boolean | "unknown";
  readonly faults: readonly Fault[];
  /** The number of faults of each kind, if there are more than in `faults`. */
  readonly counts: Readonly<Record<string, number>>;
  /** The models that the history does not rule out. Empty when linearizability was checked. */
  readonly notRuledOut: readonly Model[];
  /** Descriptions of the searches that were abandoned. */
  readonly givenUp: readonly string[];
  /** How many observations each small check used. */
  readonly judged: Readonly<Record<string, number>>;
}

const SMALL_CHECKS: Readonly<Record<string, (history: History) => CheckResult>> = {
  "atomic-view": checkAtomicView,
  "long-fork": checkLongFork,
  "monotonic-reads": checkMonotonicReads,
  "read-your-writes": checkReadYourWrites,
  "monotonic-writes": checkMonotonicWrites,
  "writes-follow-reads": checkWritesFollowReads,
};

/** The names that `--also` accepts. */
export const SMALL_CHECK_NAMES: readonly string[] = [...Object.keys(SMALL_CHECKS), "bank=TOTAL"];

/** The other model names: linearizability of single objects, or only the small checks. */
export const OTHER_MODELS = ["linearizable", "none"] as const;

export interface JudgeOptions {
  readonly model: string;
  readonly also: readonly string[];
  readonly initial: Value;
  /**
   * How many configurations of one object, or edges for one kind of cycle, are explored before a search is
   * abandoned.
   */
  readonly limit?: number;
}

/**
 * @throws {RangeError} for unknown names, {TypeError} or {HistoryError} for a history that the model cannot
 * check
 */
export function judge(history: History, options: JudgeOptions): Verdict {
  const { also } = options;
  const small = also.map((name) => ({ name: name.split("=")[0]!, result: smallCheck(name)(history) }));
  const main = mainVerdict(history, options);
  const faults = small.flatMap(({ name, result }) =>
    result.violations.map((violation) => ({ kind: name, isProscribed: true, ...violation })),
  );
  const isSmallValid = small.every(({ result }) => result.valid);
  return {
    ...main,
    valid: isSmallValid ? main.valid : false,
    faults: [...main.faults, ...faults],
    counts: { ...main.counts, ...Object.fromEntries(small.map(({ name, result }) => [name, result.count])) },
    judged: Object.fromEntries(small.map(({ name, result }) => [name, result.judged])),
  };
}

function mainVerdict(history: History, { model, initial, limit }: JudgeOptions): Verdict {
  const nothing = { model, valid: true, faults: [], counts: {}, notRuledOut: [], givenUp: [], judged: {} };
  if (model === "none") return nothing;
  if (model === "linearizable") {
    const { valid, failures, undecided } = checkLinearizable(history, {
      initial,
      ...(limit === undefined ? {} : { configurationsMax: limit }),
    });
    const faults = failures.map((failure) => ({
      kind: "not-linearizable",
      isProscribed: true,
      transactions: [...failure.longest.slice(-1), failure.blocked],
      explanation: failure.explanation,
      failure,
    }));
    return { ...nothing, valid, faults, givenUp: undecided.map((key) => `key ${JSON.stringify(key)}`) };
  }
  const result = checkTransactions(history, {
    model: modelNamed(model),
    initial,
    ...(limit === undefined ? {} : { stepsMax: limit }),
  });
  const { anomalies, counts, notRuledOut, givenUp } = result;
  const faults = anomalies.map((anomaly) => ({ ...anomaly, anomaly }));
  const proscribed = proscribedBy(result.model);
  const isOpen = givenUp.some((kind) => proscribed.has(kind));
  const valid = result.valid && isOpen ? "unknown" : result.valid;
  return { ...nothing, valid, faults, counts, notRuledOut, givenUp };
}

function smallCheck(name: string): (history: History) => CheckResult {
  const known = SMALL_CHECKS[name];
  if (known !== undefined) return known;
  const [, total] = /^bank=(-?\d+(?:\.\d+)?)$/.exec(name) ?? [];
  if (total === undefined)
    throw new RangeError(`Unknown check ${name}; the checks are ${SMALL_CHECK_NAMES.join(", ")}`);
  return (history) => checkBankTotal(history, { total: Number(total) });
}
