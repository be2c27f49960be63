/**
 * The colours of the nodes. There are eight, chosen so that people with any colour vision can tell them
 * apart; further nodes repeat them. The number of the node is always shown beside its colour.
 *
 * @param {readonly { readonly node: number }[]} members
 * @returns {(node: number | null) => string} the name of a custom property of CSS
 */
export function nodeColors(members) {
  const order = members.map(({ node }) => node).sort((a, b) => a - b);
  return (node) => {
    const index = node === null ? -1 : order.indexOf(node);
    return index < 0 ? "var(--no-node)" : `var(--node-${index % 8})`;
  };
}
