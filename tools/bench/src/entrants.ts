/** Measures the stores of an application in alternating rounds of a fixed time, and then audits them. */
import { compare } from "./compare.ts";
import type { Progress } from "./progress.ts";
import type { MeasuredRow } from "./report/row.ts";
import { type RoundLengths, type TimedRun, timed } from "./timed.ts";

export interface ContestPlan extends RoundLengths {
  readonly rounds: number;
  /** The first warm-up of a store. V8 needs many thousands of transactions to compile all of their code. */
  readonly compileSeconds: number;
  readonly progress: Progress;
}

export interface Conditions {
  /** Matters only to PostgreSQL. The others are always serializable. */
  readonly isolation?: "serializable" | undefined;
  /** Whether the application's subscriptions are open. */
  readonly isWatched?: boolean | undefined;
}

/** A loaded store that counts what it has acknowledged. */
export interface Audited {
  readonly store: { readonly name: string };
  drive(seconds: number, callers: number, conditions: Conditions): Promise<TimedRun>;
  /** @throws Error if the store is inconsistent */
  audit(after: string): Promise<void>;
}

/** One subject of a case. */
export interface Entrant extends Conditions {
  readonly audited: Audited;
  readonly callers: number;
  /** Default: the name of the store. */
  readonly name?: string;
}

/** @returns a row and the measured rounds for each entrant. Ratios are relative to the first one */
export async function measureEntrants(
  suite: string,
  name: string,
  entrants: readonly Entrant[],
  plan: ContestPlan,
): Promise<{ rows: MeasuredRow[]; runs: TimedRun[][] }> {
  const runs = entrants.map((): TimedRun[] => []);
  const subjects = entrants.map(({ audited, callers, name = audited.store.name, ...conditions }, i) =>
    timed(name, plan, runs[i]!, (seconds) => audited.drive(seconds, callers, conditions)),
  );
  const rows = await compare([{ name, subjects, operations: 1 }], { suite, ...plan });
  for (const audited of new Set(entrants.map(({ audited }) => audited))) await audited.audit(`"${name}"`);
  return { rows, runs };
}

/** PostgreSQL at its default isolation level, and at that of Khonsu. */
export function atBothLevels(audited: Audited): Omit<Entrant, "callers">[] {
  return [
    { audited, name: `${audited.store.name}, read committed` },
    { audited, name: `${audited.store.name}, serializable`, isolation: "serializable" },
  ];
}

export function caseOf(where: string, callers: number): string {
  return `${where}, ${callers} ${callers === 1 ? "caller" : "callers"}`;
}
