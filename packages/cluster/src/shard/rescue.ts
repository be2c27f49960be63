/**
 * Reads a shard whose prepared transactions cannot be decided, because it or their home has lost its majority
 * (TX-47). The reader names their outcomes. They apply to its read alone, and the state does not change.
 */
import type { TransactionId } from "@khonsu/2pc";
import { TransactionMap } from "@khonsu/2pc/internal";
import { type CommitTimestamp, contains, type KeyRange } from "@khonsu/core/isolation";
import type { Install } from "./certify.ts";
import type { ShardStateMachine } from "./state-machine.ts";
import { byCodeUnits } from "./transaction.ts";
import { ShardValue } from "./values/shard-value.ts";

/** How a rescue treats a prepared transaction. */
export interface AssumedOutcome {
  readonly id: TransactionId;
  /** Undefined: its writes are left out. */
  readonly committedAt?: CommitTimestamp | undefined;
}

interface Keyed {
  readonly key: string;
}

interface Completed extends Install {
  readonly timestamp: CommitTimestamp;
}

/** @internal */
export class AssumedOutcomes {
  /** Whether a transaction has meanwhile ended in a way that the read can neither show nor hide. */
  readonly isContradicted: boolean = false;
  readonly #shard: ShardStateMachine;
  readonly #at: CommitTimestamp;
  readonly #ids = new TransactionMap<true>();
  /** The writes of the transactions that count as committed, by key. */
  readonly #completed = new Map<string, Completed[]>();

  constructor(shard: ShardStateMachine, at: CommitTimestamp, outcomes: readonly AssumedOutcome[]) {
    this.#shard = shard;
    this.#at = at;
    for (const { id, committedAt } of outcomes) {
      if (this.has(id)) continue;
      this.#ids.set(id, true);
      const prepared = shard.preparedAs(id);
      if (prepared === undefined) {
        const status = shard.statusOf(id);
        const installedAt = status.kind === "committed" ? status.value.timestamp : committedAt;
        const isVisible = installedAt !== undefined && installedAt <= at;
        if (isVisible !== (committedAt !== undefined)) this.isContradicted = true;
      } else if (committedAt !== undefined) {
        for (const install of prepared.installs) {
          const others = this.#completed.get(install.key) ?? [];
          this.#completed.set(install.key, [...others, { ...install, timestamp: committedAt }]);
        }
      }
    }
  }

  has(id: TransactionId): boolean {
    return this.#ids.get(id) !== undefined;
  }

  /** The key after the completed transactions; undefined if none of them writes it. */
  entry(key: string): { key: string; version: CommitTimestamp; value: ShardValue | undefined } | undefined {
    const writes = this.#completed.get(key)?.sort((a, b) => a.timestamp - b.timestamp);
    if (writes === undefined) return undefined;
    const { featureVersion, versions } = this.#shard;
    let value = versions.at(key, this.#at)?.value;
    // TX-39: other rows of the table may have changed since the prepare.
    for (const { changes, value: whole } of writes)
      value =
        changes === undefined ? whole : ShardValue.change(value, changes, key, { version: featureVersion });
    return { key, version: writes.at(-1)!.timestamp, value };
  }

  /** Adds the keys that completed transactions create to the `stored` keys of a range. */
  *keysIn(stored: Iterable<Keyed>, range: KeyRange, isReverse: boolean): Generator<Keyed> {
    const compare = (a: string, b: string) => (isReverse ? byCodeUnits(b, a) : byCodeUnits(a, b));
    const added = [...this.#completed.keys()].filter((key) => contains(range, key)).sort(compare);
    let next = 0;
    for (const each of stored) {
      for (; next < added.length && compare(added[next]!, each.key) <= 0; next++)
        if (added[next] !== each.key) yield { key: added[next]! };
      yield each;
    }
    for (const key of added.slice(next)) yield { key };
  }
}
