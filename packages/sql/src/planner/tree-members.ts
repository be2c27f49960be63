/** Keeps the planner from overlooking a part of the parse tree, even one that a later engine adds (SQ-24). */
import type { TreeNode } from "../engine/parse-tree.ts";

/** These say nothing about the result, or repeat another member. */
const COMMON = ["class", "type", "alias", "query_location", "query_location_length", "qualified_name"];

/** The first member of a node that is set, and is not among those that the caller handles. */
export function otherMember(node: TreeNode, ...handled: readonly string[]): string | undefined {
  return Object.entries(node).find(
    ([name, value]) => value !== false && !COMMON.includes(name) && !handled.includes(name),
  )?.[0];
}

/** Calls `visit` for the node and all that it contains. */
export function eachNode(root: TreeNode, visit: (node: TreeNode) => void): void {
  const open: object[] = [root];
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    visit(node);
    for (const child of Object.values(node))
      if (typeof child === "object" && child !== null) open.push(child);
  }
}
