/**
 * Counts the results of transactions. The meter wraps the coordinator and the shards of a node, which all
 * sessions use, local ones and those of remote clients.
 */
import type { CommitCoordinator, CommitResult } from "@khonsu/cluster";
import type { ServedResponse, ShardAccess } from "@khonsu/cluster/internal";
import type { TransactionCounters } from "../node-status.ts";
import { RecentEvents } from "./recent-events.ts";

/** Receives every commit attempt, for metrics. */
export interface MeterEvents {
  /** `result` is "committed" or the kind of rejection, as in `TransactionCounters.refused`. */
  readonly onCommit: (result: string, milliseconds: number) => void;
  /** Reports the validation of a read-only transaction. */
  readonly onValidation: (isValid: boolean) => void;
}

/** A writer whose snapshot is older than this many others stays counted as a reader. */
const SNAPSHOTS_MAX = 1024;

export class TransactionMeter {
  readonly #now: () => number;
  readonly #events: MeterEvents;
  #committed = 0;
  #readOnly = 0;
  /** By timestamp: how many transactions have taken a fresh snapshot there, and have not written since. */
  readonly #readers = new Map<number, number>();
  readonly #refused = new Map<string, number>();
  /** The same counts over the last minutes. */
  readonly traffic: RecentEvents;

  /** @param now returns milliseconds from a monotonic clock */
  constructor(now: () => number, events: MeterEvents) {
    this.#now = now;
    this.#events = events;
    this.traffic = new RecentEvents(now);
  }

  coordinator(inner: CommitCoordinator): CommitCoordinator {
    return {
      commit: async (id, requests) => {
        const begun = this.#now();
        this.#noteWriter(requests.values().next().value?.snapshot ?? 0);
        const result = await inner.commit(id, requests);
        this.#note(result, this.#now() - begun);
        return result;
      },
      recover: (id, participants) => inner.recover(id, participants),
    };
  }

  shards(inner: ShardAccess): ShardAccess {
    return {
      placement: inner.placement,
      isLocal: inner.isLocal,
      locksOf: inner.locksOf,
      readLocally: inner.readLocally,
      predictLocally: inner.predictLocally,
      ask: async (shard, request, timeoutMs) => {
        const response = await inner.ask(shard, request, timeoutMs);
        if (request.kind === "validate") this.#noteValidation(response);
        // TX-71: such a reader normally ends without another word.
        if (response.kind === "read" && response.prepared !== undefined) this.#noteReader(response.at);
        return response;
      },
    };
  }

  read(): TransactionCounters {
    return {
      committed: this.#committed,
      readOnly: this.#readOnly,
      refused: Object.fromEntries([...this.#refused].sort(([a], [b]) => (a < b ? -1 : 1))),
      committedPerSecond: this.traffic.rate(),
      latencyMs: this.traffic.quantiles(),
    };
  }

  #noteReader(snapshot: number): void {
    this.#readOnly++;
    this.#readers.set(snapshot, (this.#readers.get(snapshot) ?? 0) + 1);
    if (this.#readers.size > SNAPSHOTS_MAX) this.#readers.delete(this.#readers.keys().next().value!);
  }

  /** The first read of a writer looks like that of a reader, so its commit takes that count back. */
  #noteWriter(snapshot: number): void {
    const readers = this.#readers.get(snapshot) ?? 0;
    if (readers === 0) return;
    this.#readers.set(snapshot, readers - 1);
    this.#readOnly--;
  }

  #note(result: CommitResult, milliseconds: number): void {
    const name = nameOf(result);
    this.#events.onCommit(name, milliseconds);
    if (name === "committed") {
      this.#committed++;
      this.traffic.record(milliseconds);
    } else this.#refuse(name);
  }

  #noteValidation(response: ServedResponse): void {
    const isValid = response.kind === "valid";
    this.#events.onValidation(isValid);
    if (isValid) this.#readOnly++;
    else this.#refuse("outdated");
  }

  #refuse(name: string): void {
    this.#refused.set(name, (this.#refused.get(name) ?? 0) + 1);
    this.traffic.recordRefusal();
  }
}

/** The name of a result, one of a few words that metrics use as a label. */
function nameOf(result: CommitResult): string {
  switch (result.kind) {
    case "committed":
      return "committed";
    case "inDoubt":
      return "in-doubt";
    case "expired":
      return "expired";
    default: {
      const { reason } = result;
      if (reason.kind !== "vote" && reason.kind !== "refused") return reason.kind;
      return reason.reason.kind === "conflict" ? reason.reason.conflict : reason.reason.kind;
    }
  }
}
