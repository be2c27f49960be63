/**
 * The MVCC store of a shard: its committed versions, and the GC threshold below which they may be purged
 * (TX-3). Replicas may have purged different versions, but must give the same responses. At or below the
 * threshold, a deletion therefore equals an absent key.
 */

import {
  BEFORE_ANY,
  type CommitTimestamp,
  contains,
  type KeyCursor,
  type KeyRange,
  MemoryVersionStore,
  prefixRange,
  Version,
  type VersionChain,
} from "@khonsu/core/isolation";
import { isWatched, PARTITION_PREFIX } from "@khonsu/core/tables";
import { violated } from "../errors.ts";
import { NO_ITEMS } from "../protobuf/lists.ts";
import type { Rows } from "../values/rows.ts";
import { Capture } from "./capture.ts";
import type { ReceivedVersion } from "./command.ts";
import { LATEST_VERSION } from "./feature-versions.ts";
import { RecentChanges, type RecentCommits } from "./recent-changes.ts";
import type { RowsChange } from "./rows-change.ts";
import type { Ownership, ShardOwnership } from "./shard-migration.ts";
import { Superseded } from "./superseded.ts";
import type { ChangeMode, VersionIdentity } from "./transaction.ts";
import { ShardValue } from "./values/shard-value.ts";
import {
  commitAt,
  commitsOf,
  firstTimestampOf,
  hasEarlierCommits,
  ShardTableVersion,
} from "./values/table-version.ts";

export interface RestoredVersion {
  readonly key: string;
  readonly timestamp: CommitTimestamp;
  readonly value: ShardValue | undefined;
  /** Whether its rows were loaded with the undo records of their table (TX-69). @internal */
  readonly isSettled?: true;
}

type Revision = Rows["revision"];

const EVERYTHING: KeyRange = { low: "", high: undefined, isHighIncluded: false };

export class Versions {
  readonly #store = new MemoryVersionStore<ShardValue>();
  readonly #superseded = new Superseded();
  #threshold: CommitTimestamp;
  readonly #recent = new RecentChanges();
  /** The captures in progress. */
  readonly #captures = new Set<Capture>();
  /** The ownership status of a key during and after a key migration; undefined if the shard owns all keys. */
  #ownershipOf: ((key: string) => Ownership) | undefined;
  /** Whether a migration to this shard is in progress. `#ownershipOf` is then needed for keys that arrive. */
  #isExpecting = false;
  /** Whether there may be keys that the shard does not own. */
  #hasOthers = false;
  #byteLength = 0;
  #lastInstalled = BEFORE_ANY;
  /** The highest timestamp of a restored or received version. The recent changes may lack those. */
  #lastArrived = BEFORE_ANY;
  /** Whether the rows of a table may stand for its chunks (TX-49, TX-55). */
  freesChunks = false;
  readonly #arrivedTables = new Set<string>();
  /**
   * The background scan that removes keys which were migrated away ("gone"). `hasKept` is set once it meets a
   * key that the shard does not own but must retain.
   */
  #removing: { readonly cursor: KeyCursor<ShardValue>; hasKept: boolean } | undefined;

  constructor(gcThreshold: CommitTimestamp) {
    this.#threshold = gcThreshold;
  }

  /** The GC threshold. Reads below it are rejected. Invariant: it never decreases. */
  get gcThreshold(): CommitTimestamp {
    return this.#threshold;
  }

  /** The highest timestamp of a version. The clock of an idle shard may be far above it. */
  get lastInstalled(): CommitTimestamp {
    return this.#lastInstalled;
  }

  get keyCount(): number {
    return this.#store.size;
  }

  /** The size of the newest values, including those of keys that the shard does not own. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** The approximate size of the older values that are not purged yet. */
  get supersededBytes(): number {
    return this.#superseded.byteLength;
  }

  /** The parts of `supersededBytes`. @internal */
  supersededSizes(): Iterable<[key: string, bytes: number]> {
    return this.#superseded.sizes();
  }

