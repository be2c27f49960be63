/**
 * Connects a replicated log to the state machine of a shard: it decodes commands, saves checkpoints, and
 * notifies listeners of each change.
 */

import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import type { Steps } from "@khonsu/core/tables";
import { xxHash32 } from "@khonsu/core/values";
import type { KeyLayout } from "../placement/key-layout.ts";
import type { LogApplication } from "../ports/consensus.ts";
import { NO_ITEMS } from "../protobuf/lists.ts";
import type { Install } from "../shard/certify.ts";
import type { Command } from "../shard/command.ts";
import { migrationOf } from "../shard/shard-migration.ts";
import { type Applied, ShardStateMachine } from "../shard/state-machine.ts";
import { rebuildingIndexes } from "../shard/tables/index-rebuild.ts";
import { changesDefinition, type Write } from "../shard/transaction.ts";
import { Versions } from "../shard/versions.ts";
import { inSlices } from "../time/slices.ts";
import { RowList } from "../values/row-list.ts";
import { encodeCheckpoint, FORMAT } from "../wire/checkpoint-codec.ts";
import { CheckpointReader } from "../wire/checkpoint-reader.ts";
import { decodeCommand, encodeChecked } from "../wire/command-codec.ts";
import { CommitHistory, type LogMark } from "./commit-history.ts";
import { EarlyResults } from "./early-results.ts";
import { IndexBuilds } from "./index-builds.ts";
import { KeyIndexes } from "./key-indexes.ts";
import { LoadSampler } from "./load-sampler.ts";
import { PredictedCommit, type ReadBefore } from "./predicted-commit.ts";
import { PreviousEpoch } from "./previous-epoch.ts";
import { SharedCommits } from "./shared-commits.ts";

/** The maximum size of a checkpoint chunk. Encoding one blocks the event loop for a millisecond or two. */
const FRAME_BYTES = 64 * 1024;
/** The approximate size of the record of a key or an outcome in a checkpoint. */
const RECORD_BYTES = 32;
/** A checkpoint of so many bytes takes as long to write and to load as the replay of one changed row. */
const CHANGED_ROW_BYTES = 96;

/** @internal */
export interface AppliedEntry extends Applied {
  /** The index build that the entry has started on this replica. */
  readonly build?: Promise<void>;
  /** The position before a commit or prepare entry. */
  readonly mark?: LogMark;
}

/** @internal */
export class ShardLog implements LogApplication {
  readonly shard: number;
  readonly loadSampler = new LoadSampler();
  /** These three are undefined if nothing is done in slices. */
  readonly builds: IndexBuilds | undefined;
  readonly keyIndexes: KeyIndexes | undefined;
  readonly earlyResults: EarlyResults | undefined;
  readonly #onTimestamp: (timestamp: CommitTimestamp) => void;
  readonly #onLayout: (layout: KeyLayout) => void;
  readonly #runtime: Runtime | undefined;
  readonly #isLeader: () => boolean;
  /** The command that `prepare` has decoded for the next `apply`. */
  #nextBytes: Uint8Array | undefined = undefined;
  #next: Command | undefined = undefined;
  /** What `encode` has decoded, until its entry is applied or dropped. */
  readonly #proposed = new WeakMap<Uint8Array, Command>();
  #prediction: PredictedCommit | undefined = undefined;
  #isPreparing = false;
  /** Resolves once the tables of all complete passes of a migration are indexed. */
  #indexingArrived: Promise<void> | undefined = undefined;
  #preparations = 0;
  #rebuiltBytes = 0;
  #epoch = 0;
  #takenUpTo: CommitTimestamp | undefined = undefined;
  #lastPiece: number | undefined = undefined;
  #previousEpoch: PreviousEpoch | undefined = undefined;
  readonly #listeners = new Set<(installs: readonly Install[]) => void>();
  #machine: ShardStateMachine;
  #shared = new SharedCommits(BEFORE_ANY);
  #history = new CommitHistory(BEFORE_ANY);

