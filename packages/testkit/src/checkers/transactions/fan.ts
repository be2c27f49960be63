// Adds edges from each of many sources to each of many targets, without one edge for each pair. With n
// transactions that read a version and m that overwrite it, n·m edges would make the check quadratic.
//
// The targets are connected to two chains of helper nodes. In the first chain a helper leads to all targets
// from its position on, in the second to all targets up to its position. A source that is not a target enters
// the first chain at its start. A source that is the i-th target enters the first chain after i and the
// second before i, so that no path leads from it back to itself.
import { EDGE, type GraphBuilder } from "./graph.ts";

/** Adds the edges source → target for all pairs of different transactions, in O(sources + targets). */
export function addFan(
  graph: GraphBuilder,
  sources: readonly number[],
  targets: readonly number[],
  code: number,
  key: number,
): void {
  if (targets.length <= 2) {
    for (const source of sources) for (const target of targets) graph.addEdge(source, target, code, key);
    return;
  }
  const onwards = chain(graph, targets);
  const backwards = chain(graph, targets.toReversed()).reverse();
  const positionOf = new Map(targets.map((target, position) => [target, position]));
  for (const source of sources) {
    const position = positionOf.get(source);
    if (position === undefined) {
      graph.addEdge(source, onwards[0]!, code, key);
      continue;
    }
    if (position + 1 < targets.length) graph.addEdge(source, onwards[position + 1]!, code, key);
    if (position > 0) graph.addEdge(source, backwards[position - 1]!, code, key);
  }
}

/** A chain of helper nodes. The i-th one leads to the i-th target and to the next helper. */
function chain(graph: GraphBuilder, targets: readonly number[]): number[] {
  const helpers = targets.map(() => graph.addNode());
  for (const [position, helper] of helpers.entries()) {
    graph.addEdge(helper, targets[position]!, EDGE.link, -1);
    if (position + 1 < helpers.length) graph.addEdge(helper, helpers[position + 1]!, EDGE.link, -1);
  }
  return helpers;
}
