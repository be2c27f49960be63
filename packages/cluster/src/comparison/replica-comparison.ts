/**
 * The leader of each shard walks its keys slice by slice, and compares a digest of each with those of the
 * other replicas. Nothing is written to the log, so it works with any consensus, and a node that does not
 * support the request is skipped (RC-3).
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { ClusterNode } from "../node/cluster-node.ts";
import { decodeSent, encode } from "../protobuf/fields.ts";
import type { ShardReplica } from "../replica/shard-replica.ts";
import { BackgroundTimer } from "../time/background-timer.ts";
import { pause } from "../time/pause.ts";
import { SliceDigestRequest, SliceDigestResponse } from "../wire/gen/comparison.ts";
import { entriesOf, type Slice, sliceFrom } from "./slice.ts";
import { SliceDigest } from "./slice-digest.ts";

/** @internal */
export interface ReplicaComparisonOptions {
  readonly self: number;
  readonly node: Pick<ClusterNode, "replicaOf" | "replicas" | "router">;
  readonly runtime: Runtime;
  /** Sends bytes to `serve` of another node and resolves with its response. */
  readonly call: (node: number, request: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;
  /** Called when a replica is first found to differ. */
  readonly onMismatch: (mismatch: ReplicaMismatch) => void;
  /** Receives the error if this node cannot digest a shard. The next round retries. */
  readonly onProblem: (shard: number, error: unknown) => void;
  /** The pause between two rounds over all shards, in milliseconds. Default 10,000. */
  readonly roundMs?: number | undefined;
}

/**
 * A key range in which the replica on `node` differs from the leader. Either of the two may be the wrong one.
 * @internal
 */
export interface ReplicaMismatch {
  readonly shard: number;
  readonly node: number;
  readonly range: KeyRange;
  readonly timestamp: CommitTimestamp;
}

/** @internal */
export interface ComparisonReport {
  /** How many slices this node has compared with another replica since its start. */
  readonly slices: number;
  /** The nodes whose replica differs, in ascending order. Only the leader knows them. */
  readonly differing: readonly number[];
}

/** A replica may take this long for a large table, in milliseconds. */
const DIGEST_MS = 120_000;
/** How long a follower waits to apply the commits of a slice, in milliseconds. */
const CATCH_UP_MS = 1000;
/** The pause within a digest, in milliseconds. */
const SLICE_PAUSE_MS = 5;
/**
 * The pause after a slice for each unit of its work, in milliseconds. This limits the comparison to about 1 %
 * of a CPU.
 */
const PAUSE_PER_WORK_MS = 0.02;

/** @internal */
export class ReplicaComparison {
  readonly #options: ReplicaComparisonOptions;
  readonly #timer: BackgroundTimer;
  readonly #shards = new WeakMap<ShardReplica, { slices: number; readonly differing: Set<number> }>();

  constructor(options: ReplicaComparisonOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    void this.#run();
  }

  close(): void {
    this.#timer.close();
  }

  reportOf(shard: number): ComparisonReport {
    const replica = this.#options.node.replicaOf(shard);
    const state = replica && this.#shards.get(replica);
    if (replica === undefined || state === undefined) return { slices: 0, differing: [] };
    const differing = this.#followersOf(replica).filter((node) => state.differing.has(node));
    return { slices: state.slices, differing: differing.sort((a, b) => a - b) };
  }

  /** @throws ClusterError `KHONSU_REQUEST_MALFORMED` */
  async serve(bytes: Uint8Array): Promise<Uint8Array> {
    const { node, runtime } = this.#options;
    const request = decodeSent("a request for a digest", SliceDigestRequest, bytes);
    const log = node.replicaOf(request.shard)?.log;
    await log?.until(() => log.machine.watermark >= request.at, runtime, CATCH_UP_MS);
    const entries = log && entriesOf(log.machine, request);
    const digest = entries && (await new SliceDigest(this.#nextTurn).of(entries, request.isByRows));
    return encode(SliceDigestResponse, { digest });
  }

  /** After `close` its pause never resolves. */
  async #run(): Promise<void> {
    const { node, onProblem, roundMs = 10_000 } = this.#options;
    for (;;) {
      await this.#pause(roundMs);
      for (const replica of node.replicas) {
        await this.#compareShard(replica).catch((error) => {
          if (!this.#timer.isClosed) onProblem(replica.log.shard, error);
        });
      }
    }
  }