  /**
   * @param onTimestamp receives the log's progress after each command: its clock, or the id expiry threshold
   * if that is higher. A transaction's start timestamp must be above both.
   * @param onLayout receives the key layout after a migration from or to this shard
   * @param runtime for the pauses between slices of expensive work. Default: nothing is done in slices.
   */
  constructor(
    shard: number,
    onTimestamp: (timestamp: CommitTimestamp) => void,
    onLayout: (layout: KeyLayout) => void = () => {},
    runtime?: Runtime,
    isLeader: () => boolean = () => true,
  ) {
    this.#isLeader = isLeader;
    this.#runtime = runtime;
    this.builds = runtime && new IndexBuilds(runtime);
    this.keyIndexes = runtime && new KeyIndexes(runtime);
    this.earlyResults = runtime && new EarlyResults(runtime, () => this.#machine);
    this.shard = shard;
    this.#onLayout = onLayout;
    this.#onTimestamp = onTimestamp;
    this.#machine = new ShardStateMachine(shard);
  }

  /** The applied state. It is a different object after a `restore`. */
  get machine(): ShardStateMachine {
    return this.#machine;
  }

  /** The applied commits that have a part in other shards. It is a different object after a `restore`. */
  get shared(): SharedCommits {
    return this.#shared;
  }

  /** It is a different object after a `restore`, and after keys have moved. */
  get history(): CommitHistory {
    return this.#history;
  }

  /** All commits received through key migrations are at or below this. `shared` knows none of them. */
  get takenUpTo(): CommitTimestamp | undefined {
    return this.#takenUpTo;
  }

  /** The hash of the last `receive` that took effect (SH-7); undefined after a `restore`. */
  get lastPiece(): number | undefined {
    return this.#lastPiece;
  }

  /**
   * @internal Undefined unless this replica has applied the entry that last changed the keys of the shard.
   */
  get previousEpoch(): PreviousEpoch | undefined {
    return this.#previousEpoch;
  }

  /** Like `encodeChecked`. If this replica applies the same array, it uses what the check has decoded. */
  encode(command: Command): Uint8Array {
    return encodeChecked(command, this.#proposed);
  }

  /** @param command a result of `encode`, which is the next entry unless this replica loses its leadership */
  predict(command: Uint8Array, readBefore: ReadBefore): PredictedCommit | undefined {
    const decoded = this.#proposed.get(command);
    if (decoded?.kind !== "commit" || decoded.participants.length > 1) return undefined;
    const { id, request } = decoded;
    const { versions } = this.#machine;
    const indexes = this.keyIndexes;
    if (
      (indexes?.forWrites(request.writes, versions) ?? indexes?.forSnapshot(request, versions)) !== undefined
    )
      return undefined;
    this.endPrediction();
    const installed = this.#machine.predict(id, request);
    this.#prediction = installed && new PredictedCommit(this.shard, installed, readBefore);
    return this.#prediction;
  }

  /** @param installed by the entry that follows the prediction. Default: the prediction has failed. */
  endPrediction(installed?: Applied["installed"]): void {
    this.#prediction?.settle(installed);
    this.#prediction = undefined;
  }

  #decode(bytes: Uint8Array): Command {
    const command = this.#proposed.get(bytes);
    if (command === undefined) return decodeCommand(bytes);
    this.#proposed.delete(bytes);
    return command;
  }

  prepare(command: Uint8Array): Promise<void> | undefined {
    if (this.#runtime === undefined) return undefined;
    this.#next = this.earlyResults!.commandOf(command) ?? this.#decode(command);
    this.#nextBytes = command;
    const steps = this.#machine.preparing(this.#next);
    const request = "request" in this.#next ? this.#next.request : undefined;
    const writes = request?.writes;
    const { versions } = this.#machine;
    const indexed =
      this.#next.kind === "take"
        ? this.#indexingArrived
        : writes && this.keyIndexes!.forWrites(writes, versions);
    const unpacked = request && this.keyIndexes!.forSnapshot(request, versions);
    if (steps === undefined && indexed === undefined && unpacked === undefined) return undefined;
    this.#isPreparing = true;
    this.#preparations++;
    return this.#prepareAfter([indexed, unpacked, steps && writes && this.builds!.offerTo(writes)], steps);
  }

  async #prepareAfter(
    builds: readonly (Promise<unknown> | undefined)[],
    steps: Steps<void> | undefined,
  ): Promise<void> {
    try {
      for (const build of builds) if (build !== undefined) await build;
      if (steps !== undefined) await inSlices(this.#runtime!, steps);
    } finally {
      this.#isPreparing = false;
    }
  }

  /** Whether an expensive entry is being computed, which delays its transaction and possibly others. */
  get isPreparing(): boolean {
    return this.#isPreparing || this.earlyResults?.isComputing === true;
  }

  /** The number of expensive entries so far. */
  get preparations(): number {
    return this.#preparations;
  }

  apply(_index: number, command: Uint8Array): AppliedEntry {
    const wasPrepared = command === this.#nextBytes;
    const decoded = wasPrepared ? this.#next! : this.#decode(command);
    this.#next = this.#nextBytes = undefined;
    const { migration, versions } = this.#machine;
    const { epoch, state: before } = migration;
    // Afterwards the commits of the source shard are among them, and a higher GC threshold hides some.
    const ownCommits = decoded.kind === "take" ? versions.recentCommits() : undefined;
    const request = decoded.kind === "commit" || decoded.kind === "prepare" ? decoded.request : undefined;
    for (const write of request?.writes ?? NO_ITEMS) this.#rebuiltBytes += rebuiltBytesOf(write, versions);
    const decided = decoded.kind === "decide" ? this.#machine.preparedAs(decoded.id) : undefined;
    const applied = this.#machine.apply(decoded);
    this.endPrediction(applied.installed);
    const mark = request && this.#history.noteCertification(this.#machine.clock);
    if (decided !== undefined && applied.status?.kind === "committed")
      this.#history.noteDecision(decided.timestamp, applied.status.value.timestamp);
    if (migration.epoch !== epoch) {
      this.#history = new CommitHistory(this.#machine.clock);
      const commits = ownCommits ?? versions.recentCommits();
      this.#previousEpoch = new PreviousEpoch(epoch, commits, this.#machine.watermark);
    }
    const build =
      decoded.kind === "build"
        ? this.builds?.start(decoded.write, this.#machine, this.#isLeader())
        : undefined;
    if ("id" in decoded && applied.status !== undefined) this.builds?.note(decoded, applied.status);
    if (decoded.kind === "receive" && migration.state !== before) {
      this.#lastPiece = xxHash32(command, 0);
      if (wasPrepared && decoded.upTo !== undefined && versions.hasArrivedTables) this.#indexArrived();
    }
    this.loadSampler.note(request);
    const { participants = [], timestamp = BEFORE_ANY } = applied.installed ?? {};
    if (participants.length > 1) {
      const others = participants.filter((shard) => shard !== this.shard);
      this.#shared.note(timestamp, others);
    }
    this.#changed(applied.installed?.installs);
    if (mark !== undefined) return { status: applied.status, installed: applied.installed, mark };
    return build === undefined ? applied : { ...applied, build };
  }

  /** SH-22: in a merge this shard has keys of its own, and their entries must not wait for the indexes. */
  #indexArrived(): void {
    const machine = this.#machine;
    const attemptOf = ({ migration: { state } }: ShardStateMachine) =>
      state.incoming && `${migrationOf(state.incoming).number} ${state.incoming.attempt}`;
    const attempt = attemptOf(machine);
    // A withdrawal, a new attempt and a restore drop the versions.
    const isWanted = () => this.#machine === machine && attemptOf(machine) === attempt;
    const steps = rebuildingIndexes(machine.versions, isWanted);
    // A version inherits the indexes of the one before it, so the passes are indexed in order.
    this.#indexingArrived = this.whenArrivedIndexed().then(() => inSlices(this.#runtime!, steps));
  }

  /** Resolves once the tables of the passes that have ended so far are indexed. @internal */
  whenArrivedIndexed(): Promise<void> {
    return this.#indexingArrived ?? Promise.resolve();
  }

  /** The checkpoint holds the current state. Its chunks are encoded as the log consumes them. */
  save(): Iterable<Uint8Array> {
    return encodeCheckpoint(this.#machine.capture(), FRAME_BYTES);
  }

  savedBytes(): number {
    const { outcomeCount, uploads, versions } = this.#machine;
    return (
      versions.byteLength +
      versions.supersededBytes +
      uploads.byteLength +
      RECORD_BYTES * (versions.keyCount + outcomeCount)
    );
  }

  rebuiltBytes(): number {
    return this.#rebuiltBytes;
  }

  restore(checkpointData: Uint8Array): void {
    const restoring = new Restoring();
    restoring.push(checkpointData);
    this.#restored(restoring.end(this.shard));
  }

  async restoreFrom(pieces: AsyncIterable<Uint8Array>): Promise<void> {
    const restoring = new Restoring();
    for await (const piece of pieces) restoring.push(piece);
    if (this.#runtime === undefined) this.#restored(restoring.end(this.shard));
    else this.#restored(await restoring.endInSlices(this.shard, this.#runtime, this.keyIndexes!));
  }

  #restored(machine: ShardStateMachine): void {
    this.endPrediction();
    this.#machine = machine;
    this.#lastPiece = this.#indexingArrived = undefined;
    this.#previousEpoch = undefined;
    this.#shared = new SharedCommits(machine.clock);
    this.#history = new CommitHistory(machine.clock);
    this.#changed();
  }

  /**
   * Calls `listener` after each change of the state, with the values that a commit has made visible.
   * @returns a function that removes it
   */
  listen(listener: (installs: readonly Install[]) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves once `holds` is true after a change of the state, or after `milliseconds`. */
  async until(holds: () => boolean, runtime: Runtime, milliseconds: number): Promise<void> {
    if (holds()) return;
    await new Promise<void>((resolve) => {
      const end = () => {
        forget();
        cancel();
        resolve();
      };
      const cancel = runtime.schedule(milliseconds, end);
      const forget = this.listen(() => {
        if (holds()) end();
      });
    });
  }

  #changed(installs: readonly Install[] = NO_ITEMS): void {
    const { clock, idFloor, migration } = this.#machine;
    const { epoch } = migration;
    if (epoch !== this.#epoch) {
      this.#epoch = epoch;
      if (migration.state.taken !== undefined) this.#takenUpTo = clock;
      this.#onLayout(migration.state.layout!);
    }
    this.#onTimestamp(Math.max(clock, idFloor) as CommitTimestamp);
    for (const listener of this.#listeners) listener(installs);
  }
}

function rebuiltBytesOf(write: Write, versions: Versions): number {
  if (changesDefinition(write)) return versions.newest(write.key)?.value?.byteLength ?? 0;
  let rows = 0;
  if (write.operation.kind === "rows")
    for (const { put, deleted } of write.operation.steps) rows += rowCountOf(put) + rowCountOf(deleted);
  return CHANGED_ROW_BYTES * rows;
}

/** A batch of rows has enough bytes of its own. */
function rowCountOf(list: Uint8Array | undefined): number {
  return list !== undefined && RowList.isRecord(list) ? RowList.rowCountOf(list) : 0;
}

/** Builds the state of a shard from the chunks of a checkpoint as they arrive. */
class Restoring {
  readonly #versions = new Versions(0 as CommitTimestamp);
  readonly #reader = new CheckpointReader(FORMAT, (entry) => this.#versions.restore(entry));

  /** Accepts the next chunk, which must not change afterwards. */
  push(piece: Uint8Array): void {
    this.#reader.push(piece);
  }

  /**
   * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if the checkpoint is incomplete or belongs to another
   * shard
   */
  end(shard: number): ShardStateMachine {
    return new ShardStateMachine(shard, { ...this.#reader.end(), entries: [] }, this.#versions);
  }

  /** Like `end`. It also builds the indexes of the tables. */
  async endInSlices(shard: number, runtime: Runtime, keyIndexes: KeyIndexes): Promise<ShardStateMachine> {
    const checkpoint = { ...this.#reader.end(), entries: [] };
    const machine = new ShardStateMachine(shard, checkpoint, this.#versions, true);
    await inSlices(runtime, rebuildingIndexes(this.#versions));
    const prepared = [...machine.unfinished()].filter((entry) => entry.state === "prepared");
    for (const { request } of prepared) await keyIndexes.forWrites(request.writes, this.#versions);
    if (prepared.length > 0) await inSlices(runtime, machine.holdingAgain(checkpoint.resolved));
    return machine;
  }
}
