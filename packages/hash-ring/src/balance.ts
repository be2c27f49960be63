/**
 * Balances node loads with augmenting paths, as in bipartite flow. While a node has too many or too few
 * shards, it finds and executes the shortest chain of moves from a node that can release a shard to one that
 * can accept one. Only the two ends of a chain change their load, and each chain brings one of them closer to
 * its bounds, so the algorithm terminates after few moves.
 */
import type { NodeId } from "./ring-node.ts";
import type { ShardId } from "./shard.ts";

/** The loads of the nodes, their bounds, and the possible moves. */
export interface Balance {
  /** All nodes, ordered by id. */
  readonly nodes: readonly NodeId[];
  load(node: NodeId): number;
  bounds(node: NodeId): Bounds;
  /** The best shard to move from `from` to `to`, excluding those in `except`; undefined if none may move. */
  movable(from: NodeId, to: NodeId, except: ReadonlySet<ShardId>): ShardId | undefined;
  move(shard: ShardId, from: NodeId, to: NodeId): void;
}

export interface Bounds {
  readonly quota: number;
  readonly least: number;
  readonly most: number;
}

interface Move {
  readonly shard: ShardId;
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Quotas are quotients of floating point numbers, so an integer result may have a small rounding error. */
const ROUNDING = 1e-9;

/** The integers within the factor `loadFactor` of `quota`, always including its floor and ceiling. */
export function boundsAround(quota: number, loadFactor: number): Bounds {
  const least = Math.floor(quota / loadFactor + ROUNDING);
  const most = Math.max(Math.ceil(quota - ROUNDING), Math.floor(quota * loadFactor + ROUNDING));
  return { quota, least, most };
}

/** Moves shards until every node is within its bounds, or no chain of moves brings one closer to them. */
export function balance(problem: Balance): void {
  for (;;) {
    const chain = improvement(problem);
    if (chain === undefined) return;
    // The last move runs first, so that an intermediate node releases a shard before it receives one.
    for (const { shard, from, to } of chain.reverse()) problem.move(shard, from, to);
  }
}

function improvement(problem: Balance): Move[] | undefined {
  const fullestFirst = problem.nodes
    .map((node) => ({ node, load: problem.load(node), ...problem.bounds(node) }))
    .sort((a, b) => b.load - b.quota - (a.load - a.quota) || a.node - b.node);
  const where = (test: (at: Bounds & { load: number }) => boolean) =>
    fullestFirst.filter(test).map(({ node }) => node);
  const above = where(({ load, most }) => load > most);
  const below = where(({ load, least }) => load < least);
  if (above.length === 0 && below.length === 0) return undefined;
  const sources = where(({ load, least }) => load > least);
  const targets = where(({ load, most }) => load < most);
  return (
    chainOf(problem, above, below) ?? chainOf(problem, above, targets) ?? chainOf(problem, sources, below)
  );
}

/** The shortest chain of moves from one of `sources` to one of `targets`. Earlier sources are preferred. */
function chainOf(
  problem: Balance,
  sources: readonly NodeId[],
  targets: readonly NodeId[],
): Move[] | undefined {
  if (targets.length === 0) return undefined;
  const wanted = new Set(targets);
  const chains = new Map<NodeId, Move[]>(sources.map((source) => [source, []]));
  // The map doubles as the search queue, because it iterates in insertion order and also visits entries added
  // during iteration.
  for (const [from, chain] of chains) {
    const used = new Set(chain.map(({ shard }) => shard));
    const reached = problem.nodes.filter((node) => !chains.has(node));
    for (const to of [...reached.filter((node) => wanted.has(node)), ...reached]) {
      if (chains.has(to)) continue;
      const shard = problem.movable(from, to, used);
      if (shard === undefined) continue;
      const longer = [...chain, { shard, from, to }];
      if (wanted.has(to)) return longer;
      chains.set(to, longer);
    }
  }
  return undefined;
}
