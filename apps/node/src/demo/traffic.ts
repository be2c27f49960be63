/**
 * Workers that reschedule flights, and audits that sum up all flights at the same time. Each is a loop in
 * this thread, and the others run while it awaits something.
 */
import { setTimeout as sleep, setImmediate as yieldToOthers } from "node:timers/promises";
import type { TransactionContext } from "@khonsu/core";
import { type Check, check } from "./check.ts";
import { addFlights, areEqual, describeTotals, FLIGHTS_PREFIX, NO_FLIGHTS, type Totals } from "./flights.ts";
import { FLIGHTS_PER_MOVE, type Move } from "./move-log.ts";
import type { Random } from "./random.ts";
import { drawPlan, type Plan } from "./reschedule.ts";
import type { Inspection } from "./verify.ts";

const POLL_MS = 10;
export const SLOTS_PER_SLICE = 8;

/** Commits a move on a store. Resolves to undefined if it was not acknowledged. */
export type Mover = (plan: Plan, worker: number) => Promise<Move | undefined>;

/** A move whose commit was acknowledged. Times are those of `performance.now()`. */
export interface Acknowledged {
  readonly move: Move;
  readonly worker: number;
  readonly begunAt: number;
  readonly at: number;
}

export interface TrafficSummary {
  readonly seconds: number;
  /** The number of acknowledged commits. */
  readonly commits: number;
  readonly commitsPerSecond: number;
  readonly flightsMoved: number;
  /** Milliseconds from the first attempt to the acknowledgement, including retries and a failover. */
  readonly latency: Readonly<Record<"p50" | "p90" | "p99" | "p999" | "max", number>>;
}

export interface AuditCounts {
  audits: number;
  /** How many audits saw wrong totals. */
  wrong: number;
  /** How many audits could not finish. */
  failed: number;
  /** The totals of the first wrong audit. */
  firstWrong?: Totals;
}

export class Traffic {
  readonly acknowledged: Acknowledged[] = [];
  readonly #startedAt = performance.now();
  readonly #loops: Promise<void>[] = [];
  #isOver = false;
  #failure: { readonly error: unknown } | undefined = undefined;

  /** Starts the workers. */
  constructor(mover: Mover, before: Inspection, workers: number, random: Random) {
    let { nextId } = before;
    for (let worker = 0; worker < workers; worker++) {
      const stream = random.split(worker);
      this.#repeat(async () => {
        const begunAt = performance.now();
        const move = await mover(drawPlan(stream, nextId++, before.slots), worker);
        if (move !== undefined) this.acknowledged.push({ move, worker, begunAt, at: performance.now() });
      });
    }
  }

  /**
   * Repeats an audit until the traffic stops, at least once.
   * @param audit resolves to undefined if it could not finish
   * @returns counts that are final once the traffic has stopped
   */
  audit(expected: Totals, audit: () => Promise<Totals | undefined>): AuditCounts {
    const counts: AuditCounts = { audits: 0, wrong: 0, failed: 0 };
    this.#repeat(async () => {
      const totals = await audit();
      counts[totals === undefined ? "failed" : "audits"]++;
      if (totals === undefined || areEqual(totals, expected)) return;
      counts.wrong++;
      counts.firstWrong ??= totals;
    });
    return counts;
  }

  /**
   * Waits until the condition holds.
   * @throws the error of a worker or an audit that has failed
   */
  async until(holds: () => boolean): Promise<void> {
    while (this.#failure === undefined && !holds()) await sleep(POLL_MS);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Waits for this long, and until at least one flight was moved. Returns the commits per second. */
  async runFor(milliseconds: number, onProgress?: (milliseconds: number) => void): Promise<number> {
    const from = performance.now();
    const before = this.acknowledged.length;
    await this.until(() => {
      onProgress?.(performance.now() - from);
      return performance.now() - from >= milliseconds && this.acknowledged.length > before;
    });
    return (1000 * (this.acknowledged.length - before)) / (performance.now() - from);
  }

  /** Stops the workers after their current transactions. */
  async stop(): Promise<TrafficSummary> {
    this.#isOver = true;
    await Promise.all(this.#loops);
    await this.until(() => true);
    const seconds = (performance.now() - this.#startedAt) / 1000;
    const commits = this.acknowledged.length;
    const latency = latencyOf(this.acknowledged);
    return {
      seconds,
      commits,
      commitsPerSecond: commits / seconds,
      flightsMoved: commits * FLIGHTS_PER_MOVE,
      latency,
    };
  }

  /**
   * Starts no more transactions. It does not wait for the current ones, which end when the store is closed.
   */
  [Symbol.dispose](): void {
    this.#isOver = true;
  }

  #repeat(step: () => Promise<void>): void {
    const loop = async () => {
      do await step();
      while (!this.#isOver);
    };
    this.#loops.push(
      loop().catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
  }
}

/** Counts and sums all flights, and lets the workers run in between. */
export async function sumFlights(tx: TransactionContext): Promise<Totals> {
  let totals = NO_FLIGHTS;
  let slots = 0;
  for await (const [, batch] of tx.scan({ prefix: FLIGHTS_PREFIX })) {
    totals = addFlights(totals, batch);
    if (++slots % SLOTS_PER_SLICE === 0) await yieldToOthers();
  }
  return totals;
}

/** @param all audits that each read one snapshot, so that their totals are correct however long they take */
export function checkAudits(...all: readonly AuditCounts[]): Check {
  const sum = (name: "audits" | "wrong") => all.reduce((total, counts) => total + counts[name], 0);
  const first = all.find(({ firstWrong }) => firstWrong !== undefined)?.firstWrong;
  const found = `${sum("wrong")} of ${sum("audits")} were wrong${first ? `, the first saw ${describeTotals(first)}` : ""}`;
  return check("Every audit of a snapshot saw all flights", sum("wrong") === 0 && sum("audits") > 0, found);
}

function latencyOf(acknowledged: readonly Acknowledged[]): TrafficSummary["latency"] {
  const sorted = Float64Array.from(acknowledged, ({ at, begunAt }) => at - begunAt).sort();
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
  return { p50: at(0.5), p90: at(0.9), p99: at(0.99), p999: at(0.999), max: at(1) };
}
