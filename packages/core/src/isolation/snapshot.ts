/**
 * MVCC garbage collection: the open snapshots from oldest to newest, and the old versions that are kept for
 * them. An overwritten version belongs to the newest snapshot that sees it. When that snapshot closes, the
 * version moves to the next older one that sees it, or is removed. So a version is kept exactly as long as an
 * open snapshot sees it.
 *
 * An absent key is kept longer than its readers need it. A transaction whose commit will be certified must
 * detect that a key was inserted and deleted again. The snapshots of such transactions form a second list.
 *
 * The newest snapshot joins the lists only when a later one opens, or when it has to keep something. Most
 * short transactions end before that.
 */
import { BEFORE_ANY, type CommitTimestamp } from "./timestamp.ts";
import type { Version, VersionChain } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";

export class Snapshot<V> {
  /** It changes only when a closed snapshot is used again. */
  timestamp: CommitTimestamp = BEFORE_ANY;
  /**
   * In milliseconds, by the clock of the store. Reading the clock costs a tenth of a small transaction, so
   * the store sets it only when it needs it.
   */
  openedAt: number | undefined = undefined;
  readers = 0;
  /** The number of readers that will be certified at commit. */
  certified = 0;
  /**
   * Whether a read-only transaction on this snapshot could complete a dangerous structure. It can, once a
   * transaction that was open when the snapshot was taken has committed with an out-conflict to a commit in
   * the snapshot (Ports & Grittner 2012, §4.2).
   */
  unsafe = false;
  older: Snapshot<V> | undefined = undefined;
  newer: Snapshot<V> | undefined = undefined;
  /** Neighbours among the snapshots with `certified > 0`. */
  olderCertified: Snapshot<V> | undefined = undefined;
  newerCertified: Snapshot<V> | undefined = undefined;
  /** Overwritten versions. Invariant: this is the newest snapshot that sees them. */
  superseded: Version<V>[] | undefined = undefined;
  /** Absent keys that the store drops once neither this snapshot nor an older one has certified readers. */
  absent: VersionChain<V>[] | undefined = undefined;
}

export class Snapshots<V> {
  /** The number of overwritten versions that are kept. */
  supersededCount = 0;
  readonly #store: VersionStore<V>;
  /** It is newer than those in the lists, and open if it has readers. */
  #unlisted = new Snapshot<V>();
  #oldest: Snapshot<V> | undefined = undefined;
  #newest: Snapshot<V> | undefined = undefined;
  #oldestCertified: Snapshot<V> | undefined = undefined;
  #newestCertified: Snapshot<V> | undefined = undefined;
  /** The listed snapshot that closed last. Reusing it saves the write barriers of the lists. */
  #spare: Snapshot<V> | undefined = undefined;

  constructor(store: VersionStore<V>) {
    this.#store = store;
  }

  get oldest(): Snapshot<V> | undefined {
    return this.#oldest ?? (this.#unlisted.readers > 0 ? this.#unlisted : undefined);
  }

  get oldestCertified(): Snapshot<V> | undefined {
    return this.#oldestCertified ?? (this.#unlisted.certified > 0 ? this.#unlisted : undefined);
  }

