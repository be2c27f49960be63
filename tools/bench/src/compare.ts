/**
 * The measuring loop. It runs all subjects of a case in turn, for several rounds, so that a disturbance of
 * the machine affects all of them. A figure is the median over the rounds, and ratios are taken within a
 * round.
 *
 * Common benchmark libraries measure one subject after the other, and so cannot do this.
 */
import type { Progress } from "./progress.ts";
import type { MeasuredRow } from "./report/row.ts";

/** One of the programs or settings that a case compares. */
export interface Subject {
  readonly name: string;
  /**
   * The part of the case's operations that this subject does, for one that is very slow. Default: 1, all of
   * them.
   */
  readonly share?: number;
  /**
   * Sets up the subject.
   * @throws Unavailable if this machine lacks something that the subject needs
   */
  prepare(): Promise<Prepared> | Prepared;
}

export interface Prepared {
  /**
   * Does `operations` operations.
   *
   * @param latencies a subject that measures latencies itself adds them here, in microseconds, for all
   *   operations or a sample
   */
  run(operations: number, latencies: number[]): Promise<void> | void;
  /**
   * Warms the subject up before the rounds; this is not measured. Default: `run` with the case's warm-up
   * operations.
   */
  warm?(): Promise<void>;
  /** The clock that times `run`, in milliseconds. Default: real time. */
  now?(): number;
  /** Finishes the background work of a call of `run`; this is not measured. */
  settle?(): Promise<void>;
  close?(): Promise<void> | void;
}

export interface BenchCase {
  readonly name: string;
  /** The subjects. Ratios are relative to the first one. */
  readonly subjects: readonly Subject[];
  /** The operations of each subject in a round. */
  readonly operations: number;
  /**
   * The operations of each subject before the first round, which are not measured. Default: a fifth of
   * `operations`.
   */
  readonly warmUp?: number;
  /** The operations in one call of `run`, which is timed as a whole. Default: a hundredth of `operations`. */
  readonly slice?: number;
}

/** Reports that a peer is not installed. The message says how to get it. */
export class Unavailable extends Error {}

export interface CompareOptions {
  readonly suite: string;
  readonly rounds: number;
  readonly progress: Progress;
}

interface Measured {
  readonly subject: Subject;
  readonly prepared: Prepared;
  readonly rates: number[];
  readonly latencies: number[];
}

export async function compare(cases: readonly BenchCase[], options: CompareOptions): Promise<MeasuredRow[]> {
  const rows: MeasuredRow[] = [];
  options.progress.plan(cases.reduce((sum, each) => sum + each.subjects.length * (options.rounds + 1), 0));
  for (const each of cases) rows.push(...(await compareCase(each, options)));
  return rows;
}

async function compareCase(
  each: BenchCase,
  { suite, rounds, progress }: CompareOptions,
): Promise<MeasuredRow[]> {
  const subjects: Measured[] = [];
  for (const subject of each.subjects) {
    const prepared = await ifAvailable(subject.name, () => subject.prepare(), progress);
    if (prepared === undefined) continue;
    subjects.push({ subject, prepared, rates: [], latencies: [] });
  }
  try {
    for (let round = -1; round < rounds; round++) {
      for (const measured of subjects) {
        progress.step(`${each.name}: ${measured.subject.name}`);
        await measure(measured, each, round >= 0);
      }
    }
  } finally {
    for (const { prepared } of subjects) await prepared.close?.();
  }
  const first = subjects[0];
  if (first === undefined) return [];
  return subjects.map((measured) => toRow(suite, each, measured, first));
}

/** Opens a subject or a peer. If it is `Unavailable`, this says so and returns undefined. */
export async function ifAvailable<T>(
  name: string,
  open: () => Promise<T> | T,
  progress: Progress,
): Promise<T | undefined> {
  try {
    return await open();
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    progress.note(`skipped ${name}: ${error.message}`);
    return undefined;
  }
}

/** Measures one round of one subject. A round that does not count only warms it up. */
async function measure(
  { subject, prepared, rates, latencies }: Measured,
  each: BenchCase,
  counts: boolean,
): Promise<void> {
  if (!counts && prepared.warm !== undefined) return prepared.warm();
  const wanted = counts ? each.operations : (each.warmUp ?? each.operations / 5);
  const total = Math.ceil(wanted * (subject.share ?? 1));
  const slice = Math.min(total, each.slice ?? Math.max(1, Math.floor(each.operations / 100)));
  const own: number[] = [];
  const now = () => prepared.now?.() ?? performance.now();
  let done = 0;
  let elapsed = 0;
  while (done < total) {
    const operations = Math.min(slice, total - done);
    const before = own.length;
    const started = now();
    await prepared.run(operations, own);
    const milliseconds = now() - started;
    if (own.length === before) own.push((milliseconds * 1000) / operations);
    await prepared.settle?.();
    elapsed += milliseconds;
    done += operations;
  }
  if (!counts) return;
  rates.push((total / elapsed) * 1000);
  for (const latency of own) latencies.push(latency);
}

function toRow(suite: string, each: BenchCase, measured: Measured, first: Measured): MeasuredRow {
  const { subject, rates, latencies } = measured;
  const ratios = rates.map((rate, round) => first.rates[round]! / rate);
  const sorted = [...latencies].sort((a, b) => a - b);
  return {
    suite,
    case: each.name,
    subject: subject.name,
    ops_per_s: rate(median(rates)),
    p50_us: rounded(quantile(sorted, 0.5)),
    p99_us: rounded(quantile(sorted, 0.99)),
    rounds: rates.length,
    ratio_to_khonsu: rounded(median(ratios)),
    ops_per_s_min: rate(Math.min(...rates)),
    ops_per_s_max: rate(Math.max(...rates)),
  };
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** @param sorted in ascending order, not empty */
export function quantile(sorted: readonly number[], q: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))]!;
}

/**
 * The smallest value that at least the share `q` of all values does not exceed. For a hundred values and a
 * `q` of 0.99, this is the second largest.
 *
 * @param sorted in ascending order, not empty
 */
export function nearestRank(sorted: readonly number[], q: number): number {
  return sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)]!;
}

/** Rounds a rate to whole operations per second, unless it is small. */
function rate(value: number): number {
  return value >= 1000 ? Math.round(value) : rounded(value);
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
