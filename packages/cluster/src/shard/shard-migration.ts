/**
 * The part of a shard's state that says which keys it owns, and the progress of a key migration from or to it
 * (docs/internals/spec/key-migration.md). Like all of the state, it follows from the log alone.
 */
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import { epochIn, type KeyLayout, type KeyMigration, type Span } from "../placement/key-layout.ts";
import { KeyMap } from "../placement/key-map.ts";
import { isWithin } from "../placement/span-table.ts";
import type { MigrationCommand } from "./command.ts";
import type { ShardTransaction } from "./transaction.ts";

/** An incomplete migration of keys from this shard. No new transaction may touch them. */
export interface Closing {
  /** The layout after the migration, which is the last one in it. */
  readonly layout: KeyLayout;
  /** Counts the attempts to hand over the keys. */
  readonly round: number;
}

/** Keys that are migrating to this shard. @internal */
export interface IncomingMigration {
  /** The layout after the migration, which is the last one in it. */
  readonly layout: KeyLayout;
  readonly attempt: number;
  /** How many pieces have arrived in this attempt. */
  readonly pieces: number;
  /** Every version up to this timestamp has arrived. 0 before the end of the first pass. */
  readonly upTo: CommitTimestamp;
}

export interface ShardMigrationState {
  /** A layout from after the last migration that changed this shard's keys. Undefined before the first. */
  readonly layout: KeyLayout | undefined;
  /** @internal */
  readonly closing: Closing | undefined;
  /** The last handover attempt that was withdrawn. */
  readonly withdrawn: { readonly migrationNumber: number; readonly round: number } | undefined;
  /** The migrations whose keys were handed over but are still retained here, in ascending order. */
  readonly given: readonly number[];
  /** @internal */
  readonly incoming: IncomingMigration | undefined;
  /**
   * The last migration that brought keys, with the clock of the source shard. All received versions are at or
   * below it.
   */
  readonly taken: { readonly migrationNumber: number; readonly clock: CommitTimestamp } | undefined;
}

/** The response to a client whose key map is older than the shard's last migration. */
export interface Moved {
  readonly kind: "moved";
  readonly layout: KeyLayout;
}

/** The ownership status of a key that is stored in a shard. */
export type Ownership =
  | "own"
  /** It appears in no response of the shard, but replicas that start from a checkpoint need it. */
  | "kept"
  /** Each replica removes it when it has time. */
  | "gone";

/** The ownership status of the keys in a shard. */
export interface ShardOwnership {
  /** Whether keys are arriving that the shard does not own yet. */
  readonly isExpecting: boolean;
  /** Whether there are keys that were handed over but are still retained. */
  readonly hasGiven: boolean;
  /** Undefined: no key was ever migrated. */
  readonly ownershipOf: ((key: string) => Ownership) | undefined;
}

/** No handover attempt is later than this one. Withdrawing it ends the migration. */
export const LAST_ROUND = 2 ** 32 - 1;

export const SETTLED: ShardMigrationState = {
  layout: undefined,
  closing: undefined,
  withdrawn: undefined,
  given: [],
  incoming: undefined,
  taken: undefined,
};

export function migrationOf({ layout }: { readonly layout: KeyLayout }): KeyMigration {
  return layout.migrations.at(-1)!;
}

export class ShardMigration {
  readonly #shard: number;
  #state = SETTLED;
  #epoch = 0;
  #hasKeys = true;
  /** The keys that the last `give` closes. */
  #closed: { readonly keys: KeyMap; readonly spans: readonly Span[] } | undefined;

  constructor(shard: number, state: ShardMigrationState = SETTLED) {
    this.#shard = shard;
    this.#update(state);
  }

  get state(): ShardMigrationState {
    return this.#state;
  }

  /** The shard epoch: the number of the last migration that changed this shard's keys; 0 before the first. */
  get epoch(): number {
    return this.#epoch;
  }

