/**
 * What a client can observe of its transaction: reads, writes, times and the outcome. The checks of a history
 * use nothing else.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { IsolationLevel } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";

/**
 * For a put: its resolution if another transaction has written the key. `merge` adds the row to the current
 * value.
 */
export type WriteKind =
  "put" | "delete" | "merge" | "ensure" | "put or replace" | "put or ignore" | "put or append";

export interface ObservedRead {
  readonly key: string;
  /** The names in the value, "" for absent. */
  readonly value: string;
  /** The step at which it was requested. */
  readonly step: number;
}

export type ClientKind = "writer" | "strict reader" | "snapshot reader" | "single-shard reader";

export interface Observation {
  readonly name: number;
  readonly session: number;
  readonly kind: ClientKind;
  readonly isolation: IsolationLevel;
  /** In steps of the model's time. */
  readonly begin: number;
  /** Infinite if the client never got a response. */
  end: number;
  /** The read timestamp; under read committed, the start timestamp. */
  snapshot: number;
  /** The reads of the last attempt. */
  reads: ObservedRead[];
  readonly writes: Map<string, WriteKind>;
  /**
   * Whether one of its writes replaces whichever version is current when it is applied, so that it
   * effectively began then.
   */
  isBlind: boolean;
  /** Keys that it has read back after it wrote them. */
  readonly readBack: Set<string>;
  /** The keys that were actually dropped. */
  ignored: readonly string[];
  /** The outcome that the client received. "expired" is also unknown, but with nothing in flight. */
  told: "nothing" | "committed" | "not applied" | "expired";
  reportedTimestamp: CommitTimestamp | undefined;
  id: TransactionId | undefined;
  /** Its true outcome, and its position in timestamp order. */
  timestamp: CommitTimestamp | undefined;
}

/** Thrown when a history is invalid. */
export class Violation extends Error {
  override readonly name = "Violation";
}

export function describe(observations: readonly Observation[]): string {
  return observations
    .map(({ name, session, kind, isolation, told, begin, end, timestamp, snapshot, reads, writes }) => {
      const read = reads.map(({ key, value, step }) => `r(${key})=[${value}]@${step}`).join(" ");
      const written = [...writes].map(([key, write]) => `${write}(${key})`).join(" ");
      const times = `[${begin},${end}] T=${snapshot} c=${timestamp ?? "-"}`;
      return `T${name} s${session} ${kind} ${isolation} told ${told} ${times}: ${read} ${written}`;
    })
    .join("\n");
}
