/**
 * The part of a shard's state that says which keys it owns, and how far a shift of keys from or to it has
 * come (docs/internals/spec/key-migration.md). Like all of the state, it follows from the log alone.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { KeyMap } from "../placement/key-map.ts";
import { isWithin } from "../placement/span-table.ts";
import { epochIn, type KeyLayout, type KeyMigration, type Span } from "../ports/key-layout.ts";
import type { MigrationCommand } from "./command.ts";
import type { ShardTransaction } from "./transaction.ts";

/** A shift that this shard gives keys for and that is not complete: no new transaction may touch them. */
export interface Closing {
  /** The layout after the shift, which is its last one. */
  readonly layout: KeyLayout;
  /** Counts the attempts to give the keys. */
  readonly round: number;
}

/** Keys that are on their way to this shard. @internal */
export interface Coming {
  /** The layout after the shift, which is its last one. */
  readonly layout: KeyLayout;
  readonly attempt: number;
  /** How many pieces have come in this attempt. */
  readonly pieces: number;
  /** Every version up to this timestamp has come. 0 before the end of the first pass. */
  readonly upTo: CommitTimestamp;
}

export interface ShardMigrationState {
  /** A layout since the last shift that has changed the keys of this shard. Undefined before the first. */
  readonly layout: KeyLayout | undefined;
  /** @internal */
  readonly closing: Closing | undefined;
  /** The last attempt to give keys that was withdrawn. */
  readonly withdrawn: { readonly shift: number; readonly round: number } | undefined;
  /** The shifts whose keys were given and are still kept here, rising. */
  readonly given: readonly number[];
  /** @internal */
  readonly coming: Coming | undefined;
  /**
   * The last shift that brought keys, with the clock of the source shard. All that came is at or below it.
   */
  readonly taken: { readonly shift: number; readonly clock: CommitTimestamp } | undefined;
}

/** Tells a client whose map of keys is older than the last shift of the shard. */
export interface Moved {
  readonly kind: "moved";
  readonly layout: KeyLayout;
}

/** What a key that is stored in a shard is to it. */
export type Standing =
  | "own"
  /** It shows in nothing that the shard answers, but replicas that start from a checkpoint need it. */
  | "kept"
  /** Each replica removes it when it has time. */
  | "gone";

/** What the keys in a shard are to it. */
export interface Standings {
  /** Whether keys are coming that are not the shard's own yet. */
  readonly isExpecting: boolean;
  /** Whether there are keys that were given and are still kept. */
  readonly hasGiven: boolean;
  /** Undefined: no key was ever shifted. */
  readonly standing: ((key: string) => Standing) | undefined;
}

/** No attempt to give keys is later than this one. Its withdrawal ends the shift. */
export const LAST_ROUND = 2 ** 32 - 1;

export const SETTLED: ShardMigrationState = {
  layout: undefined,
  closing: undefined,
  withdrawn: undefined,
  given: [],
  coming: undefined,
  taken: undefined,
};