  /**
   * SH-1: compares the epoch in a request with that of the state that is to serve it.
   *
   * @returns undefined if both are the same. "early": this replica, or the shard, has not applied the last
   * migration yet
   */
  refuse(epoch = 0): Moved | { readonly kind: "early" } | undefined {
    if (epoch === this.#epoch) return undefined;
    const { layout } = this.#state;
    return epoch > this.#epoch || layout === undefined ? { kind: "early" } : { kind: "moved", layout };
  }

  /** Whether the shard has the keys of a migration without owning them, with all versions up to `upTo`. */
  keeps(migration: number, upTo: CommitTimestamp): boolean {
    const { given, incoming } = this.#state;
    if (given.includes(migration)) return true;
    return incoming !== undefined && migrationOf(incoming).number === migration && incoming.upTo >= upTo;
  }

  /** False after a merge has moved all keys away. */
  get hasKeys(): boolean {
    return this.#hasKeys;
  }

  /** SH-1, SH-3, SH-15: whether a transaction may be certified here. */
  serves(transaction: ShardTransaction): boolean {
    if (!this.#hasKeys) return false;
    return (transaction.epoch ?? 0) === this.#epoch && !this.isClosedTo(transaction);
  }

  /**
   * Whether the leader should hold the transaction back for a moment, because the shard is about to hand over
   * or take over its keys.
   */
  isUnsettledFor(transaction: ShardTransaction): boolean {
    return (transaction.epoch ?? 0) > this.#epoch || this.isClosedTo(transaction);
  }

  /** Whether keys of the transaction are about to be handed over. A range may contain such keys. */
  isClosedTo({
    guards = [],
    ranges,
    reads,
    rows = [],
    writes,
  }: Pick<ShardTransaction, "guards" | "ranges" | "reads" | "rows" | "writes">): boolean {
    const closed = this.#closed;
    if (closed === undefined) return false;
    const isClosed = ({ key }: { readonly key: string }) => isWithin(closed.spans, closed.keys.hashOf(key));
    return ranges.length > 0 || [guards, reads, rows, writes].some((list) => list.some(isClosed));
  }

  /** SH-11: whether this attempt, or a later one of this or a later migration, was withdrawn. */
  isWithdrawn(migration: number, round: number): boolean {
    const { withdrawn } = this.#state;
    if (withdrawn === undefined) return false;
    return migration === withdrawn.migrationNumber
      ? round <= withdrawn.round
      : migration < withdrawn.migrationNumber;
  }

  /** SH-11: starts handing over keys, unless that was withdrawn or done before. */
  close(closing: Closing): void {
    const { number, source } = migrationOf(closing);
    const { closing: before } = this.#state;
    const isWithdrawn = this.isWithdrawn(number, closing.round);
    if (source !== this.#shard || number <= this.#epoch || before !== undefined || isWithdrawn) return;
    this.#update({ ...this.#state, closing });
  }

  /** The keys of `closing` belong to the target shard from now on. No prepared transaction touches them. */
  give(): void {
    const { closing, given } = this.#state;
    if (closing === undefined) return;
    const { layout } = closing;
    this.#update({
      ...this.#state,
      layout,
      closing: undefined,
      given: [...given, migrationOf(closing).number],
    });
  }

  /**
   * The source shard continues as before, or the target shard drops the received data. If it comes too late,
   * it changes nothing.
   */
  withdraw(migrationNumber: number, round: number): void {
    const { closing, incoming } = this.#state;
    const isIncoming = incoming !== undefined && migrationOf(incoming).number === migrationNumber;
    if (isIncoming) this.#update({ ...this.#state, incoming: undefined });
    if (migrationNumber <= this.#epoch || this.isWithdrawn(migrationNumber, round)) return;
    const isClosing =
      closing !== undefined && migrationOf(closing).number === migrationNumber && closing.round <= round;
    this.#update({
      ...this.#state,
      withdrawn: { migrationNumber, round },
      closing: isClosing ? undefined : closing,
    });
  }

  /**
   * SH-7: registers a piece of versions.
   *
   * @param layout given with the first piece of an attempt
   * @returns whether it is the next one, so that its versions are to be stored
   */
  receive(
    migration: number,
    attempt: number,
    piece: number,
    layout: KeyLayout | undefined,
    upTo: CommitTimestamp | undefined,
  ): boolean {
    const { incoming } = this.#state;
    if (migration <= this.#epoch || this.isWithdrawn(migration, 0)) return false;
    if (piece === 1) {
      const isLater =
        incoming === undefined || migrationOf(incoming).number < migration || incoming.attempt < attempt;
      if (!isLater || layout?.migrations.at(-1)?.number !== migration) return false;
      const before = { ...layout, migrations: layout.migrations.slice(0, -1) };
      const next = { layout, attempt, pieces: 1, upTo: upTo ?? BEFORE_ANY };
      this.#update({ ...this.#state, layout: before, incoming: next });
      return true;
    }
    const isNext =
      incoming !== undefined &&
      migrationOf(incoming).number === migration &&
      incoming.attempt === attempt &&
      incoming.pieces + 1 === piece;
    if (!isNext) return false;
    this.#update({ ...this.#state, incoming: { ...incoming, pieces: piece, upTo: upTo ?? incoming.upTo } });
    return true;
  }

  /** The received keys belong to this shard from now on. @returns false if this is not the next step */
  take({ attempt, clock, pieces, migrationNumber }: Extract<MigrationCommand, { kind: "take" }>): boolean {
    const { incoming } = this.#state;
    const isWhole =
      incoming !== undefined &&
      migrationOf(incoming).number === migrationNumber &&
      incoming.attempt === attempt &&
      incoming.pieces === pieces;
    if (!isWhole) return false;
    const taken = { migrationNumber, clock };
    this.#update({ ...this.#state, layout: incoming.layout, incoming: undefined, taken });
    return true;
  }

  /** SH-12: the keys that were handed over may be removed. */
  forget(migration: number): void {
    const given = this.#state.given.filter((number) => number !== migration);
    if (given.length < this.#state.given.length) this.#update({ ...this.#state, given });
  }

  ownership(): ShardOwnership {
    const { incoming, given } = this.#state;
    return {
      isExpecting: incoming !== undefined,
      hasGiven: given.length > 0,
      ownershipOf: this.#ownershipOf(),
    };
  }

  #ownershipOf(): ShardOwnership["ownershipOf"] {
    const { incoming, given, layout } = this.#state;
    if (layout === undefined) return undefined;
    const keys = new KeyMap(layout);
    const kept = layout.migrations
      .filter(({ number }) => given.includes(number))
      .flatMap(({ spans }) => spans);
    if (incoming !== undefined) kept.push(...migrationOf(incoming).spans);
    return (key) => {
      if (keys.shardOf(key) === this.#shard) return "own";
      return kept.length > 0 && isWithin(kept, keys.hashOf(key)) ? "kept" : "gone";
    };
  }

  #update(state: ShardMigrationState): void {
    const { layout } = state;
    if (layout !== this.#state.layout) this.#hasKeys = new KeyMap(layout!).shards.includes(this.#shard);
    this.#state = state;
    this.#epoch = epochIn(state.layout?.migrations ?? [], this.#shard);
    const { closing } = state;
    this.#closed =
      closing === undefined
        ? undefined
        : { keys: new KeyMap(closing.layout), spans: migrationOf(closing).spans };
  }
}
