/**
 * Leaves the structure of some public types out of the reference. A user's transport or coordinator only
 * passes their values on, and their parts are the protocol between nodes, which changes with each release.
 */
import { DeclarationReflection, IntrinsicType, type ProjectReflection } from "typedoc";

const OPAQUE = ["ShardRequest", "ShardResponse", "ShardTransaction"];

export function hideOpaqueTypes(project: ProjectReflection): void {
  for (const name of OPAQUE) {
    const type = project.getChildByName(["@khonsu/cluster", name]);
    if (!(type instanceof DeclarationReflection)) throw new Error(`@khonsu/cluster does not export ${name}`);
    for (const member of type.children?.slice() ?? []) project.removeReflection(member);
    if (type.type === undefined) continue;
    project.removeTypeReflections(type.type);
    type.type = new IntrinsicType("object");
  }
}