export function migrationOf({ layout }: { readonly layout: KeyLayout }): KeyMigration {
  return layout.shifts.at(-1)!;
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

  /** The number of the last shift that has changed the keys of this shard; 0 before the first. */
  get edition(): number {
    return this.#epoch;
  }

  /**
   * SH-1: compares the edition in a question with that of the state that is to answer it.
   *
   * @returns undefined if both are the same. "early": this replica, or the shard, has not
   * applied the last shift yet
   */
  refuse(epoch = 0): Moved | { readonly kind: "early" } | undefined {
    if (epoch === this.#epoch) return undefined;
    const { layout } = this.#state;
    return epoch > this.#epoch || layout === undefined ? { kind: "early" } : { kind: "moved", layout };
  }

  /** SH-1, SH-3, SH-15: whether a transaction may be certified here. */
  serves(transaction: ShardTransaction): boolean {
    if (!this.#hasKeys) return false;
    return (transaction.edition ?? 0) === this.#epoch && !this.isClosedTo(transaction);
  }

  /**
   * Whether the leader should hold the transaction back for a moment, because the shard is about to give or
   * to take its keys.
   */
  isUnsettledFor(transaction: ShardTransaction): boolean {
    return (transaction.edition ?? 0) > this.#epoch || this.isClosedTo(transaction);
  }

  /** Whether keys of the transaction are about to be given. A range may have such keys. */
  isClosedTo({
    ranges,
    reads,
    rows = [],
    writes,
  }: Pick<ShardTransaction, "ranges" | "reads" | "rows" | "writes">): boolean {
    const closed = this.#closed;
    if (closed === undefined) return false;
    const isClosed = ({ key }: { readonly key: string }) => isWithin(closed.spans, closed.keys.hashOf(key));
    return ranges.length > 0 || [reads, rows, writes].some((list) => list.some(isClosed));
  }

  /** SH-11: whether this attempt, or a later one of this or a later shift, was withdrawn. */
  isWithdrawn(migration: number, round: number): boolean {
    const { withdrawn } = this.#state;
    if (withdrawn === undefined) return false;
    return migration === withdrawn.shift ? round <= withdrawn.round : migration < withdrawn.shift;
  }

  /** SH-11: begins to give keys, unless that was withdrawn or done before. */
  close(closing: Closing): void {
    const { number, giver } = migrationOf(closing);
    const { closing: before } = this.#state;
    const isWithdrawn = this.isWithdrawn(number, closing.round);
    if (giver !== this.#shard || number <= this.#epoch || before !== undefined || isWithdrawn) return;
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
   * The source shard continues as before, or the target shard drops what has come. Too late, it changes
   * nothing.
   */
  withdraw(shift: number, round: number): void {
    const { closing, coming } = this.#state;
    const isComing = coming !== undefined && migrationOf(coming).number === shift;
    if (isComing) this.#update({ ...this.#state, coming: undefined });
    if (shift <= this.#epoch || this.isWithdrawn(shift, round)) return;
    const isClosing =
      closing !== undefined && migrationOf(closing).number === shift && closing.round <= round;
    this.#update({
      ...this.#state,
      withdrawn: { shift, round },
      closing: isClosing ? undefined : closing,
    });
  }

  /**
   * SH-7: takes note of a piece of versions.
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
    const { coming } = this.#state;
    if (migration <= this.#epoch || this.isWithdrawn(migration, 0)) return false;
    if (piece === 1) {
      const isLater =
        coming === undefined || migrationOf(coming).number < migration || coming.attempt < attempt;
      if (!isLater || layout?.shifts.at(-1)?.number !== migration) return false;
      const before = { ...layout, shifts: layout.shifts.slice(0, -1) };
      const next = { layout, attempt, pieces: 1, upTo: upTo ?? START };
      this.#update({ ...this.#state, layout: before, coming: next });
      return true;
    }
    const isNext =
      coming !== undefined &&
      migrationOf(coming).number === migration &&
      coming.attempt === attempt &&
      coming.pieces + 1 === piece;
    if (!isNext) return false;
    this.#update({ ...this.#state, coming: { ...coming, pieces: piece, upTo: upTo ?? coming.upTo } });
    return true;
  }

  /** The keys that have come belong to this shard from now on. @returns false if this is no next step */
  take({ attempt, clock, pieces, shift }: Extract<MigrationCommand, { kind: "take" }>): boolean {
    const { coming } = this.#state;
    const isWhole =
      coming !== undefined &&
      migrationOf(coming).number === shift &&
      coming.attempt === attempt &&
      coming.pieces === pieces;
    if (!isWhole) return false;
    const taken = { shift, clock };
    this.#update({ ...this.#state, layout: coming.layout, coming: undefined, taken });
    return true;
  }

  /** SH-12: the keys that were given may be removed. */
  forget(migration: number): void {
    const given = this.#state.given.filter((number) => number !== migration);
    if (given.length < this.#state.given.length) this.#update({ ...this.#state, given });
  }

  standings(): Standings {
    const { coming, given } = this.#state;
    return { isExpecting: coming !== undefined, hasGiven: given.length > 0, standing: this.#standing() };
  }

  #standing(): Standings["standing"] {
    const { coming, given, layout } = this.#state;
    if (layout === undefined) return undefined;
    const keys = new KeyMap(layout);
    const kept = layout.shifts.filter(({ number }) => given.includes(number)).flatMap(({ spans }) => spans);
    if (coming !== undefined) kept.push(...migrationOf(coming).spans);
    return (key) => {
      if (keys.shardOf(key) === this.#shard) return "own";
      return kept.length > 0 && isWithin(kept, keys.hashOf(key)) ? "kept" : "gone";
    };
  }

  #update(state: ShardMigrationState): void {
    const { layout } = state;
    if (layout !== this.#state.layout) this.#hasKeys = new KeyMap(layout!).shards.includes(this.#shard);
    this.#state = state;
    this.#epoch = epochIn(state.layout?.shifts ?? [], this.#shard);
    const { closing } = state;
    this.#closed =
      closing === undefined
        ? undefined
        : { keys: new KeyMap(closing.layout), spans: migrationOf(closing).spans };
  }
}

const START = 0 as CommitTimestamp;
