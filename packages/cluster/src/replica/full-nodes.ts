/**
 * Which nodes have no room for more data, as far as this node knows, and whether a shard may therefore accept
 * any (TX-63). `member/room-monitor.ts` exchanges that with the other nodes.
 */
import type { Runtime } from "@khonsu/core";
import type { Consensus } from "../ports/consensus.ts";

/**
 * What this node is short of, as a clause such as "its disk has 9 MiB left". Undefined while it has room. It
 * is called for every commit.
 *
 * @param addedBytes the approximate size of the data that is about to be added
 */
export type MeasureShortage = (addedBytes: number) => string | undefined;

/** A report lasts this long unless its node repeats it, in milliseconds. That node may have restarted. */
const REPORT_MS = 5000;

/** @internal */
export class FullNodes {
  /** Called when this node has become full, or has room again. */
  onChange: () => void = () => {};
  /** The nodes that did not respond while another replica of a shard led here was full. */
  silent: ReadonlySet<number> = new Set();
  readonly #self: number;
  readonly #runtime: Pick<Runtime, "now">;
  readonly #measure: MeasureShortage | undefined;
  readonly #reports = new Map<number, { readonly shortage: string; readonly until: number }>();
  #own: string | undefined = undefined;

  constructor(self: number, runtime: Pick<Runtime, "now">, measure: MeasureShortage | undefined) {
    this.#self = self;
    this.#runtime = runtime;
    this.#measure = measure;
  }

  /** Whether no node is known to be full. */
  get isEmpty(): boolean {
    if (this.#reports.size > 0) this.#dropExpired();
    return this.#own === undefined && this.#reports.size === 0;
  }

  /** Measures what this node is short of. */
  measure(addedBytes = 0): string | undefined {
    const wasFull = this.#own !== undefined;
    this.#own = this.#measure?.(addedBytes);
    if (wasFull !== (this.#own !== undefined)) this.onChange();
    return this.#own;
  }

  /** Records the report of another node. */
  note(node: number, shortage: string | undefined): void {
    if (shortage === undefined) this.#reports.delete(node);
    else this.#reports.set(node, { shortage, until: this.#runtime.now() + REPORT_MS });
  }

  /** What a node was last known to be short of. */
  shortageOf(node: number): string | undefined {
    return node === this.#self ? this.#own : this.#reports.get(node)?.shortage;
  }

  /** Why the group accepts no new data, in sentences; undefined if a majority of its voters has room. */
  refusal(consensus: Consensus, addedBytes = 0): string | undefined {
    this.measure(addedBytes);
    if (this.isEmpty) return undefined;
    const voters = consensus.admin?.membership()?.voters.map(({ node }) => node) ?? [this.#self];
    const full = voters.filter((node) => this.shortageOf(node) !== undefined);
    // Without the silent replicas, the full ones would have to store every entry.
    const isSilent = (node: number) => this.silent.has(node) && !full.includes(node);
    const silent = consensus.status().isLeader ? voters.filter(isSilent) : [];
    if (full.length === 0 || 2 * (full.length + silent.length) < voters.length) return undefined;
    return [
      ...full.map((node) => `Node ${node} is full: ${this.shortageOf(node)}.`),
      ...silent.map((node) => `Node ${node} does not respond.`),
    ].join(" ");
  }

  #dropExpired(): void {
    const now = this.#runtime.now();
    for (const [node, { until }] of this.#reports) if (until <= now) this.#reports.delete(node);
  }
}

/** The message of `KHONSU_STORAGE_FULL` for a result of `FullNodes.refusal`. */
export function fullMessage(shard: number, refusal: string): string {
  return `Cannot add data to shard ${shard}. ${refusal} Nothing was changed. Delete data, or give the nodes more room`;
}