  /** Ascending. */
  timestamps(): number[] {
    const timestamps: number[] = [];
    this.#list();
    for (let each = this.#oldest; each !== undefined; each = each.newer) timestamps.push(each.timestamp);
    return timestamps;
  }

  /** Opens a snapshot at `timestamp`, which no open snapshot exceeds. */
  open(timestamp: CommitTimestamp, isCertified: boolean): Snapshot<V> {
    if (this.#unlisted.readers > 0 && this.#unlisted.timestamp !== timestamp) this.#list();
    const snapshot = this.#unlisted;
    snapshot.timestamp = timestamp;
    snapshot.readers++;
    if (isCertified) snapshot.certified++;
    return snapshot;
  }

  close(snapshot: Snapshot<V>, isCertified: boolean): void {
    const isListed = snapshot !== this.#unlisted;
    if (isCertified && --snapshot.certified === 0 && isListed) this.#removeCertified(snapshot);
    if (--snapshot.readers > 0) return;
    snapshot.openedAt = undefined;
    if (isListed) this.#remove(snapshot);
  }

  /** Whether an open snapshot has one reader, and no other is open. */
  isAlone(snapshot: Snapshot<V>): boolean {
    if (snapshot.readers > 1 || this.oldest !== snapshot) return false;
    return snapshot === this.#unlisted || (snapshot.newer === undefined && this.#unlisted.readers === 0);
  }

  /** Whether no open snapshot sees `version`, which is the newest of its key. */
  isUnseen(version: Version<V>): boolean {
    const newest = this.#unlisted.readers > 0 ? this.#unlisted : this.#newest;
    return newest === undefined || newest.timestamp < version.timestamp;
  }

  /** Called when `version` has just been overwritten. Keeps it as long as a snapshot sees it. */
  supersede(version: Version<V>): void {
    if (this.isUnseen(version)) {
      version.chain.unlink(version);
      return;
    }
    this.#list();
    const newest = this.#newest!;
    this.supersededCount++;
    newest.superseded ??= [];
    newest.superseded.push(version);
  }

  /** Takes back one of `VersionChain.pins`. */
  unpin(chain: VersionChain<V>): void {
    if (--chain.pins === 0 && chain.newest.value === undefined) this.retire(chain);
  }

  /** Drops an absent key once no open transaction needs its chain for certification. */
  retire(chain: VersionChain<V>): void {
    this.#list();
    const newest = this.#newestCertified;
    if (newest === undefined) {
      chain.retireAfter = undefined;
      this.#forget(chain);
    } else if (chain.retireAfter !== newest) {
      chain.retireAfter = newest;
      newest.absent ??= [];
      newest.absent.push(chain);
    }
  }

  /**
   * Called when a transaction commits although the commit at `earliestOut` has overwritten one of its reads.
   * Snapshots that contain that commit become unsafe.
   */
  markUnsafe(earliestOut: number): void {
    this.#list();
    let snapshot = this.#newest;
    while (snapshot !== undefined && snapshot.timestamp >= earliestOut) {
      snapshot.unsafe = true;
      snapshot = snapshot.older;
    }
  }

  /** Adds the newest snapshot to the lists, if it is open. Later readers get another one. */
  #list(): void {
    const snapshot = this.#unlisted;
    if (snapshot.readers === 0) return;
    this.#unlisted = this.#spare ?? new Snapshot<V>();
    this.#spare = undefined;
    const older = this.#newest;
    snapshot.older = older;
    if (older === undefined) this.#oldest = snapshot;
    else older.newer = snapshot;
    this.#newest = snapshot;
    if (snapshot.certified > 0) this.#addCertified(snapshot);
  }

  #remove(snapshot: Snapshot<V>): void {
    const { older, newer } = snapshot;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    snapshot.older = undefined;
    snapshot.newer = undefined;
    if (snapshot.superseded !== undefined) this.#passOnSuperseded(snapshot.superseded, older);
    snapshot.superseded = undefined;
    snapshot.unsafe = false;
    this.#spare = snapshot;
  }

  #addCertified(snapshot: Snapshot<V>): void {
    const newest = this.#newestCertified;
    snapshot.olderCertified = newest;
    if (newest === undefined) this.#oldestCertified = snapshot;
    else newest.newerCertified = snapshot;
    this.#newestCertified = snapshot;
  }

  #removeCertified(snapshot: Snapshot<V>): void {
    const { olderCertified, newerCertified, absent } = snapshot;
    if (olderCertified === undefined) this.#oldestCertified = newerCertified;
    else olderCertified.newerCertified = newerCertified;
    if (newerCertified === undefined) this.#newestCertified = olderCertified;
    else newerCertified.olderCertified = olderCertified;
    snapshot.olderCertified = undefined;
    snapshot.newerCertified = undefined;
    snapshot.absent = undefined;
    if (absent !== undefined) this.#passOnAbsent(snapshot, absent, olderCertified);
  }

  #passOnSuperseded(versions: Version<V>[], older: Snapshot<V> | undefined): void {
    for (const version of versions) {
      if (older !== undefined && older.timestamp >= version.timestamp) {
        older.superseded ??= [];
        older.superseded.push(version);
      } else {
        const { chain } = version;
        this.supersededCount--;
        chain.unlink(version);
        if (chain.retireAfter === undefined) this.#forget(chain);
      }
    }
  }

  #passOnAbsent(from: Snapshot<V>, chains: VersionChain<V>[], older: Snapshot<V> | undefined): void {
    for (const chain of chains) {
      // The key has been retired again, at a newer snapshot, which now keeps the chain.
      if (chain.retireAfter !== from) continue;
      chain.retireAfter = older;
      if (older === undefined) {
        this.#forget(chain);
      } else {
        older.absent ??= [];
        older.absent.push(chain);
      }
    }
  }

  /** Drops `chain` if its key is absent and no snapshot or transaction needs it. */
  #forget(chain: VersionChain<V>): void {
    const newest = chain.newest;
    const isNeeded = newest.value !== undefined || newest.older !== undefined || chain.pins > 0;
    if (isNeeded || chain.isForgotten) return;
    chain.isForgotten = true;
    this.#store.remove(chain);
  }
}
