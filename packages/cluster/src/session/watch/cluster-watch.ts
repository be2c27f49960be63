/**
 * A watch over a cluster: the commits of each shard after a timestamp, in timestamp order. Shards are
 * independent. A transaction over two shards appears as two events with one timestamp, in either order.
 * Invariant: the watch still has to report every commit after its position, and none up to it.
 *
 * A watch "from now on" asks each shard for its starting point, which takes a round trip or more. Commits of
 * its own client wait for that (`starting-watches.ts`), so that it misses none of them.
 *
 * A slow consumer needs no buffer. Each shard is polled again when its last response is consumed, and keeps
 * its commits as long as its snapshots. The watch of a slower consumer ends with `KHONSU_WATCH_TOO_OLD`.
 */
import type { ChangedPart, ChangedRows, WatchOptions } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { checkWatchOptions } from "@khonsu/core/internal";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { changedPartOf, withoutReplaced } from "@khonsu/core/tables";
import { ClusterError } from "../../errors.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import type { ChangedKey, ChangeSet } from "../../shard/changes.ts";
import { byCodeUnits } from "../../shard/transaction.ts";
import { toBatch } from "../../values/stored-value.ts";
import { partsOf } from "../parts.ts";
import { type Changes, requestChanges, ShardWatch } from "./shard-watch.ts";
import { WatchStarting } from "./starting-watches.ts";
import {
  ALL_KEYS,
  type Cursor,
  cursorsOf,
  positionOf,
  relocated,
  scopeOf,
  type WatchPosition,
  type WatchStart,
} from "./watch-position.ts";
import { changedRows } from "./watched-tables.ts";

export type ClusterWatchOptions = WatchOptions & WatchStart;

export interface ClusterChange extends ChangedPart {
  readonly kind: "put" | "delete";
  /** The key's rows as of the commit, decoded on demand; undefined after a delete. */
  readonly batch: RecordBatch | undefined;
  /** The rows that the commit has changed, if it changed individual rows of a table. */
  readonly rows?: ChangedRows | undefined;
}

/** The changes that a transaction committed in one shard. */
export interface ClusterCommitEvent {
  readonly shard: number;
  readonly timestamp: CommitTimestamp;
  /** At least one, sorted by key. */
  readonly changes: readonly ClusterChange[];
}

/**
 * The iteration ends with one of these errors:
 *
 * - ClusterError `KHONSU_WATCH_TOO_OLD` if the next commits are no longer retained.
 * - ClusterError `KHONSU_ABORTED` after an abort of `signal`.
 * - ClusterError `KHONSU_UNAVAILABLE` while a shard cannot be reached. A new watch can resume from
 *   `position`.
 */
export class ClusterWatch implements AsyncGenerator<ClusterCommitEvent, void, undefined> {
  readonly #access: ShardAccess;
  readonly #range: KeyRange;
  /** The keys whose shards it follows. */
  #scope: KeyRange;
  readonly #shards = new Set<ShardWatch>();
  /** Keys that have moved, and wait for other keys that have the same new owner. */
  #moved: readonly Cursor[] = [];
  /** Responses in arrival order, at most one for each shard. */
  readonly #responses: (readonly [ShardWatch, Changes])[] = [];
  /** The highest reported timestamp, by shard. */
  readonly #reported = new Map<number, CommitTimestamp>();
  #failure: { readonly error: unknown } | undefined;
  #isEnded = false;
  #wake = (): void => {};
  /** Undefined if the options give the starting point. */
  readonly #starting: WatchStarting | undefined;
  readonly #aborted: ReturnType<typeof whenAborted>;
  readonly #events: AsyncGenerator<ClusterCommitEvent, void, undefined>;
  /**
   * Resolves once the watch has a starting point in every shard. It reports every commit that begins
   * afterwards, and those of its own client from its creation on. Rejects if the iteration would.
   */
  readonly started: Promise<void>;

