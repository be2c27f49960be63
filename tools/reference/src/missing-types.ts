/**
 * Finds Khonsu types that appear in the signature of an export but are not exported themselves, so that the
 * reference does not explain them. TypeDoc checks this only within one package.
 */
import { makeRecursiveVisitor, type ProjectReflection, type Reflection, type SomeType } from "typedoc";

export interface MissingType {
  readonly name: string;
  /** Where it is declared, within its package. */
  readonly file: string;
  /** An export that mentions it. */
  readonly mentionedBy: string;
}

type Typed = Reflection & { readonly type?: SomeType; readonly default?: SomeType };

export function missingTypes(project: ProjectReflection): readonly MissingType[] {
  const missing = new Map<string, MissingType>();
  /** `typeof` of a constant, whose type the reader sees. */
  const constants = new Set<SomeType>();
  for (const reflection of Object.values(project.reflections) as Typed[]) {
    const visitor = makeRecursiveVisitor({
      query: ({ queryType }) => void constants.add(queryType),
      reference: (type) => {
        const { symbolId } = type;
        if (
          constants.has(type) ||
          symbolId === undefined ||
          type.reflection !== undefined ||
          type.isIntentionallyBroken()
        )
          return;
        if (!symbolId.packageName.startsWith("@khonsu/")) return;
        const file = `${symbolId.packageName}/${symbolId.packagePath}`;
        const key = `${file}: ${type.qualifiedName}`;
        if (!missing.has(key))
          missing.set(key, { name: type.qualifiedName, file, mentionedBy: reflection.getFriendlyFullName() });
      },
    });
    for (const type of [reflection.type, reflection.default])
      if (typeof type === "object") type.visit(visitor);
  }
  return [...missing.values()].sort((a, b) => (a.file < b.file ? -1 : a.file > b.file ? 1 : 0));
}
