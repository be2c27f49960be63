/**
 * Drives a key migration from its current state to completion, on the leader of the source shard. Every step
 * follows from the states of the two shards alone, so that another leader can resume, and a repeated step
 * changes nothing.
 *
 * The keys are copied in passes while both shards serve. Each pass sends the commits since the previous one.
 * Once a pass is short, the source shard closes the keys, hands them over, and sends the rest. Then the
 * target shard serves them.
 */

import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX, type Version } from "@khonsu/core/isolation";
import { xxHash32 } from "@khonsu/core/values";
import { ClusterError } from "../errors.ts";
import type { KeyLayout } from "../placement/key-layout.ts";
import { KeyMap } from "../placement/key-map.ts";
import { isWithin } from "../placement/span-table.ts";
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { ESTIMATED_BYTES_MIN } from "../replica/memory-estimate.ts";
import { digestOf } from "../replica/migration-digest.ts";
import type { ShardReplica } from "../replica/shard-replica.ts";
import type { MigrationCommand, ReceivedVersion } from "../shard/command.ts";
import { LAST_ROUND, migrationOf, type ShardMigrationState } from "../shard/shard-migration.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { pause } from "../time/pause.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { estimateCopy } from "./copy-estimate.ts";
import type { MigrationStep } from "./migration-progress.ts";
import { assertWithin, isOversized, PIECE_BYTES, type Piece, toFragments, toPieces } from "./pieces.ts";
import type { TargetMemory } from "./target-memory.ts";

export interface CopyOptions {
  /** The replica of the source shard on this node, which is the leader. */
  readonly source: ShardReplica;
  /** The layout after the migration, which is the last one in it. */
  readonly layout: KeyLayout;
  readonly shards: Pick<ShardAccess, "ask">;
  /** Without it, the memory of the target's replicas is not checked. */
  readonly targetMemory?: TargetMemory | undefined;
  readonly runtime: Runtime;
  /** Whether to stop, because this replica is no longer the leader or the migration is cancelled. */
  readonly isOver: () => boolean;
  readonly onProgress?: ((step: MigrationStep) => void) | undefined;
  /** Called for a request or a pass that has to be repeated. */
  readonly onRetry?: (error: unknown) => void;
  /** The pause after each piece under light write load, in milliseconds. Default 30. */
  readonly pieceMs?: number;
  /** The maximum bytes of values in one entry of the target shard's log. Default 256 KiB. */
  readonly pieceBytes?: number | undefined;
}

/** The keys are handed over once a pass is as short as this, in milliseconds. */
const SHORT_PASS_MS = 50;
/**
 * Or once a pass has no more pieces than this. If entries are slow, as with a log across a network, no pass
 * is short. One piece carries the versions, and one marks the end of the pass.
 */
const FEW_PIECES = 2;
/**
 * While a table is rewritten again and again, no pass is short. After this many passes that did not shrink,
 * the time doubles with each, up to `LONG_PASS_MS`. The keys are unavailable for about as long as a pass.
 */
const STRICT_PASSES = 3;
const LONG_PASS_MS = 2000;
const OUTPACED = "clients write the keys as fast as they are copied";
/** How long prepared transactions may delay the handover, in milliseconds. */
const CLOSING_MS = 2000;
/**
 * How long a pass waits for them while the keys are still open, in milliseconds. It is shorter than a lease.
 */
const IN_DOUBT_MS = 10_000;
/** The pause after a withdrawn handover attempt, in milliseconds. */
const WITHDRAWN_MS = 1000;
/** While memory is short: the limits of a pause in milliseconds, and the share of the time for estimates. */
const [FULL_MS_MIN, FULL_MS_MAX, ESTIMATING_SHARE] = [5000, 60_000, 0.1];
/** The timeout of one request for the target shard's digest, in milliseconds, and the number of attempts. */
const DIGEST_MS = 10_000;
const DIGEST_REQUESTS = 6;
/** The number of attempts to end a pass. Each fails after ten seconds, which is shorter than a lease. */
const BUILD_REQUESTS = 60;

type MigrationRequest = Extract<ShardRequest, { kind: "migration" }>;
type MigrationResponse = Extract<ShardResponse, { kind: "migrationState" }>;

/**
 * Resolves with whether the target shard owns the keys, and both shards had the same data. Rejects if a shard
 * does not respond; the next call resumes.
 *
 * @throws ClusterError `KHONSU_INVARIANT_VIOLATED` if the shards have different data. The source shard then
 * keeps the keys.
 */
