/**
 * Directory changes for key migrations: the start, cancellation and end of a migration, and the removal of a
 * shard that is left without keys. One migration is in progress at a time. Its steps are in the logs of the
 * two shards, and the key map here follows them (docs/internals/spec/key-migration.md).
 */

import { SHARDS_MAX } from "../placement/cluster-layout.ts";
import type { KeyMigration, Span } from "../placement/key-layout.ts";
import { KeyMap } from "../placement/key-map.ts";
import { LOCK_SHARD } from "../ports/advisory-lock-request.ts";
import { type Change, Refused } from "./change.ts";
import {
  DIRECTORY_GROUP,
  type DirectoryState,
  type GroupRecord,
  type GrowthPolicy,
  type MigrationRecord,
} from "./state.ts";

const NO_MIGRATIONS: MigrationRecord = {
  last: 0,
  done: [],
  inFlight: undefined,
  isCancelled: false,
  removed: [],
};

/** @internal */
export function migrationsOf({
  migrations = NO_MIGRATIONS,
}: Pick<DirectoryState, "migrations">): MigrationRecord {
  return migrations;
}

/** The shards by number, including those without keys. @internal */
export function shardsOf({ groups }: Pick<DirectoryState, "groups">): readonly number[] {
  return [...groups.keys()].filter((group) => group !== DIRECTORY_GROUP).sort((a, b) => a - b);
}

/** One more than the highest shard number ever used. */
export function shardsEverIn(state: DirectoryState): number {
  return Math.max(...shardsOf(state), migrationsOf(state).removed.at(-1)?.shard ?? 0) + 1;
}

/** The key map after all completed migrations. */
export function keysOf(state: DirectoryState): KeyMap {
  const { delimiter, shardCount } = state;
  return new KeyMap({ shardCount, delimiter, migrations: migrationsOf(state).done });
}

/**
 * The shards that have no keys and are not about to receive any, except the one that grants advisory locks.
 * @internal
 */
export function spareShards(state: DirectoryState): readonly number[] {
  const needed = new Set([LOCK_SHARD, migrationsOf(state).inFlight?.target, ...keysOf(state).shards]);
  return shardsOf(state).filter((shard) => !needed.has(shard));
}

/**
 * @param target undefined: a new shard
 * @param founders the nodes that bootstrap the new shard
 */
export function beginMigration(
  state: DirectoryState,
  source: number,
  target: number | undefined,
  spans: readonly Span[],
  founders: readonly number[],
): Change {
  const migrations = migrationsOf(state);
  const latest = migrations.inFlight ?? migrations.done.at(-1);
  // A node proposes a command again if it has not learned the outcome.
  if (latest !== undefined && !migrations.isCancelled && isSame(latest, source, target, spans)) return state;
  if (migrations.inFlight !== undefined) {
    return misfit(
      `key migration ${migrations.inFlight.number} is in progress, from shard ${migrations.inFlight.source}`,
    );
  }
  const owners = keysOf(state).ownersOf(spans);
  const isOwned = owners.size === 1 && owners.has(source);
  if (!isOwned) return misfit(`shard ${source} does not own these keys`);
  const to = target ?? shardsEverIn(state);
  const migration: KeyMigration = { number: migrations.last + 1, source, target: to, spans };
  const next = {
    ...state,
    migrations: { ...migrations, last: migration.number, inFlight: migration, isCancelled: false },
  };
  if (target === source) return misfit(`shard ${source} already has them: name another target`);
  if (target !== undefined)
    return shardsOf(state).includes(target) ? next : misfit(`there is no shard ${target}`);
  return to < SHARDS_MAX ? withShard(next, to, founders) : misfit(`all ${SHARDS_MAX} shard numbers are used`);
}

function isSame(
  migration: KeyMigration,
  source: number,
  target: number | undefined,
  spans: readonly Span[],
): boolean {
  return (
    migration.source === source &&
    migration.target === (target ?? migration.target) &&
    migration.spans.length === spans.length &&
    migration.spans.every(({ from, to }, index) => from === spans[index]!.from && to === spans[index]!.to)
  );
}

/** The migration is cancelled unless the source shard has already handed over the keys. */
export function cancelMigration(state: DirectoryState, number: number): Change {
  const migrations = migrationsOf(state);
  if (migrations.inFlight?.number !== number) return misfit(`key migration ${number} is not in progress`);
  return migrations.isCancelled ? state : { ...state, migrations: { ...migrations, isCancelled: true } };
}

/** @param isDone whether the target shard owns the keys. Otherwise the source shard still owns them. */
export function endMigration(state: DirectoryState, number: number, isDone: boolean): Change {
  const migrations = migrationsOf(state);
  const { done, last, inFlight } = migrations;
  if (inFlight?.number !== number) {
    return number <= last ? state : misfit(`key migration ${number} is not in progress`);
  }
  return {
    ...state,
    migrations: {
      ...migrations,
      done: isDone ? [...done, inFlight] : done,
      inFlight: undefined,
      isCancelled: false,
    },
  };
}

/**
 * SH-15: a shard that has had keys again since `epoch` may have commits above `threshold`, so it is
 * not removed.
 */
export function removeShard(state: DirectoryState, shard: number, epoch: number, threshold: number): Change {
  const migrations = migrationsOf(state);
  if (migrations.removed.some((each) => each.shard === shard)) return state;
  if (!spareShards(state).includes(shard) || keysOf(state).epochOf(shard) !== epoch) {
    return new Refused("KHONSU_SHIFT_REFUSED", `Shard ${shard} cannot be removed: it is in use`);
  }
  const groups = new Map([...state.groups].filter(([group]) => group !== shard));
  const removed = [...migrations.removed, { shard, idFloor: threshold }].sort((a, b) => a.shard - b.shard);
  return { ...state, groups, migrations: { ...migrations, removed } };
}

export function setGrowth(state: DirectoryState, policy: GrowthPolicy): Change {
  const before = state.growth ?? {};
  const { bytesMax = before.bytesMax, isAutomatic = before.isAutomatic } = policy;
  if (bytesMax === 0)
    return new Refused("KHONSU_INVALID_OPTION", "The size limit of a shard must be above 0 bytes");
  if (bytesMax === before.bytesMax && isAutomatic === before.isAutomatic) return state;
  return { ...state, growth: { isAutomatic, bytesMax } };
}

/** Adds a shard whose initial replicas start with an empty disk. Each gets its own incarnation (PL-7). */
function withShard(state: DirectoryState, group: number, nodes: readonly number[]): Change {
  const isActive = (node: number) => state.members.get(node)?.state === "active";
  if (nodes.length === 0 || new Set(nodes).size < nodes.length || !nodes.every(isActive)) {
    return misfit("the nodes for the new shard are not active members");
  }
  const founders = [...nodes]
    .sort((a, b) => a - b)
    .map((node, index) => ({ node, incarnation: state.lastIncarnation + 1 + index }));
  const record: GroupRecord = { group, replicas: founders, move: undefined, founders };
  const groups = [...state.groups, [group, record] as const].sort(([a], [b]) => a - b);
  return { ...state, lastIncarnation: state.lastIncarnation + nodes.length, groups: new Map(groups) };
}

function misfit(why: string): Refused {
  return new Refused("KHONSU_SHIFT_REFUSED", `Cannot migrate the keys: ${why}`);
}
