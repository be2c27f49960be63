/** The other nodes that a configuration names, with their addresses. */
import type { NodeConfig } from "./schema.ts";

export function seedsOf({ bootstrap = [], join = [], node }: NodeConfig): ReadonlyMap<number, string> {
  const founders = bootstrap.map((initialMember) => [initialMember.node, initialMember.address] as const);
  const members = join.map((text) => {
    const at = text.indexOf("@");
    return [Number(text.slice(0, at)), text.slice(at + 1)] as const;
  });
  return new Map([...founders, ...members].filter(([other]) => other !== node));
}