export async function copyKeys(options: CopyOptions): Promise<boolean> {
  if (!options.source.isServing) await options.source.startServing();
  const copy = new Copy(options);
  try {
    while (!options.isOver() && !copy.isGivenUp) if (await copy.advance()) return true;
    return false;
  } finally {
    options.source.throttle.release();
  }
}

class Copy {
  readonly #options: CopyOptions;
  readonly #keys: KeyMap;
  readonly #migration: ReturnType<typeof migrationOf>;
  readonly #pieceBytes: number;
  /** The target shard has at least this feature version. */
  #targetVersion = 0;
  #piecesOfLastPass = Number.POSITIVE_INFINITY;
  #doublings = -STRICT_PASSES;

  constructor(options: CopyOptions) {
    this.#options = options;
    this.#keys = new KeyMap(options.layout);
    this.#migration = migrationOf(options);
    this.#pieceBytes = options.pieceBytes ?? PIECE_BYTES;
  }

  /** The source shard's log may show a cancellation before the directory on this node does. */
  get isGivenUp(): boolean {
    return this.#options.source.log.machine.migration.isWithdrawn(this.#migration.number, LAST_ROUND);
  }

  /** Runs one pass. Resolves with whether the migration is done. */
  async advance(): Promise<boolean> {
    const { source, runtime } = this.#options;
    const { number } = this.#migration;
    await this.#waitForPrepared();
    const target = await this.#tell({ command: undefined });
    if (target.epoch >= number) {
      this.#options.onProgress?.({ stage: "taken", after: 0, piece: 0 });
      return this.#finish();
    }
    const { incoming } = target.state;
    const hasBegun = incoming !== undefined && migrationOf(incoming).number === number;
    if (!hasBegun && !(await this.#hasMemory())) return false;
    const { machine } = source.log;
    const isGiven = machine.migration.epoch >= number;
    const begun = runtime.now();
    const sent = await this.#pass(hasBegun ? incoming : undefined, isGiven);
    if (sent === undefined) return false;
    if (isGiven) {
      const { clock, versions } = source.log.machine;
      const { attempt, pieces } = sent;
      const take = { migrationNumber: number, attempt, pieces, clock, gcFloor: versions.gcThreshold };
      await this.#tell({ command: { kind: "take", ...take } });
      return false;
    }
    if (sent.now >= this.#piecesOfLastPass) this.#doublings++;
    this.#piecesOfLastPass = sent.now;
    const limitMs = Math.min(LONG_PASS_MS, SHORT_PASS_MS * 2 ** Math.max(0, this.#doublings));
    if (sent.now <= FEW_PIECES || runtime.now() - begun < limitMs) await this.#give();
    else if (this.#doublings > 0) this.#options.onRetry?.(new Error(OUTPACED));
    return false;
  }

  /** SH-24: a node that has both shards holds the keys twice. It pauses before it resolves with false. */
  async #hasMemory(): Promise<boolean> {
    const { onRetry, runtime, source, targetMemory } = this.#options;
    const begun = runtime.now();
    const memory = await estimateCopy(source.log.machine.versions, this.#isWanted, runtime);
    const estimatedMs = runtime.now() - begun;
    const bytes = memory.heapBytes + memory.bufferBytes;
    const full = bytes < ESTIMATED_BYTES_MIN ? undefined : await targetMemory?.findFull(memory);
    if (full === undefined) return true;
    const [all, heap] = [bytes, memory.heapBytes].map((each) => Math.ceil(each / 2 ** 20));
    onRetry?.(
      new Error(
        `node ${full} lacks the memory or disk space for a copy of the keys (${all} MiB, ${heap} in the heap)`,
      ),
    );
    const retryAt = runtime.now() + Math.min(FULL_MS_MAX, estimatedMs / ESTIMATING_SHARE);
    do await pause(runtime, FULL_MS_MIN);
    while (runtime.now() < retryAt && !this.#options.isOver());
    return false;
  }

  /** A transaction in doubt would keep the keys closed until recovery has decided it. */
  async #waitForPrepared(): Promise<void> {
    const { source, runtime } = this.#options;
    const { clock, migration } = source.log.machine;
    if (migration.epoch >= this.#migration.number || migration.state.closing !== undefined) return;
    await source.log.until(() => source.log.machine.watermark >= clock, runtime, IN_DOUBT_MS);
  }

  /**
   * Sends the versions since the last pass.
   *
   * @param known what the target shard has received of this migration
   * @returns the position of the target shard afterwards, and how many pieces were sent now; undefined if
   * another copier has sent something meanwhile
   */
  async #pass(
    known: ShardMigrationState["incoming"],
    isGiven: boolean,
  ): Promise<{ attempt: number; pieces: number; now: number } | undefined> {
    const { source, layout, pieceMs = 30, runtime } = this.#options;
    const { machine } = source.log;
    const { number } = this.#migration;
    // SH-6: a deletion below the GC threshold is purged and would not be sent.
    const isContinued = known !== undefined && known.upTo > 0 && known.upTo >= machine.versions.gcThreshold;
    const after = isContinued ? known.upTo : undefined;
    const attempt = isContinued ? known.attempt : (known?.attempt ?? 0) + 1;
    // SH-4: a commit that is decided late may still land above the watermark, but not below it.
    const upTo = isGiven ? machine.clock : machine.watermark;
    // SH-5: this replica has not applied the commits that another copier has sent.
    if (after !== undefined && upTo < after) {
      await pause(runtime, 10);
      return undefined;
    }
    const before = isContinued ? known.pieces : 0;
    let pieces = before;
    const renew = () => source.leases.renew(after ?? upTo, runtime.now());
    const send = async (piece: Piece, isLast: boolean): Promise<boolean> => {
      renew();
      await this.#passOnVersion();
      pieces++;
      const command: MigrationCommand = {
        kind: "receive",
        migrationNumber: number,
        attempt,
        piece: pieces,
        layout: pieces === 1 ? layout : undefined,
        ...piece,
        upTo: isLast ? upTo : undefined,
      };
      const encoded = encodeCommand(command);
      // SH-22: the target builds its indexes before it responds to the last piece.
      const { digest } = await this.#retrying(isLast ? BUILD_REQUESTS : 1, () => {
        renew();
        return this.#tell({ command });
      });
      if (!isGiven) source.throttle.copied(encoded.length, this.#isWanted);
      // SH-7: a former leader may have sent other versions under the same number.
      return digest === xxHash32(encoded, 0);
    };
    // SH-6: a GC threshold that was proposed before the lease may have been applied meanwhile.
    const isPassed = () => after !== undefined && after < machine.versions.gcThreshold;
    for (const versions of this.#versionsAfter(after, upTo)) {
      // TX-49: their chunks may no longer be those that another leader has begun to send.
      if (isPassed()) return undefined;
      for (const piece of this.#piecesOf(versions)) {
        if (this.#options.isOver() || !(await send(piece, false))) return undefined;
        // SH-21: while passes do not shrink or the handover fails, any number of them may follow.
        const stage = isGiven ? "last pass" : after === undefined ? "first pass" : "later pass";
        if (stage !== "later pass" || (this.#doublings <= 0 && !machine.migration.isWithdrawn(number, 1)))
          this.#options.onProgress?.({ stage, after: after ?? 0, piece: pieces - before });
        if (!isGiven && !source.throttle.isCopierLagging) await pause(runtime, pieceMs);
      }
    }
    if (isPassed()) return undefined;
    return (await send({ versions: [] }, true)) ? { attempt, pieces, now: pieces - before } : undefined;
  }

  /**
   * TX-38: raises the target shard to the feature version of the source shard. All nodes know that version,
   * so a majority of the target is enough.
   */
  async #passOnVersion(): Promise<void> {
    const { shards, source } = this.#options;
    const { target } = this.#migration;
    const atLeast = source.log.machine.featureVersion;
    if (atLeast <= this.#targetVersion) return;
    const response = await shards.ask(target, { kind: "featureVersion", isOfNode: false, atLeast });
    if (response.kind !== "featureVersion" || response.version < atLeast)
      throw new Error(`Shard ${target} has not switched to feature version ${atLeast}`);
    this.#targetVersion = response.version;
  }

  /** TX-42 */
  #piecesOf(versions: readonly ReceivedVersion[]): readonly Piece[] {
    const isLarge = isOversized(versions, this.#pieceBytes);
    const pieces = isLarge ? [...toFragments(versions, this.#pieceBytes)] : [{ versions }];
    for (const piece of pieces) assertWithin(piece, this.#pieceBytes);
    return pieces;
  }

  *#versionsAfter(
    after: CommitTimestamp | undefined,
    upTo: CommitTimestamp,
  ): Generator<ReceivedVersion[], void> {
    const { versions } = this.#options.source.log.machine;
    if (after !== undefined) {
      yield* toPieces(versions.everythingAfter(after, this.#isWanted), after, upTo, this.#pieceBytes);
      return;
    }
    const capture = versions.capture();
    try {
      yield* toPieces(this.#wanted(capture), after, upTo, this.#pieceBytes);
    } finally {
      capture.return();
    }
  }

  readonly #isWanted = (key: string): boolean => isWithin(this.#migration.spans, this.#keys.hashOf(key));

  *#wanted(versions: Iterable<Version<ShardValue>>): Generator<Version<ShardValue>, void> {
    for (const version of versions) if (this.#isWanted(version.key)) yield version;
  }

  /** SH-11: the source shard's log decides whether the keys are handed over or the attempt is withdrawn. */
  async #give(): Promise<void> {
    if (this.isGivenUp) return;
    const { source, layout, runtime } = this.#options;
    const { number } = this.#migration;
    const { migration } = source.log.machine;
    const { withdrawn } = migration.state;
    await this.#catchUpWithTarget();
    const round = (withdrawn?.migrationNumber === number ? withdrawn.round : 0) + 1;
    await source.migrate({ kind: "give", layout, round });
    source.throttle.release();
    const isGiven = () => source.log.machine.migration.epoch >= number;
    await source.log.until(isGiven, runtime, CLOSING_MS);
    if (isGiven()) return;
    await source.migrate({ kind: "withdraw", migrationNumber: number, round });
    if (!isGiven()) await pause(runtime, WITHDRAWN_MS);
  }

  /**
   * SH-17: the position of a watch that has all commits of this shard is then above the target's GC
   * threshold.
   */
  async #catchUpWithTarget(): Promise<void> {
    const { source, shards } = this.#options;
    const time = { kind: "at-least", timestamp: BEFORE_ANY } as const;
    const request = { kind: "read", time, isFresh: false, request: { keys: [], ranges: [] } } as const;
    const response = await shards.ask(this.#migration.target, request);
    if (response.kind === "read") await source.advanceTo(response.at);
  }

  /** SH-12: the source shard deletes the keys once both shards are verified to have the same data. */
  async #finish(): Promise<boolean> {
    const { source, runtime } = this.#options;
    const { number, target } = this.#migration;
    const { machine } = source.log;
    // The `forget` of a former leader may arrive at any time.
    const isKept = () => machine.migration.state.given.includes(number);
    if (isKept()) {
      // The target shard goes first, because its GC threshold keeps rising.
      const digest = await this.#digestOfTarget();
      const mine = await digestOf(machine, this.#isWanted, TIMESTAMP_MAX, runtime);
      if (digest !== undefined && digest !== mine && isKept()) {
        const message = `SH-12 violated: shards ${source.log.shard} and ${target} differ in the keys of migration ${number}`;
        throw new ClusterError("KHONSU_INVARIANT_VIOLATED", message, { detail: { invariant: "SH-12" } });
      }
      await source.migrate({ kind: "forget", migrationNumber: number });
    }
    return true;
  }

  async #digestOfTarget(): Promise<number | undefined> {
    const request = { command: undefined, digest: { migrationNumber: this.#migration.number } };
    return (await this.#retrying(DIGEST_REQUESTS, () => this.#tell(request, DIGEST_MS))).digest;
  }

  /** Repeats a request whose work may take longer than its timeout. */
  async #retrying(attempts: number, call: () => Promise<MigrationResponse>): Promise<MigrationResponse> {
    for (let calls = 1; ; calls++) {
      try {
        return await call();
      } catch (error) {
        // No write waits for a target that does not respond.
        this.#options.source.throttle.release();
        if (calls === attempts || this.#options.isOver()) throw error;
        this.#options.onRetry?.(error);
      }
    }
  }

  async #tell(request: Omit<MigrationRequest, "kind">, timeoutMs?: number): Promise<MigrationResponse> {
    const { shards } = this.#options;
    const response = await shards.ask(this.#migration.target, { kind: "migration", ...request }, timeoutMs);
    if (response.kind !== "migrationState")
      throw new Error(`Invariant: unexpected response ${response.kind} to a migration step`);
    return response;
  }
}
