/**
 * Starts splitting or merging a shard once a trigger has persisted and the cooldown has passed. The shard's
 * leader does this. Every node runs this code, and the directory admits one key migration at a time.
 */

import type { Runtime } from "@khonsu/core";
import type { CallNode, Directory } from "../../directory/directory.ts";
import { keysOf, migrationsOf } from "../../directory/migration-changes.ts";
import type { NodeUsage, ReplicaUsage } from "../../directory/request.ts";
import { activeMembers, type DirectoryState } from "../../directory/state.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import { COOLDOWN_MS_DEFAULT, SHARD_BYTES_DEFAULT } from "../../placement/cluster-layout.ts";
import type { Span } from "../../placement/key-layout.ts";
import { BackgroundTimer } from "../../time/background-timer.ts";
import { ConditionTimer } from "../../time/lasting.ts";
import { inSlices } from "../../time/slices.ts";
import type { ShardChange } from "../plan-migration.ts";
import { busyCut, splitPoint } from "./split-point.ts";
import { mayTrigger, type Situation, type Trigger, triggersOf } from "./triggers.ts";
import { UsageMeter, type UsageMeterOptions } from "./usage.ts";

export interface GrowthOptions extends UsageMeterOptions {
  readonly self: number;
  readonly directory: Pick<Directory, "state">;
  readonly node: Pick<ClusterNode, "replicaOf" | "replicas">;
  readonly runtime: Runtime;
  readonly call: CallNode;
  /**
   * The size limit of a shard unless the directory sets one. Undefined: nothing happens until an operator
   * requests it.
   */
  readonly bytesMax: number | undefined;
  /** The cooldown after a key migration before another one starts, in milliseconds. Default: ten minutes. */
  readonly cooldownMs?: number | undefined;
  readonly changeShards: (change: ShardChange) => Promise<void>;
  readonly onProblem: (shard: number, error: unknown) => void;
}

/** The leader's plan for its shard, or the reason why it takes no action. */
export type PlannedAction =
  /** The shard is split after the cooldown. */
  | "large"
  /** The shard is split if the load persists. */
  | "busy"
  /** The shard is merged if it stays small and quiet. */
  | "small"
  /** One key or placement prefix has most of the data. */
  | "indivisible-data"
  /** One key or placement prefix has most of the requests, or many of them would need both halves. */
  | "indivisible-load"
  | "no-idle-node"
  | "too-many-shards";

export interface GrowthReport {
  readonly isAutomatic: boolean;
  readonly bytesMax: number;
  readonly usage: NodeUsage;
  /** By shard, for those that this node leads and that are outside the limits. */
  readonly plannedActions: ReadonlyMap<number, PlannedAction>;
}

/** A trigger that can be acted on. */
interface Due {
  readonly replica: ReplicaUsage;
  readonly trigger: Exclude<Trigger, { kind: "held" }>;
}

/**
 * How long each trigger has to persist, in cooldown periods. By default these are five minutes and an hour.
 */
const COOLDOWNS = { bytes: 0, load: 0.5, merge: 6 } as const;
const PLANNED_ACTIONS = { bytes: "large", load: "busy", merge: "small" } as const;
const ROUNDS_PER_COOLDOWN = 20;

export class Growth {
  readonly #options: GrowthOptions;
  readonly #timer: BackgroundTimer;
  readonly #meter: UsageMeter;
  readonly #cooldownMs: number;
  readonly #rest = new ConditionTimer();
  #triggers = new ConditionTimer();
  /** The shards with keys in the last round. */
  #shards: readonly number[] = [];
  #plannedActions = new Map<number, PlannedAction>();
  /** Shards that no split would make smaller, with their bytes at that time. */
  readonly #indivisible = new Map<number, number>();

  constructor(options: GrowthOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    this.#meter = new UsageMeter(options);
    this.#cooldownMs = options.cooldownMs ?? COOLDOWN_MS_DEFAULT;
    this.#schedule();
  }

  close(): void {
    this.#timer.close();
  }

  report(): GrowthReport {
    const { bytesMax: configured, directory } = this.#options;
    const { bytesMax = configured, isAutomatic = bytesMax !== undefined } = directory.state?.growth ?? {};
    const plannedActions = isAutomatic ? this.#plannedActions : new Map();
    return {
      isAutomatic,
      bytesMax: bytesMax ?? SHARD_BYTES_DEFAULT,
      usage: this.#meter.usage(),
      plannedActions,
    };
  }

