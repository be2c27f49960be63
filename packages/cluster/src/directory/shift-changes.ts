/**
 * Changes the directory when keys shift from one shard to another: the beginning, the cancellation and the
 * end of a shift, and the removal of a shard that is left without keys. One shift is in progress at a time.
 * Its steps are in the logs of the two shards, and the map of keys here follows them
 * (docs/internals/spec/key-migration.md).
 */
import { KeyMap } from "../placement/key-map.ts";
import type { Shift, Span } from "../ports/key-layout.ts";
import { TURNS_SHARD } from "../turns/turn-taking.ts";
import { type Change, Refused } from "./change.ts";
import { SHARDS_MAX } from "./layout.ts";
import {
  DIRECTORY_GROUP,
  type DirectoryState,
  type GroupRecord,
  type GrowthPolicy,
  type ShiftRecord,
} from "./state.ts";

const NO_SHIFTS: ShiftRecord = { last: 0, done: [], underWay: undefined, isCancelled: false, removed: [] };

export function shiftsOf({ shifts = NO_SHIFTS }: Pick<DirectoryState, "shifts">): ShiftRecord {
  return shifts;
}

/** The shards by number, those without keys included. */
export function shardsOf({ groups }: Pick<DirectoryState, "groups">): readonly number[] {
  return [...groups.keys()].filter((group) => group !== DIRECTORY_GROUP).sort((a, b) => a - b);
}

/** One more than the highest number that a shard has had. */
export function shardsEverIn(state: DirectoryState): number {
  return Math.max(...shardsOf(state), shiftsOf(state).removed.at(-1)?.shard ?? 0) + 1;
}

/** The map of keys after the shifts that are complete. */
export function keysOf(state: DirectoryState): KeyMap {
  const { delimiter, shardCount } = state;
  return new KeyMap({ shardCount, delimiter, shifts: shiftsOf(state).done });
}

/** The shards that have no keys and are to get none, except the one that gives turns. */
export function spareShards(state: DirectoryState): readonly number[] {
  const needed = new Set([TURNS_SHARD, shiftsOf(state).underWay?.taker, ...keysOf(state).shards]);
  return shardsOf(state).filter((shard) => !needed.has(shard));
}

/**
 * @param taker undefined: a new shard
 * @param founders the nodes that found the new shard
 */
export function beginShift(
  state: DirectoryState,
  giver: number,
  taker: number | undefined,
  spans: readonly Span[],
  founders: readonly number[],
): Change {
  const shifts = shiftsOf(state);
  const latest = shifts.underWay ?? shifts.done.at(-1);
  // A node proposes a command again if it has not heard the outcome.
  if (latest !== undefined && !shifts.isCancelled && isSame(latest, giver, taker, spans)) return state;
  if (shifts.underWay !== undefined) {
    return misfit(`shift ${shifts.underWay.number} is in progress, from shard ${shifts.underWay.giver}`);
  }
  const owners = keysOf(state).ownersOf(spans);
  const isOwned = owners.size === 1 && owners.has(giver);
  if (!isOwned) return misfit(`shard ${giver} does not have these keys`);
  const to = taker ?? shardsEverIn(state);
  const shift: Shift = { number: shifts.last + 1, giver, taker: to, spans };
  const next = { ...state, shifts: { ...shifts, last: shift.number, underWay: shift, isCancelled: false } };
  if (taker !== undefined) {
    const isPossible = taker !== giver && shardsOf(state).includes(taker);
    return isPossible ? next : misfit(`shard ${taker} cannot take them`);
  }
  return to < SHARDS_MAX
    ? withShard(next, to, founders)
    : misfit(`all ${SHARDS_MAX} numbers of shards are used`);
}

function isSame(shift: Shift, giver: number, taker: number | undefined, spans: readonly Span[]): boolean {
  return (
    shift.giver === giver &&
    shift.taker === (taker ?? shift.taker) &&
    shift.spans.length === spans.length &&
    shift.spans.every(({ from, to }, index) => from === spans[index]!.from && to === spans[index]!.to)
  );
}

/** The shift is given up unless the source shard has given the keys already. */
export function cancelShift(state: DirectoryState, number: number): Change {
  const shifts = shiftsOf(state);
  if (shifts.underWay?.number !== number) return misfit(`shift ${number} is not in progress`);
  return shifts.isCancelled ? state : { ...state, shifts: { ...shifts, isCancelled: true } };
}

/** @param isDone whether the target shard owns the keys. Otherwise the source shard has them as before. */
export function endShift(state: DirectoryState, number: number, isDone: boolean): Change {
  const shifts = shiftsOf(state);
  const { done, last, underWay } = shifts;
  if (underWay?.number !== number) {
    return number <= last ? state : misfit(`shift ${number} is not in progress`);
  }
  return {
    ...state,
    shifts: { ...shifts, done: isDone ? [...done, underWay] : done, underWay: undefined, isCancelled: false },
  };
}

/** SH-15: a shard that has had keys again since `edition` may have commits above `idFloor`, so it stays. */
export function removeShard(state: DirectoryState, shard: number, edition: number, idFloor: number): Change {
  const shifts = shiftsOf(state);
  if (shifts.removed.some((each) => each.shard === shard)) return state;
  if (!spareShards(state).includes(shard) || keysOf(state).editionOf(shard) !== edition) {
    return new Refused("KHONSU_SHIFT_REFUSED", `Shard ${shard} cannot be removed: it is in use`);
  }
  const groups = new Map([...state.groups].filter(([group]) => group !== shard));
  const removed = [...shifts.removed, { shard, idFloor }].sort((a, b) => a.shard - b.shard);
  return { ...state, groups, shifts: { ...shifts, removed } };
}

export function setGrowth(state: DirectoryState, policy: GrowthPolicy): Change {
  const before = state.growth ?? {};
  const { bytesMax = before.bytesMax, isAutomatic = before.isAutomatic } = policy;
  if (bytesMax === 0) return new Refused("KHONSU_INVALID_OPTION", "The limit of a shard is above 0 bytes");
  if (bytesMax === before.bytesMax && isAutomatic === before.isAutomatic) return state;
  return { ...state, growth: { isAutomatic, bytesMax } };
}

/** Adds a shard whose founders begin with an empty disk. Each gets an incarnation of its own (PL-7). */
function withShard(state: DirectoryState, group: number, nodes: readonly number[]): Change {
  const isActive = (node: number) => state.members.get(node)?.state === "active";
  if (nodes.length === 0 || new Set(nodes).size < nodes.length || !nodes.every(isActive)) {
    return misfit("the nodes for the new shard are no active members");
  }
  const founders = [...nodes]
    .sort((a, b) => a - b)
    .map((node, index) => ({ node, incarnation: state.lastIncarnation + 1 + index }));
  const record: GroupRecord = { group, replicas: founders, move: undefined, founders };
  const groups = [...state.groups, [group, record] as const].sort(([a], [b]) => a - b);
  return { ...state, lastIncarnation: state.lastIncarnation + nodes.length, groups: new Map(groups) };
}

function misfit(why: string): Refused {
  return new Refused("KHONSU_SHIFT_REFUSED", `Keys cannot be shifted so: ${why}`);
}
