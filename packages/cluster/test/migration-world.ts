/** One node with three shards in virtual time, between which tests move keys. */
import type { Runtime } from "@khonsu/core";
import { copyKeys } from "../src/migration/copy-keys.ts";
import type { MigrationProgress } from "../src/migration/migration-progress.ts";
import { ClusterNode } from "../src/node/cluster-node.ts";
import type { KeyLayout, KeyMigration, Span } from "../src/placement/key-layout.ts";
import { LiveKeyMap } from "../src/placement/live-key-map.ts";
import type { Placement } from "../src/placement/placement.ts";
import type { Consensus, LogApplication } from "../src/ports/consensus.ts";
import { ManualRuntime } from "./manual-runtime.ts";

export const SHARDS = 3;

/** A repeatable sequence (mulberry32). */
function sequence(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** A separate key map for each client and for the node, as in a cluster. */
class TestPlacement extends LiveKeyMap implements Placement {
  override get shardCount(): number {
    return SHARDS;
  }

  replicasOf(): readonly number[] {
    return [1];
  }
}

export const BOOTSTRAPPED = { shardCount: 1, delimiter: undefined };

export class World {
  readonly time = new ManualRuntime();
  readonly random: () => number;
  readonly runtime: Runtime;
  readonly placement = new TestPlacement(BOOTSTRAPPED);
  readonly node: ClusterNode;
  migrations: KeyMigration[] = [];
  /** The probability that a replica restarts from its checkpoint before an entry. */
  restores = 0.02;

  /** The minimum time that each entry takes, in milliseconds. */
  readonly #entryMs: number;

  constructor(seed: number, entryMs = 1) {
    this.#entryMs = entryMs;
    this.random = sequence(seed);
    this.runtime = {
      now: () => this.time.now(),
      random: this.random,
      schedule: (milliseconds, run) => this.time.schedule(milliseconds, run),
    };
    this.node = ClusterNode.start({
      self: 1,
      placement: this.placement,
      transport: { ask: async () => ({ kind: "unavailable", message: "there is one node" }) },
      openConsensus: async (_, application) => this.#openLog(application),
      runtime: this.runtime,
      wallClock: () => 1_000_000 + this.time.now(),
      retention: { snapshotMs: 2000, outcomeMs: 2000, everyMs: 100 },
    });
  }

  async open(): Promise<void> {
    for (let shard = 0; shard < SHARDS; shard++) {
      const self = { node: 1, incarnation: 1 };
      await this.node.openReplica(shard, { self, start: { kind: "found", voters: [self] } });
    }
  }

  /** A log whose entries take a short time. It occasionally restarts from a checkpoint. */
  #openLog(application: LogApplication): Consensus {
    let last: Promise<unknown> = Promise.resolve();
    let index = 0;
    const inOrder = <T>(run: () => T): Promise<T> => {
      const next = last.then(() => this.pause(this.#entryMs + 3 * this.random())).then(run);
      last = next.catch(() => {});
      return next;
    };
    return {
      propose: (command) =>
        inOrder(() => {
          if (this.random() < this.restores) application.restore(Buffer.concat([...application.save()]));
          return application.apply(++index, command);
        }),
      readBarrier: () => inOrder(() => {}),
      status: () => ({ isLeader: true, leader: 1, applied: index }),
    };
  }

  /** Advances time until `work` has finished. Then the node is closed. */
  async until<T>(work: () => Promise<T>): Promise<T> {
    let isOver = false;
    const result = work().finally(() => (isOver = true));
    result.catch(() => {});
    for (let step = 0; !isOver && step < 4000; step++) await this.time.pass(50);
    this.node.close();
    if (!isOver) throw new Error("It does not end");
    return result;
  }

  pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.time.schedule(milliseconds, resolve));
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random() * items.length)]!;
  }

  /**
   * Migrates some of a shard's keys to another shard. The copier occasionally crashes, and another one
   * resumes.
   */
  async migrate(): Promise<void> {
    const keys = this.placement.keys;
    const source = this.pick(keys.shards);
    const target = this.pick(
      Array.from({ length: SHARDS }, (_, shard) => shard).filter((each) => each !== source),
    );
    const spans = keys.spansOf(source).flatMap((span): Span[] => {
      if (this.random() < 0.3) return [span];
      const middle = span.from + Math.floor((span.to - span.from) * this.random());
      return middle > span.from && this.random() < 0.8 ? [{ from: span.from, to: middle }] : [];
    });
    if (spans.length === 0) return;
    this.migrations = [...this.migrations, { number: this.migrations.length + 1, source, target, spans }];
    const layout: KeyLayout = { ...BOOTSTRAPPED, migrations: this.migrations };
    for (let isDone = false; !isDone;) {
      // No copier runs for a while, so that deletions are purged in the middle of a migration.
      const { epoch, state } = this.node.replicaOf(source)!.log.machine.migration;
      const isServing = epoch < this.migrations.length && state.closing === undefined;
      if (isServing && this.random() < 0.1) await this.pause(2500);
      const dies = this.random() < 0.5 ? this.time.now() + 200 * this.random() : Number.POSITIVE_INFINITY;
      isDone = await this.copy(layout, () => this.time.now() > dies);
    }
    this.placement.learn(layout);
  }

  /** Moves these spans without interruption. */
  async move(source: number, target: number, spans = this.placement.keys.spansOf(source)): Promise<void> {
    this.migrations = [...this.migrations, { number: this.migrations.length + 1, source, target, spans }];
    const layout = { ...BOOTSTRAPPED, migrations: this.migrations };
    await this.copy(layout, () => false);
    this.placement.learn(layout);
  }

  /** Runs the last migration of a layout until it is done or stopped. */
  copy(
    layout: KeyLayout,
    isOver: () => boolean,
    pieceMs = 5,
    progress?: MigrationProgress,
  ): Promise<boolean> {
    return copyKeys({
      source: this.node.replicaOf(layout.migrations.at(-1)!.source)!,
      layout,
      shards: { ask: (...asked) => this.#call(...asked) },
      runtime: this.runtime,
      isOver,
      pieceMs,
      onProgress: (step) => progress?.reach(step),
      onRetry: (error) => progress?.fail(error),
    });
  }

  /** Some migration steps are delivered a second time, later. */
  #call(...[shard, request, timeoutMs]: Parameters<ClusterNode["router"]["ask"]>) {
    const asked = this.node.router.ask(shard, request, timeoutMs);
    if (this.random() < 0.2) {
      void this.pause(200 * this.random()).then(() => this.node.router.ask(shard, request).catch(() => {}));
    }
    return asked;
  }
}