  #schedule(): void {
    this.#timer.set(this.#cooldownMs / ROUNDS_PER_COOLDOWN, () => {
      void this.#round().finally(() => this.#schedule());
    });
  }

  async #round(): Promise<void> {
    const { directory, onProblem, runtime } = this.#options;
    this.#meter.measure();
    const { state } = directory;
    if (state === undefined || migrationsOf(state).inFlight !== undefined) return;
    this.#rest.beginRound(runtime.now());
    const restedMs = this.#rest.note(`after shift ${migrationsOf(state).last}`);
    const [due] = await this.#survey(state);
    if (due === undefined || restedMs < this.#cooldownMs) return;
    await this.#begin(due, state).catch((error) => onProblem(due.replica.shard, error));
  }

  /** Examines the shards that this node leads. Resolves with the triggers that have persisted. */
  async #survey(state: DirectoryState): Promise<readonly Due[]> {
    const { runtime, self } = this.#options;
    const { bytesMax, isAutomatic, usage } = this.report();
    const { shards } = keysOf(state);
    // After a split every trigger restarts, so that neither half is merged immediately.
    if (shards.some((shard) => !this.#shards.includes(shard))) this.#triggers = new ConditionTimer();
    this.#shards = shards;
    this.#triggers.beginRound(runtime.now());
    const situation = { state, shards, bytesMax, self, usage: new Map([[self, usage]]) };
    const led = usage.replicas.filter(({ isLeader, shard }) => isLeader && shards.includes(shard));
    const candidates = isAutomatic ? led.filter((replica) => mayTrigger(replica, situation)) : [];
    if (candidates.length > 0) await this.#queryOthers(state, situation.usage);
    this.#plannedActions = new Map();
    // Large shards come first.
    return candidates.sort((a, b) => b.bytes - a.bytes).flatMap((each) => this.#dueFor(each, situation));
  }

  async #queryOthers(state: DirectoryState, usage: Map<number, NodeUsage>): Promise<void> {
    const others = activeMembers(state).filter(({ node }) => !usage.has(node));
    await Promise.allSettled(
      others.map(async ({ node }) => {
        const response = await this.#options.call(node, { kind: "usage" });
        if (response.kind === "usage") usage.set(node, response);
      }),
    );
  }

  #dueFor(replica: ReplicaUsage, situation: Situation): readonly Due[] {
    const { shard } = replica;
    const due: Due[] = [];
    for (const trigger of triggersOf(replica, situation)) {
      const obstacle = this.#obstacleTo(trigger, replica, situation.state);
      if (obstacle !== undefined && !this.#plannedActions.has(shard))
        this.#plannedActions.set(shard, obstacle);
      if (obstacle !== undefined || trigger.kind === "held") continue;
      this.#plannedActions.set(shard, PLANNED_ACTIONS[trigger.kind]);
      const lastedMs = this.#triggers.note(JSON.stringify([shard, trigger]));
      if (lastedMs >= COOLDOWNS[trigger.kind] * this.#cooldownMs) due.push({ replica, trigger });
    }
    return due;
  }

  #obstacleTo(
    trigger: Trigger,
    { bytes, shard }: ReplicaUsage,
    state: DirectoryState,
  ): PlannedAction | undefined {
    switch (trigger.kind) {
      case "held":
        return trigger.why;
      case "bytes": {
        // Finding a split point scans all keys, so it is retried only after the size has changed
        // substantially.
        const before = this.#indivisible.get(shard) ?? 0;
        return bytes < 1.5 * before && 1.5 * bytes > before ? "indivisible-data" : undefined;
      }
      case "load":
        return this.#cutByLoad(shard, state) === undefined ? "indivisible-load" : undefined;
      case "merge":
        return undefined;
    }
  }

  async #begin({ replica, trigger }: Due, state: DirectoryState): Promise<void> {
    const { changeShards, directory } = this.#options;
    const { shard } = replica;
    // The survey and the search for a split point take time. Meanwhile a migration may have started, or
    // growth may have been turned off.
    const isCurrent = () => directory.state === state;
    if (!isCurrent()) return;
    if (trigger.kind === "merge") return changeShards({ kind: "merge", shard, into: trigger.into });
    const spans =
      trigger.kind === "load" ? this.#cutByLoad(shard, state) : await this.#cutByBytes(replica, state);
    if (spans !== undefined && isCurrent()) await changeShards({ kind: "split", shard, spans });
  }

  #cutByLoad(shard: number, state: DirectoryState): readonly Span[] | undefined {
    const keys = keysOf(state);
    return busyCut(this.#meter.sampleOf(shard), keys, keys.spansOf(shard));
  }

  async #cutByBytes(
    { bytes, shard }: ReplicaUsage,
    state: DirectoryState,
  ): Promise<readonly Span[] | undefined> {
    const { node, runtime } = this.#options;
    const keys = keysOf(state);
    const { versions } = node.replicaOf(shard)!.log.machine;
    const spans = await inSlices(runtime, splitPoint(versions, keys, keys.spansOf(shard)));
    if (spans === undefined) this.#indivisible.set(shard, bytes);
    else this.#indivisible.delete(shard);
    return spans;
  }
}
