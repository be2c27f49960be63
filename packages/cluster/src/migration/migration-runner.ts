/**
 * Runs the key migration that the directory names. The leader of the source shard does this, so a new leader
 * resumes where the old one stopped. Every node runs this code.
 */

import type { Runtime } from "@khonsu/core";
import type { Directory } from "../directory/directory.ts";
import { migrationsOf } from "../directory/migration-changes.ts";
import type { ClusterNode } from "../node/cluster-node.ts";
import type { KeyLayout, KeyMigration } from "../placement/key-layout.ts";
import { LAST_ROUND } from "../shard/shard-migration.ts";
import { BackgroundTimer } from "../time/background-timer.ts";
import { jittered } from "../time/pause.ts";
import { copyKeys } from "./copy-keys.ts";
import { MigrationProgress, STALLED_MS, type StalledMigration } from "./migration-progress.ts";
import { TargetMemory } from "./target-memory.ts";

export interface MigrationRunnerOptions {
  readonly directory: Directory;
  readonly node: ClusterNode;
  readonly runtime: Runtime;
  /** Receives the error of a failed step. The next round retries it. */
  readonly onProblem: (shard: number, error: unknown) => void;
  /** Called repeatedly while the migration makes no progress. */
  readonly onStalled?: ((migration: StalledMigration) => void) | undefined;
  /** The time between two rounds, in milliseconds. */
  readonly roundMs: number;
  /** The maximum bytes of values in one log entry. Default 256 KiB. */
  readonly pieceBytes?: number | undefined;
}

export class MigrationRunner {
  readonly #options: MigrationRunnerOptions;
  readonly #timer: BackgroundTimer;
  readonly #stallTimer: BackgroundTimer;
  /** Undefined unless this node has led the source shard since its last round. */
  #progress: MigrationProgress | undefined;
  /** It is replaced with `#progress`, and so outlives failed rounds. */
  #targetMemory: TargetMemory | undefined;
  #isRunning = false;

  constructor(options: MigrationRunnerOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    this.#stallTimer = new BackgroundTimer(options.runtime);
    options.directory.listen(() => this.#look());
    this.#look();
  }

  close(): void {
    this.#timer.close();
    this.#stallTimer.close();
  }

  /** The migration that this node runs, if it makes no progress. */
  get stalled(): StalledMigration | undefined {
    const progress = this.#progress;
    if (progress === undefined || progress.migration.number !== this.#inProgress()?.number) return undefined;
    return this.#isLeading(progress.migration) ? progress.stalled : undefined;
  }

  #progressOf(migration: KeyMigration): MigrationProgress {
    if (this.#progress?.migration.number !== migration.number) {
      const { node, runtime } = this.#options;
      this.#progress = new MigrationProgress(migration, runtime);
      this.#targetMemory = new TargetMemory(
        (request) => node.router.callEach(migration.target, request),
        runtime,
      );
      this.#reportStalls();
    }
    return this.#progress;
  }

  /** It has its own timer, because a step may wait for a long time. */
  #reportStalls(): void {
    const { onStalled } = this.#options;
    if (onStalled === undefined || this.#inProgress() === undefined) return;
    this.#stallTimer.set(STALLED_MS / 2, () => {
      const { stalled } = this;
      if (stalled !== undefined) onStalled(stalled);
      this.#reportStalls();
    });
  }

  /**
   * Begins the next round if a migration is in progress. Otherwise the next change of the directory begins
   * it.
   */
  #look(): void {
    const { roundMs, runtime } = this.#options;
    if (this.#isRunning || this.#timer.isClosed || this.#inProgress() === undefined) return;
    this.#isRunning = true;
    this.#timer.set(jittered(runtime, 2 * roundMs), () => {
      void this.#run().finally(() => {
        this.#isRunning = false;
        this.#look();
      });
    });
  }

  async #run(): Promise<void> {
    const migration = this.#inProgress();
    if (this.#timer.isClosed || migration === undefined) return;
    try {
      await this.#advance(migration);
    } catch (error) {
      this.#progress?.fail(error);
      // Another leader may have ended the migration meanwhile, and its target shard may be removed.
      const isOpen = !this.#timer.isClosed && this.#inProgress()?.number === migration.number;
      if (isOpen && this.#isLeading(migration)) this.#options.onProblem(migration.source, error);
    }
  }

  #inProgress(): KeyMigration | undefined {
    const { state } = this.#options.directory;
    return state === undefined ? undefined : migrationsOf(state).inFlight;
  }

  async #advance(migration: KeyMigration): Promise<void> {
    const { directory, node, runtime } = this.#options;
    const { source, number } = migration;
    const { delimiter, shardCount } = directory.state!;
    const { done } = migrationsOf(directory.state!);
    const replica = node.replicaOf(source);
    if (replica === undefined || !this.#isLeading(migration)) {
      this.#progress = undefined;
      return;
    }
    const progress = this.#progressOf(migration);
    const reports = { onProgress: progress.reach.bind(progress), onRetry: progress.fail.bind(progress) };
    const layout: KeyLayout = { shardCount, delimiter, migrations: [...done, migration] };
    const isGiven = () => replica.log.machine.migration.epoch >= number;
    const isCancelled = () => {
      const { isCancelled: is, inFlight } = migrationsOf(directory.state!);
      return inFlight?.number !== number || (is && !isGiven());
    };
    const isOver = () => this.#timer.isClosed || !this.#isLeading(migration) || isCancelled();
    const { pieceBytes } = this.#options;
    const options = { source: replica, layout, shards: node.router, runtime, pieceBytes, isOver, ...reports };
    if (await copyKeys({ ...options, targetMemory: this.#targetMemory })) {
      await directory.change({ kind: "endMigration", migrationNumber: number, isDone: true });
    } else if (isCancelled() && this.#isLeading(migration)) await this.#withdraw(migration, isGiven);
  }

  /** SH-11: the source shard's log determines whether the cancellation arrived in time. */
  async #withdraw({ source, number, target }: KeyMigration, isGiven: () => boolean): Promise<void> {
    const { directory, node } = this.#options;
    if (migrationsOf(directory.state!).inFlight?.number !== number) return;
    const command = { kind: "withdraw", migrationNumber: number, round: LAST_ROUND } as const;
    await node.replicaOf(source)!.migrate(command);
    if (isGiven()) return;
    await node.router.ask(target, { kind: "migration", command });
    await directory.change({ kind: "endMigration", migrationNumber: number, isDone: false });
  }

  #isLeading({ source }: KeyMigration): boolean {
    return this.#options.node.replicaOf(source)?.consensus.status().isLeader === true;
  }
}