  async #compareShard(replica: ShardReplica): Promise<void> {
    const { log } = replica;
    const state = this.#shards.getOrInsertComputed(replica, () => ({ slices: 0, differing: new Set() }));
    const equalSoFar = new Set(this.#followersOf(replica));
    for (let low: string | undefined = ""; low !== undefined;) {
      const followers = this.#followersOf(replica);
      if (followers.length === 0) return state.differing.clear();
      // The keys of a migration are compared between its two shards (SH-12), and would only be skipped here.
      const { incoming, given } = log.machine.migration.state;
      if (incoming !== undefined || given.length > 0) return;
      const slice = sliceFrom(log.machine, low);
      const digest = new SliceDigest(this.#nextTurn);
      const results = await this.#compareSlice(replica, slice, followers, digest);
      for (const node of new Set([...followers, ...equalSoFar])) {
        const isEqual = results.get(node);
        if (isEqual !== undefined) state.slices++;
        if (isEqual !== true) equalSoFar.delete(node);
        if (isEqual !== false || state.differing.has(node)) continue;
        state.differing.add(node);
        this.#options.onMismatch({ shard: slice.shard, node, range: slice.range, timestamp: slice.at });
      }
      low = slice.range.high;
      await this.#pause(digest.work * PAUSE_PER_WORK_MS);
    }
    for (const node of equalSoFar) state.differing.delete(node);
  }

  /** Whether each follower has the same contents. Followers that cannot compute the digest are skipped. */
  async #compareSlice(
    { log }: ShardReplica,
    slice: Slice,
    followers: readonly number[],
    digest: SliceDigest,
  ): Promise<ReadonlyMap<number, boolean>> {
    const results = new Map<number, boolean>();
    const entries = entriesOf(log.machine, slice);
    if (entries === undefined) return results;
    let open = followers;
    // Equal rows can have different bytes, so only a digest of the rows shows a mismatch (RC-2).
    for (const isByRows of [false, true]) {
      if (open.length === 0) break;
      const [own, ...theirs] = await Promise.all([
        digest.of(entries, isByRows),
        ...open.map((node) => this.#call(node, { ...slice, isByRows })),
      ]);
      for (const [i, node] of open.entries())
        if (theirs[i] === own || (isByRows && theirs[i] !== undefined)) results.set(node, theirs[i] === own);
      open = open.filter((_, i) => theirs[i] !== undefined && theirs[i] !== own);
    }
    return results;
  }

  /** Undefined also if the node is down, or runs a release without this request. */
  async #call(node: number, request: SliceDigestRequest): Promise<number | undefined> {
    try {
      const bytes = await this.#options.call(node, encode(SliceDigestRequest, request), DIGEST_MS);
      return decodeSent("a digest", SliceDigestResponse, bytes).digest;
    } catch {
      return undefined;
    }
  }

  /** Empty unless this replica is the leader. */
  #followersOf({ consensus, log }: ShardReplica): number[] {
    const { node, self } = this.#options;
    if (node.replicaOf(log.shard)?.log !== log || !consensus.status().isLeader) return [];
    return node.router.placement.replicasOf(log.shard).filter((each) => each !== self);
  }

  #pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.#timer.set(milliseconds, resolve));
  }

  readonly #nextTurn = async (): Promise<void> => {
    await pause(this.#options.runtime, SLICE_PAUSE_MS);
    if (this.#timer.isClosed) throw new Error("The node is closed");
  };
}
