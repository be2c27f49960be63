/** The calls of each function. They are counted in plain numbers, since labels cost as much as a call. */
import { systemRuntime } from "@khonsu/core";
import { Counter, type Registry } from "prom-client";
import { CallHistogram, type Durations } from "./call-histogram.ts";
import { Counts, RecentEvents, type TrafficSlot } from "./recent-events.ts";

/** The calls of one function that a node has received since its start, as other nodes get them. */
export interface FunctionDigest {
  /** Empty for the calls of functions that do not exist. */
  readonly name: string;
  readonly calls: number;
  readonly appErrors: number;
  /** The calls that have ended with any other error. */
  readonly failures: number;
  readonly callsPerSecond: number;
  /** How often subscriptions have run it. */
  readonly subscriptionRuns: number;
  /** The calls of the last two minutes. */
  readonly latency: TrafficSlot["latency"];
}

interface Tally {
  /** The calls since the last scrape, by result. */
  readonly results: Map<string, number>;
  readonly seconds: Durations;
  readonly totals: { calls: number; appErrors: number; failures: number; subscriptionRuns: number };
  readonly recent: RecentEvents;
}

export class FunctionMetrics {
  readonly #calls: Counter<"function" | "result">;
  readonly #crossShardCalls: Counter<"function">;
  readonly #seconds: CallHistogram;
  readonly #tallies = new Map<string, Tally>();

  constructor(registers: Registry[], buckets: number[]) {
    this.#calls = new Counter({
      name: "khonsu_function_calls_total",
      help: "Calls that this node has received from callers, by function and result.",
      labelNames: ["function", "result"],
      registers,
    });
    this.#crossShardCalls = new Counter({
      name: "khonsu_function_cross_shard_calls_total",
      help: "Mutations that have left the batch of their partition because they need another shard.",
      labelNames: ["function"],
      registers,
    });
    this.#seconds = new CallHistogram(registers, buckets);
  }

  /** @param code of the error; undefined for a result. An app may make up any number of its own codes. */
  onCall(name: string, code: string | undefined, milliseconds: number): void {
    const result = code === undefined ? "ok" : code.startsWith("KHONSU_") ? code : "AppError";
    const { recent, results, seconds, totals } = this.#tallies.get(name) ?? this.#add(name);
    results.set(result, (results.get(result) ?? 0) + 1);
    seconds.add(milliseconds / 1000);
    recent.record(milliseconds);
    totals.calls++;
    if (result === "AppError") totals.appErrors++;
    else if (result !== "ok") totals.failures++;
  }

  onCrossShardCall(name: string): void {
    this.#crossShardCalls.inc({ function: name });
  }

  onSubscriptionRun(name: string): void {
    (this.#tallies.get(name) ?? this.#add(name)).totals.subscriptionRuns++;
  }

  digests(): FunctionDigest[] {
    return Array.from(this.#tallies, ([name, { recent, totals }]) => {
      const counts = new Counts();
      for (const slot of recent.slots()) counts.add(slot);
      return { name, ...totals, callsPerSecond: recent.rate(), latency: [...counts.latency] };
    });
  }

  /** Must be called before the metrics are read. */
  flush(): void {
    for (const [name, { results }] of this.#tallies) {
      for (const [result, count] of results) this.#calls.inc({ function: name, result }, count);
      results.clear();
    }
  }

  #add(name: string): Tally {
    const seconds = this.#seconds.add(name);
    const totals = { calls: 0, appErrors: 0, failures: 0, subscriptionRuns: 0 };
    const tally = { results: new Map(), seconds, totals, recent: new RecentEvents(systemRuntime.now) };
    this.#tallies.set(name, tally);
    return tally;
  }
}