  raiseThreshold(gcThreshold: CommitTimestamp): void {
    if (gcThreshold <= this.#threshold) return;
    this.#threshold = gcThreshold;
    this.#recent.forget(gcThreshold);
  }

  /** Whether a higher GC threshold would release a version. */
  get hasSuperseded(): boolean {
    return !this.#superseded.isEmpty;
  }

  newest(key: string): Version<ShardValue> | undefined {
    return this.#store.find(key);
  }

  /** The identity of the newest version. While it stays the same, a read of the key is still the newest. */
  identity(key: string): VersionIdentity {
    return this.identityOf(this.newest(key));
  }

  /** The version of `key` at `timestamp`, which must not be below the GC threshold. */
  at(key: string, timestamp: CommitTimestamp): Version<ShardValue> | undefined {
    const version = visible(this.newest(key), timestamp);
    return version === undefined || version.timestamp === BEFORE_ANY ? undefined : version;
  }

  /** The identity of a version. It is 0 for no version, and for a deletion at or below the GC threshold. */
  identityOf(version: Version<ShardValue> | undefined): VersionIdentity {
    if (version === undefined) return BEFORE_ANY;
    const isPassedTombstone = version.value === undefined && version.timestamp <= this.#threshold;
    return isPassedTombstone ? BEFORE_ANY : version.timestamp;
  }

  /** The version chains of the shard's own keys in `range`, in order, including those of absent keys. */
  *chainsIn(range: KeyRange, isReverse = false): Generator<VersionChain<ShardValue>> {
    for (const chain of this.#allIn(range, isReverse)) {
      if (this.#isOwn(chain)) yield chain;
    }
  }

  /** Like `chainsIn`, for the keys that the shard keeps for a migration. */
  *keptIn(range: KeyRange, isReverse: boolean): Generator<VersionChain<ShardValue>> {
    for (const chain of this.#allIn(range, isReverse)) {
      if (this.#ownershipOf?.(chain.key) === "kept") yield chain;
    }
  }

  /** The recent changes may still have versions of a key that was migrated away and removed. */
  #isOwn({ isForgotten, key }: VersionChain<ShardValue>): boolean {
    return !isForgotten && (this.#ownershipOf === undefined || this.#ownershipOf(key) === "own");
  }

  *#allIn(range: KeyRange, isReverse: boolean): Generator<VersionChain<ShardValue>> {
    const cursor = isReverse ? this.#store.descend(upperBound(range)) : this.#store.ascend(range.low);
    for (
      let chain = cursor.next();
      chain !== undefined && contains(range, chain.key);
      chain = cursor.next()
    ) {
      yield chain;
    }
  }

  /**
   * The first key in `range` with a version newer than `timestamp`. It searches the range or the recent
   * changes, whichever is shorter. Replicas differ in that, so both must give the same key (TX-2).
   */
  newerIn(range: KeyRange, timestamp: CommitTimestamp): VersionChain<ShardValue> | undefined {
    const recent = timestamp < this.#lastArrived ? undefined : this.#recent.countAfter(timestamp);
    let examined = 0;
    for (const chain of this.#allIn(range, false)) {
      if (examined++ === recent) return this.#firstChangedIn(range, timestamp);
      if (chain.newest.timestamp > timestamp && this.#isOwn(chain)) return chain;
    }
    return undefined;
  }

  #firstChangedIn(range: KeyRange, timestamp: CommitTimestamp): VersionChain<ShardValue> | undefined {
    let first: VersionChain<ShardValue> | undefined;
    for (const chain of this.#recent.chainsAfter(timestamp)) {
      const isLower = first === undefined || chain.key < first.key;
      if (isLower && contains(range, chain.key) && this.#isOwn(chain)) first = chain;
    }
    return first;
  }

  /**
   * The versions above `timestamp` that a watch of `range` reports, oldest first. It examines only the
   * versions installed since, unless `timestamp` is from before a restart or before keys began to arrive.
   *
   * @param timestamp not below the GC threshold
   */
  *installedAfter(timestamp: CommitTimestamp, range: KeyRange): Generator<Version<ShardValue>> {
    const recent = this.#recent.after(timestamp);
    if (recent !== undefined) {
      for (const version of recent)
        if (isWatched(range, version.key) && this.#isOwn(version.chain)) yield version;
      return;
    }
    const chains = new Set([...this.chainsIn(range), ...this.chainsIn(prefixRange(PARTITION_PREFIX))]);
    const all = [...chains].flatMap(({ key, newest }) =>
      isWatched(range, key) ? [...commitsAfter(newest, timestamp)] : [],
    );
    yield* all.sort((a, b) => a.timestamp - b.timestamp);
  }

  /**
   * The versions above `after` of keys for which `isWanted` is true, regardless of ownership, with the
   * versions of each key in order. Later commits may or may not be included.
   */
  *everythingAfter(
    after: CommitTimestamp,
    isWanted: (key: string) => boolean,
  ): Generator<Version<ShardValue>, void> {
    const recent = this.#recent.after(after);
    if (recent !== undefined) {
      for (const version of recent) if (!version.chain.isForgotten && isWanted(version.key)) yield version;
      return;
    }
    for (const { key, newest } of this.#allIn(EVERYTHING, false))
      if (isWanted(key)) yield* commitsAfter(newest, after);
  }

  recentCommits(): RecentCommits {
    return this.#recent.commits();
  }

  /** All keys, regardless of ownership. Keys may be added and removed meanwhile. */
  *allKeys(): Generator<string, void> {
    for (const { key } of this.#allIn(EVERYTHING, false)) yield key;
  }

  /**
   * Sets the ownership status of the keys after a migration step, and restarts the scan for keys to remove.
   */
  sort({ isExpecting, hasGiven, ownershipOf }: ShardOwnership): void {
    this.#isExpecting = isExpecting;
    if (!isExpecting) this.#recent.expect(undefined);
    this.#hasOthers ||= hasGiven;
    this.#ownershipOf = isExpecting || this.#hasOthers ? ownershipOf : undefined;
    this.#removing = this.#hasOthers ? { cursor: this.#store.ascend(""), hasKept: false } : undefined;
  }

  /**
   * Called on the target of a migration once the bulk copy up to `after` has arrived. Later versions are
   * recorded as they arrive, because watches that move here from the source shard will request them.
   */
  expectChanges(after: CommitTimestamp): void {
    this.#recent.expect(after);
  }

  /**
   * Adds the received versions to the recent changes, when this shard becomes their owner.
   *
   * @param clock at or above their timestamps
   */
  takeChanges(clock: CommitTimestamp): void {
    this.#recent.take(clock);
  }

  get hasArrivedTables(): boolean {
    return this.#arrivedTables.size > 0;
  }

  /** The keys of the tables that were restored or received since the last call. */
  takeArrivedTables(): string[] {
    const keys = [...this.#arrivedTables];
    this.#arrivedTables.clear();
    return keys;
  }

  #arrived({ key, timestamp, value }: Version<ShardValue>): void {
    if (timestamp > this.#lastArrived) this.#lastArrived = timestamp;
    if (value?.isTable === true) this.#arrivedTables.add(key);
  }

  /** Stores a version from another shard, or more chunks of it. A duplicate changes nothing. */
  receive({ chunksBefore, chunks, key, timestamp }: ReceivedVersion): void {
    const newest = this.#newestReceived(key, timestamp);
    if (newest !== undefined && newest.timestamp > timestamp) return;
    if (newest?.timestamp === timestamp) {
      // SH-20: another leader may have grouped the chunks into other pieces.
      const known = (newest.value?.chunkCount ?? -1) - chunksBefore;
      if (chunks === undefined || known < 0 || known >= chunks.length) return;
      for (const capture of this.#captures) capture.finish();
      const before = sizeOf(newest);
      newest.value = newest.value!.continuedBy(chunks.slice(known));
      this.#byteLength += sizeOf(newest) - before;
      this.#arrived(newest);
      return;
    }
    // SH-19: the key was deleted after this version, and both are purged. The deletion is resent too.
    if (chunksBefore > 0 && newest?.value === undefined && timestamp <= this.#threshold) return;
    const base = chunksBefore === 0 ? undefined : newest?.value;
    if ((base?.chunkCount ?? 0) !== chunksBefore)
      throw violated("SH-7", `the value before ${key} has not arrived`);
    const value = chunks === undefined ? undefined : ShardValue.ofChunks(chunks, base);
    this.#hasOthers = true;
    const version = this.#install(key, timestamp, value);
    this.#arrived(version);
    this.#recent.came(version);
    for (const capture of this.#captures) capture.installed(version);
  }

  /**
   * The newest version of a key for which the version at `timestamp` is being received. Other replicas may
   * have purged a later deletion at or below the GC threshold, so this one does the same first (SH-19).
   */
  #newestReceived(key: string, timestamp: CommitTimestamp): Version<ShardValue> | undefined {
    const newest = this.newest(key);
    if (newest === undefined || newest.value !== undefined) return newest;
    if (newest.timestamp <= timestamp || newest.timestamp > this.#threshold) return newest;
    for (const capture of this.#captures) capture.finish();
    this.#removeChain(newest.chain);
    return undefined;
  }

  /** Immediately removes all keys that the shard does not own. */
  removeOthers(): void {
    this.#recent.expect(undefined);
    if (!this.#hasOthers) return;
    for (const capture of this.#captures) capture.finish();
    const cursor = this.#store.ascend("");
    for (let chain = cursor.next(); chain !== undefined; chain = cursor.next()) {
      if (this.#ownershipOf?.(chain.key) !== "own") this.#removeChain(chain);
    }
    this.#hasOthers = false;
    this.#removing = undefined;
  }

  /**
   * Invariant TX-8: the timestamps of a key are strictly increasing.
   *
   * @param isFinal whether no prepared transaction changes the key, so that no commit can precede this one
   */
  install(key: string, timestamp: CommitTimestamp, value: ShardValue | undefined, isFinal = false): void {
    const mayAdvance = isFinal && this.freesChunks && this.#captures.size === 0 && value?.isByRow === true;
    const advanced = mayAdvance ? this.#advance(key, timestamp, value) : undefined;
    const version = advanced ?? this.#install(key, timestamp, value);
    if (isFinal && advanced === undefined) value?.table?.revision.settle();
    this.#recent.add(version);
    for (const capture of this.#captures) capture.installed(version);
  }

  /** TX-55: changes the newest version of a table in place. Undefined if it needs a successor. */
  #advance(key: string, timestamp: CommitTimestamp, value: ShardValue): Version<ShardValue> | undefined {
    const newest = this.newest(key);
    if (!(newest instanceof ShardTableVersion) || newest.timestamp >= timestamp) return undefined;
    const before = newest.value!;
    if (!newest.advance(timestamp, value)) return undefined;
    this.#byteLength += value.byteLength - before.byteLength;
    if (timestamp > this.#lastInstalled) this.#lastInstalled = timestamp;
    this.#superseded.add(newest, before, value);
    return newest;
  }

  /** Installs a version from a checkpoint. Versions arrive in key order. */
  restore({ key, timestamp, value, isSettled }: RestoredVersion): void {
    const advanced = isSettled && this.#advance(key, timestamp, value!);
    this.#arrived(advanced ?? this.#install(key, timestamp, value));
  }

  /** The value of the last version that has no commit after `timestamp`. It makes no view. */
  valueUpTo(key: string, timestamp: CommitTimestamp): ShardValue | undefined {
    let version = this.newest(key);
    while (version !== undefined && version.timestamp > timestamp) version = version.older;
    return version?.value;
  }

  /**
   * TX-68: the revisions to unpack before the changes of a table after `timestamp` are examined. Each copy of
   * the table has an undo log of its own. It makes a view only where records may be packed.
   *
   * @internal
   */
  packedSince(key: string, timestamp: CommitTimestamp): readonly Revision[] {
    let packed: readonly Revision[] = NO_ITEMS;
    for (let version = this.newest(key); version !== undefined && version.timestamp > timestamp;) {
      const { older, value } = version;
      const [own, before] = [value?.table?.revision, older?.value?.table?.revision];
      const isContinued = own !== undefined && own.table === before?.table;
      const isFirst = !isContinued || firstTimestampOf(version) <= timestamp;
      const mayBePacked = !isContinued || before.isPacked;
      const first = isFirst && mayBePacked ? commitAt(version, timestamp).value?.table?.revision : undefined;
      if (first?.isPacked === true) packed = [...packed, first];
      if (firstTimestampOf(version) <= timestamp) break;
      if (before?.isPacked === true && older!.timestamp <= timestamp) packed = [...packed, before];
      version = older;
    }
    return packed;
  }

  /**
   * To be called once all versions of a checkpoint are restored.
   *
   * @param clock at or above the timestamps of the shard's own keys
   * @param ownership the ownership status in the checkpoint
   */
  restored(gcThreshold: CommitTimestamp, clock: CommitTimestamp, ownership: ShardOwnership): void {
    // Some of the keys that are expected may have arrived before the checkpoint.
    this.#hasOthers = ownership.isExpecting;
    this.sort(ownership);
    this.#superseded.sort();
    this.raiseThreshold(gcThreshold);
    this.#recent.forget(clock);
  }

  /**
   * Changes individual rows of a table as of `timestamp` (TX-39). A two-phase commit may be decided after
   * later commits to other rows were installed. Its version is then inserted into the chain, and each later
   * version gets a value that follows it.
   *
   * @param isFinal as for `install`
   * @returns the value of the version at `timestamp`
   */
  change(
    key: string,
    timestamp: CommitTimestamp,
    changes: readonly RowsChange[],
    mode: ChangeMode = { version: LATEST_VERSION },
    isFinal = false,
  ): ShardValue | undefined {
    const chain = this.#store.obtain(key);
    let below: Version<ShardValue> | undefined = chain.newest;
    if (below.timestamp < timestamp) {
      const value = ShardValue.change(below.value, changes, key, mode);
      this.install(key, timestamp, value, isFinal);
      return value;
    }
    const above: Version<ShardValue>[] = [];
    for (; below !== undefined && below.timestamp > timestamp; below = below.older) above.push(below);
    // No read sees a version that was overwritten below the GC threshold, and replicas may have purged it.
    const oldest = above.findIndex(({ timestamp: at }) => at <= this.#threshold);
    const base = oldest >= 0 ? above[oldest]! : below;
    const isSameVersion = oldest >= 0 || below?.timestamp === timestamp;
    const later = above.slice(0, oldest < 0 ? undefined : oldest).reverse();
    const isSettled = above.some(hasEarlierCommits);
    if (base?.value === undefined || isSettled || later.some(({ value }) => value?.isByRow !== true))
      throw violated("TX-39", `${key} was written while rows of it were prepared`);
    const laterValues = later.map(({ value }) => value!);
    const [value, ...rebuilt] = base.value.changeBefore(laterValues, changes, key, mode, isSameVersion);
    if (isSameVersion) this.#replace(base, value);
    else this.#insert(base, later[0]!, timestamp, value);
    for (const [i, version] of later.entries()) this.#replace(version, rebuilt[i]);
    return value;
  }

  #insert(
    older: Version<ShardValue>,
    newer: Version<ShardValue>,
    timestamp: CommitTimestamp,
    value: ShardValue | undefined,
  ): void {
    const version = new Version(newer.chain, timestamp, value, older);
    version.newer = newer;
    version.overwrittenAt = newer.timestamp;
    newer.older = version;
    older.newer = version;
    older.overwrittenAt = timestamp;
    this.#superseded.add(version);
    this.#recent.add(version);
    for (const capture of this.#captures) capture.installed(version);
  }

  #replace(version: Version<ShardValue>, value: ShardValue | undefined): void {
    for (const capture of this.#captures) capture.changes(version);
    if (version.newer === undefined) this.#byteLength += (value?.byteLength ?? 0) - sizeOf(version);
    version.value = value;
    value?.install();
  }

  #install(key: string, timestamp: CommitTimestamp, value: ShardValue | undefined): Version<ShardValue> {
    const chain = this.#store.obtain(key);
    const old = chain.newest;
    if (old.timestamp >= timestamp) {
      throw violated(
        "TX-8",
        `timestamps of a key must increase: ${key} is at ${old.timestamp}, not below ${timestamp}`,
      );
    }
    const version = new (value?.isByRow ? ShardTableVersion : Version<ShardValue>)(
      chain,
      timestamp,
      value,
      old,
    );
    this.#byteLength += sizeOf(version) - sizeOf(old);
    if (timestamp > this.#lastInstalled) this.#lastInstalled = timestamp;
    old.newer = version;
    old.overwrittenAt = timestamp;
    this.#store.install(version);
    value?.install();
    if (old.timestamp === BEFORE_ANY) chain.unlink(old);
    if (version.older !== undefined) this.#superseded.add(old);
    if (value === undefined) this.#superseded.add(version);
    return version;
  }

  /** Whether `purge` has nothing to do until the GC threshold advances. */
  get isPurged(): boolean {
    return this.#removing === undefined && !this.#superseded.hasPassed(this.#threshold);
  }

  /**
   * Removes up to `versionsMax` versions that no read at or above the GC threshold can see, the oldest ones
   * first. Does nothing while a `capture` is in progress.
   */
  purge(versionsMax: number): void {
    if (this.#captures.size > 0) return;
    this.#removeGone(versionsMax);
    const superseded = this.#superseded;
    for (let left = versionsMax; left > 0 && superseded.hasPassed(this.#threshold); left--) {
      this.#purge(superseded.take());
    }
  }

  /**
   * The versions that reads at or above the GC threshold can see, ordered by key, then by timestamp. Replicas
   * that have applied the same entries have the same ones. The caller may consume them lazily, and has to
   * finish or close the iteration. Until then nothing is purged.
   */
  capture(): Capture {
    const capture = new Capture(this.#remaining(this.#ownershipOf), this.#threshold, () =>
      this.#captures.delete(capture),
    );
    this.#captures.add(capture);
    return capture;
  }

  /** Like `capture`, but all at once. */
  retained(): Version<ShardValue>[] {
    return [...this.capture()];
  }

  /**
   * The chains that are not gone, by `ownershipOf`. Ownership may change before the first chain is consumed.
   */
  *#remaining(ownershipOf: ShardOwnership["ownershipOf"]): Generator<VersionChain<ShardValue>> {
    for (const chain of this.#allIn(EVERYTHING, false)) if (ownershipOf?.(chain.key) !== "gone") yield chain;
  }

  /** Examines up to `keysMax` keys, and removes those that are gone. */
  #removeGone(keysMax: number): void {
    const removing = this.#removing;
    if (removing === undefined) return;
    for (let left = keysMax; left > 0; left--) {
      const chain = removing.cursor.next();
      if (chain === undefined) {
        this.#endRemoving(removing.hasKept);
        return;
      }
      const ownership = this.#ownershipOf?.(chain.key);
      if (ownership === "gone") this.#removeChain(chain);
      else if (ownership === "kept") removing.hasKept = true;
    }
  }

  #endRemoving(hasKept: boolean): void {
    this.#removing = undefined;
    if (hasKept || this.#isExpecting) return;
    this.#hasOthers = false;
    this.#ownershipOf = undefined;
  }

  #removeChain(chain: VersionChain<ShardValue>): void {
    this.#byteLength -= sizeOf(chain.newest);
    // The store only removes the chains of absent keys.
    this.#store.install(new Version<ShardValue>(chain, chain.newest.timestamp, undefined, undefined));
    chain.isForgotten = true;
    this.#store.remove(chain);
  }

  #purge(version: Version<ShardValue>): void {
    const { chain } = version;
    if (hasEarlierCommits(version)) version.purgeFirst();
    else if (chain.newest === version) {
      // A deletion that is still the newest version.
      chain.isForgotten = true;
      this.#store.remove(chain);
    } else if (version.newer !== undefined) {
      const next = commitAt(version.newer, BEFORE_ANY).value;
      version.value?.expireEarlier();
      if (this.freesChunks && next !== undefined) version.value?.supersededBy(next, true);
      chain.unlink(version);
    }
    // Otherwise the version is already unlinked: an overwritten deletion is in the list twice.
  }
}

function sizeOf({ value }: Version<ShardValue>): number {
  return value?.byteLength ?? 0;
}

function visible(
  newest: Version<ShardValue> | undefined,
  timestamp: CommitTimestamp,
): Version<ShardValue> | undefined {
  let version = newest;
  while (version !== undefined && firstTimestampOf(version) > timestamp) version = version.older;
  return version && commitAt(version, timestamp);
}

/** In order. Those that are installed while the caller pauses may be left out. */
function* commitsAfter(
  newest: Version<ShardValue>,
  after: CommitTimestamp,
): Generator<Version<ShardValue>, void> {
  let version: Version<ShardValue> | undefined = newest;
  while (version.older !== undefined && version.older.timestamp > after) version = version.older;
  for (; version !== undefined && newest.timestamp > after; version = version.newer)
    for (const commit of commitsOf(version, after)) if (commit.timestamp > after) yield commit;
}

/** The exclusive upper bound of a range. */
function upperBound({ high, isHighIncluded }: KeyRange): string | undefined {
  return high !== undefined && isHighIncluded ? `${high}\u0000` : high;
}