  /**
   * @throws KhonsuError `KHONSU_INVALID_RANGE`; ClusterError `KHONSU_INVALID_OPTION`.
   * @internal
   */
  constructor(access: ShardAccess, options: ClusterWatchOptions) {
    this.#access = access;
    this.#range = checkWatchOptions(options, ["resume"]);
    this.#scope = scopeOf(access.placement, this.#range, options);
    const cursors = cursorsOf(access.placement, this.#scope, options);
    this.#aborted = whenAborted(options.signal);
    const starting = cursors === undefined ? new WatchStarting(access, this.#range) : undefined;
    this.#starting = starting;
    const begun = starting === undefined ? this.#follow(cursors!) : this.#beginNow(starting);
    this.started = Promise.race([this.#aborted.promise, begun]);
    for (const promise of [this.started, this.#aborted.promise]) promise.catch((error) => this.#fail(error));
    this.#events = this.#run();
  }

  /** Where another watch can resume after the last reported event. Undefined until `started` resolves. */
  get position(): WatchPosition | undefined {
    if (this.#shards.size === 0) return undefined;
    return positionOf([...[...this.#shards].flatMap(({ cursors }) => cursors), ...this.#moved]);
  }

  next(): Promise<IteratorResult<ClusterCommitEvent, void>> {
    return this.#events.next();
  }

  async return(): Promise<IteratorResult<ClusterCommitEvent, void>> {
    this.#end();
    return this.#events.return();
  }

  async throw(error: unknown): Promise<IteratorResult<ClusterCommitEvent, void>> {
    this.#end();
    return this.#events.throw(error);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /** Queries each shard for its current timestamp, and again if keys have moved meanwhile. */
  async #beginNow(starting: WatchStarting): Promise<void> {
    const range = this.#range;
    for (;;) {
      const scope = this.#scope;
      const pending = partsOf(this.#access.placement, scope).map(async (part) => {
        const { epoch, shard } = part;
        const seeksMarkers = scope !== ALL_KEYS;
        const now = await requestChanges(this.#access, shard, {
          after: undefined,
          range,
          epoch,
          seeksMarkers,
        });
        if (now?.hasMarkers === true) this.#scope = ALL_KEYS;
        return now && starting.earliest({ part, after: now.upTo });
      });
      const cursors = await Promise.all(pending);
      if (scope !== this.#scope || !cursors.every((cursor) => cursor !== undefined)) continue;
      starting.end();
      for (const shard of this.#open(cursors)) {
        this.#shards.add(shard);
        this.#responses.push([shard, { kind: "changes", commits: [], upTo: shard.cursors[0]!.after }]);
      }
      this.#wake();
      return;
    }
  }

  /** One watch for each shard among the cursors. */
  #open(cursors: readonly Cursor[]): ShardWatch[] {
    const byShard = Map.groupBy(cursors, ({ part }) => part.shard);
    return Array.from(
      byShard.values(),
      (own) => new ShardWatch(this.#access, own, this.#range, this.#scope !== ALL_KEYS),
    );
  }

  /** Resolves after the first response for these keys. */
  async #follow(cursors: readonly Cursor[]): Promise<void> {
    const shards = this.#open(cursors);
    for (const shard of shards) this.#shards.add(shard);
    await Promise.all(shards.map((shard) => this.#poll(shard)));
  }

  async #poll(shard: ShardWatch): Promise<void> {
    if (this.#isEnded) return;
    const changes = await shard.next();
    if (changes === undefined) return this.#relocate(shard);
    if (changes.hasMarkers === true && this.#scope !== ALL_KEYS) return this.#followAll(shard);
    this.#responses.push([shard, changes]);
    this.#wake();
  }

  /** The only shard has a partitioned table, so all shards are watched from its position on. */
  #followAll(only: ShardWatch): Promise<void> {
    const { after } = only.cursors[0]!;
    this.#scope = ALL_KEYS;
    this.#shards.delete(only);
    return this.#follow(partsOf(this.#access.placement, ALL_KEYS).map((part) => ({ part, after })));
  }

  /**
   * Keys of the shard have moved, so they are watched at their new owners, from the same timestamp on. An
   * owner is polled once all its keys have left their former shards, so that it has one stream of commits
   * (SH-18).
   */
  #relocate(moved: ShardWatch): Promise<void> {
    const { placement } = this.#access;
    const relocate = (cursor: Cursor) => relocated(placement, this.#scope, cursor);
    this.#shards.delete(moved);
    const outdated = [...this.#shards].filter(({ epoch, shard }) => epoch !== placement.keys?.epochOf(shard));
    const incomplete = new Set(
      outdated.flatMap(({ cursors }) => cursors.flatMap(relocate)).map(({ part }) => part.shard),
    );
    const cursors = [...this.#moved, ...moved.cursors].flatMap(relocate);
    this.#moved = cursors.filter(({ part }) => incomplete.has(part.shard));
    return this.#follow(cursors.filter(({ part }) => !incomplete.has(part.shard)));
  }

  async *#run(): AsyncGenerator<ClusterCommitEvent, void, undefined> {
    try {
      while (!this.#isEnded) {
        if (this.#failure !== undefined) throw this.#failure.error;
        const [shard, changes] = this.#responses.shift() ?? [];
        if (shard === undefined || changes === undefined) {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
          continue;
        }
        for (const commit of changes.commits) {
          const owner = this.#shardOf(shard, commit);
          shard.advance(commit.timestamp);
          yield { shard: owner, timestamp: commit.timestamp, changes: changesOf(commit) };
        }
        shard.advance(changes.upTo);
        this.#poll(shard).catch((error) => this.#fail(error));
      }
    } finally {
      this.#end();
    }
  }

  /** A commit from before a migration that is older than an event of the new owner names the former owner. */
  #shardOf(watch: ShardWatch, { changes, timestamp }: ChangeSet): number {
    if (timestamp < (this.#reported.get(watch.shard) ?? 0)) return watch.originOf(changes[0]!.key);
    this.#reported.set(watch.shard, timestamp);
    return watch.shard;
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#starting?.end();
    this.#wake();
  }

  /** Requests in progress are left to finish. */
  #end(): void {
    this.#isEnded = true;
    this.#starting?.end();
    this.#aborted.forget();
    this.#wake();
  }
}

function changesOf({ changes }: ChangeSet): ClusterChange[] {
  return withoutReplaced(changes.map(toChange)).sort(
    (a, b) => byCodeUnits(a.key, b.key) || (a.partition ?? -1) - (b.partition ?? -1),
  );
}

function toChange({ key, rows, value }: ChangedKey): ClusterChange {
  return {
    ...changedPartOf(key),
    kind: value === undefined ? "delete" : "put",
    get batch() {
      return value === undefined ? undefined : toBatch(value.decode());
    },
    get rows() {
      return value === undefined || rows === undefined ? undefined : changedRows(value, rows);
    },
  };
}

function whenAborted(signal: AbortSignal | undefined): { promise: Promise<never>; forget: () => void } {
  let forget = () => {};
  const promise = new Promise<never>((_, reject) => {
    const abort = () =>
      reject(new ClusterError("KHONSU_ABORTED", "The watch was aborted", { cause: signal?.reason }));
    if (signal?.aborted === true) abort();
    signal?.addEventListener("abort", abort);
    forget = () => signal?.removeEventListener("abort", abort);
  });
  promise.catch(() => {});
  return { promise, forget };
}
