/** Walks the parse tree without overlooking a part of it, even one that a later engine adds (SQ-24). */
import type { TreeNode } from "../engine/parse-tree.ts";
import { foldedName } from "../text/clauses.ts";

/** These say nothing about the result, or repeat another member. */
const COMMON = ["class", "type", "alias", "query_location", "query_location_length", "qualified_name"];

/** The first member of a node that is set, and is not among those that the caller handles. */
export function otherMember(node: TreeNode, ...handled: readonly string[]): string | undefined {
  return Object.entries(node).find(
    ([name, value]) => value !== false && !COMMON.includes(name) && !handled.includes(name),
  )?.[0];
}

/** A node, or a list of them. */
type Tree = TreeNode | readonly TreeNode[];

/** Whether `test` holds for the node or one that it contains. @param skipped members that are not entered */
export function someNode(
  root: Tree,
  test: (node: TreeNode) => unknown,
  skipped: readonly string[] = [],
): boolean {
  const open: object[] = [root];
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    if (Array.isArray(node)) {
      for (const item of node) if (typeof item === "object" && item !== null) open.push(item);
      continue;
    }
    if (test(node)) return true;
    for (const member in node) {
      const child = (node as Record<string, unknown>)[member];
      if (typeof child === "object" && child !== null && !skipped.includes(member)) open.push(child);
    }
  }
  return false;
}

/** Calls `visit` for the node and all that it contains. @param skipped members that are not entered */
export function eachNode(root: Tree, visit: (node: TreeNode) => void, skipped?: readonly string[]): void {
  someNode(root, (node) => void visit(node), skipped);
}

/**
 * A copy in which `replace` has seen each node, after those that it contains. The copy has no locations,
 * since those of the engine can be too large for a number.
 *
 * @param skipped members that are taken over as they are
 */
export function rewritten(
  root: TreeNode,
  replace: (node: TreeNode) => TreeNode,
  skipped: readonly string[] = [],
): TreeNode {
  const copy = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null || JSON.isRawJSON(value)) return value;
    if (Array.isArray(value)) return value.map(copy);
    const node: Record<string, unknown> = {};
    for (const [member, child] of Object.entries(value))
      if (!member.startsWith("query_location")) node[member] = skipped.includes(member) ? child : copy(child);
    return replace(node);
  };
  return copy(root) as TreeNode;
}

/** The parts of the name by which a node refers to a value. In `a.b.f()` those are `a` and `b`. */
export function namePartsOf(node: TreeNode): readonly string[] {
  if (node.class === "FUNCTION") return node.qualified_name?.path?.slice(0, -1) ?? [];
  return node.column_names ?? [];
}

/** All parts of the names of values, in their folded form. */
export function namesIn(root: Tree): ReadonlySet<string> {
  const names = new Set<string>();
  eachNode(root, (node) => {
    for (const part of namePartsOf(node)) names.add(foldedName(part));
  });
  return names;
}
