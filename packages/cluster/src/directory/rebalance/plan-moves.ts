/**
 * Chooses which replicas to move first, from the state of the directory and the nodes that should have
 * replicas. Lost replicas come first. If another node replaces a lost replica, it joins before the lost one
 * is removed, so that the group always has as many intact voters as possible. A node with a wiped disk can
 * replace only its own lost replica, so that one is removed first.
 */
import type { DirectoryCommand } from "../command.ts";
import { type DirectoryState, type GroupRecord, isIntact } from "../state.ts";

type BeginMove = Extract<DirectoryCommand, { kind: "beginMove" }>;

/**
 * @param target the nodes that should have a replica, by group
 * @param down nodes for which a move is already waiting; no other move to them starts
 * @returns at most one command for each group without a move
 */
export function plannedMoves(
  state: DirectoryState,
  target: ReadonlyMap<number, readonly number[]>,
  down: ReadonlySet<number | undefined>,
): readonly BeginMove[] {
  const lost: BeginMove[] = [];
  const others: BeginMove[] = [];
  for (const record of state.groups.values()) {
    if (record.move !== undefined) continue;
    const wanted = target.get(record.group) ?? [];
    const replacement = replacementOf(state, record, wanted, down);
    if (replacement !== undefined) lost.push(replacement);
    else others.push(...rebalancing(record, wanted, down));
  }
  return [...lost, ...others];
}

function replacementOf(
  state: DirectoryState,
  { group, replicas }: GroupRecord,
  wanted: readonly number[],
  down: ReadonlySet<number | undefined>,
): BeginMove | undefined {
  const remove = replicas.find((replica) => !isIntact(state, replica));
  if (remove === undefined) return undefined;
  const add = wanted.find((node) => !down.has(node) && !replicas.some((replica) => replica.node === node));
  return { kind: "beginMove", group, add, remove };
}

function rebalancing(
  { group, replicas }: GroupRecord,
  wanted: readonly number[],
  down: ReadonlySet<number | undefined>,
): BeginMove[] {
  const add = wanted.find((node) => !replicas.some((replica) => replica.node === node));
  const remove = replicas.find(({ node }) => !wanted.includes(node));
  if (add === undefined && remove === undefined) return [];
  return add !== undefined && down.has(add) ? [] : [{ kind: "beginMove", group, add, remove }];
}
