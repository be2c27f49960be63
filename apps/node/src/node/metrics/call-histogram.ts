/**
 * The durations of calls by function, as a Prometheus histogram. That of prom-client checks and hashes its
 * labels with each observation, which costs a fortieth of a small call.
 */
import type { Metric, Registry } from "prom-client";

const NAME = "khonsu_function_seconds";
const HELP = "Time from the request of a call to its reply.";

export class Durations {
  /** One for each bound, and one for longer durations. They are not cumulative. */
  readonly counts: number[];
  sum = 0;
  readonly #bounds: readonly number[];

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.counts = Array(bounds.length + 1).fill(0);
  }

  add(seconds: number): void {
    let index = 0;
    while (index < this.#bounds.length && seconds > this.#bounds[index]!) index++;
    this.counts[index]!++;
    this.sum += seconds;
  }
}

export class CallHistogram {
  readonly #bounds: readonly number[];
  readonly #byFunction = new Map<string, Durations>();

  /** @param bounds in seconds, ascending */
  constructor(registers: readonly Registry[], bounds: readonly number[]) {
    this.#bounds = bounds;
    const description = { name: NAME, help: HELP, type: "histogram", aggregator: "sum" };
    const metric = { ...description, get: async () => ({ ...description, values: this.#values() }) };
    for (const registry of registers) registry.registerMetric(metric as unknown as Metric);
  }

  add(name: string): Durations {
    const durations = new Durations(this.#bounds);
    this.#byFunction.set(name, durations);
    return durations;
  }

  #values(): object[] {
    return [...this.#byFunction].flatMap(([name, { counts, sum }]) => {
      const labels = { function: name };
      let total = 0;
      const buckets = counts.map((count, i) => {
        total += count;
        return {
          metricName: `${NAME}_bucket`,
          labels: { le: this.#bounds[i] ?? "+Inf", ...labels },
          value: total,
        };
      });
      return [
        ...buckets,
        { metricName: `${NAME}_sum`, labels, value: sum },
        { metricName: `${NAME}_count`, labels, value: total },
      ];
    });
  }
}
