/**
 * The metrics that Prometheus reads from `GET /metrics`. Counters and histograms of commits and synced writes
 * are updated when the events happen. All other metrics come from the node's status, which is read once per
 * scrape. docs/monitoring.md lists the metrics.
 */

import { setTimeout } from "node:timers/promises";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import type { NodeStatus } from "../node-status.ts";
import { FunctionMetrics } from "./function-metrics.ts";
import { GatheredDurations } from "./gathered-durations.ts";
import { JobMetrics } from "./job-metrics.ts";
import { type Series, STATUS_COUNTERS, STATUS_GAUGES } from "./status-metrics.ts";

/** The limits of the histograms' buckets, from a tenth of a millisecond to ten seconds. */
const SECONDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** The time in which the first delays of the event loop are measured, in milliseconds. */
const FIRST_DELAYS_MS = 25;

export class NodeMetrics {
  readonly #registry = new Registry();
  readonly #readStatus: () => NodeStatus;
  readonly #commits: Counter<"result">;
  readonly #commitSeconds: GatheredDurations;
  readonly #validations: Counter<"result">;
  readonly #syncSeconds: GatheredDurations;
  readonly #fenced: Counter;
  readonly functions: FunctionMetrics;
  readonly jobs: JobMetrics;
  /**
   * Whether metrics of the process are still to be added. That is done at the first scrape, because a timer
   * measures the event loop's delay a hundred times per second from then on.
   */
  #lacksProcess: boolean;
  /** The status for the current scrape. */
  #status: NodeStatus | undefined;

  /**
   * @param status reads the node's status, once per scrape
   * @param isProcess whether to include metrics of the process. If a process has several nodes, only one of
   *   them should.
   */
  constructor(node: number, status: () => NodeStatus, isProcess: boolean) {
    const registers = [this.#registry];
    this.#readStatus = status;
    this.#registry.setDefaultLabels({ node: String(node) });
    this.#lacksProcess = isProcess;
    this.#commits = new Counter({
      name: "khonsu_commits_total",
      help: "Commit attempts through this node, by result.",
      labelNames: ["result"],
      registers,
    });
    this.#commitSeconds = new GatheredDurations(
      new Histogram({
        name: "khonsu_commit_seconds",
        help: "Time from the commit request to the acknowledgement, for successful commits.",
        buckets: SECONDS,
        registers,
      }),
    );
    this.#validations = new Counter({
      name: "khonsu_validations_total",
      help: "Validations of read-only transactions, one per shard.",
      labelNames: ["result"],
      registers,
    });
    this.#syncSeconds = new GatheredDurations(
      new Histogram({
        name: "khonsu_disk_sync_seconds",
        help: "Synced writes to the consensus log.",
        buckets: SECONDS,
        registers,
      }),
    );
    this.#fenced = new Counter({
      name: "khonsu_groups_fenced_total",
      help: "Consensus groups that a fault has stopped. A value above 0 needs attention.",
      registers,
    });
    this.functions = new FunctionMetrics(registers, SECONDS);
    this.jobs = new JobMetrics(registers);
    for (const series of STATUS_GAUGES) this.#addGauge(series, registers);
    for (const series of STATUS_COUNTERS) this.#addCounter(series, registers);
  }

  /** The names of all metrics. */
  names(): string[] {
    this.#addProcess();
    return this.#registry.getMetricsAsArray().map(({ name }) => name);
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /** The metrics in the text format of Prometheus. */
  async text(): Promise<string> {
    // The event loop delay metrics are NaN before the first measurement.
    if (this.#addProcess()) await setTimeout(FIRST_DELAYS_MS);
    this.#status = this.#readStatus();
    this.#commitSeconds.flush();
    this.#syncSeconds.flush();
    this.functions.flush();
    this.jobs.flush();
    return this.#registry.metrics();
  }

  onCommit(result: string, milliseconds: number): void {
    this.#commits.inc({ result });
    if (result === "committed") this.#commitSeconds.add(milliseconds);
  }

  onValidation(isValid: boolean): void {
    this.#validations.inc({ result: isValid ? "valid" : "outdated" });
  }

  onSync(milliseconds: number): void {
    this.#syncSeconds.add(milliseconds);
  }

  onFenced(): void {
    this.#fenced.inc();
  }

  /** Adds the metrics of the process if they are still missing. Returns whether they were. */
  #addProcess(): boolean {
    if (!this.#lacksProcess) return false;
    this.#lacksProcess = false;
    collectDefaultMetrics({ register: this.#registry });
    return true;
  }

  #addGauge({ name, help, labelNames, read }: Series, registers: Registry[]): void {
    const gauge = new Gauge({
      name,
      help,
      labelNames,
      registers,
      collect: () => {
        gauge.reset();
        for (const { labels, value } of this.#samples(read)) gauge.set(labels, value);
      },
    });
  }

  /** Adds a counter whose value the node keeps elsewhere. It is set for each scrape. */
  #addCounter({ name, help, labelNames, read }: Series, registers: Registry[]): void {
    const counter = new Counter({
      name,
      help,
      labelNames,
      registers,
      collect: () => {
        counter.reset();
        for (const { labels, value } of this.#samples(read)) counter.inc(labels, value);
      },
    });
  }

  #samples(read: Series["read"]): ReturnType<Series["read"]> {
    return this.#status === undefined ? [] : read(this.#status);
  }
}
