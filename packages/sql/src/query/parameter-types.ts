/** Gives the parameters of a statement the types of their columns and casts, where it has such (SQ-26). */
import { isKhonsuError } from "@khonsu/core";
import { type Field, Schema } from "@khonsu/core/apache-arrow";
import { schemaFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import type { ParameterUse } from "../parameters.ts";
import { type ParameterRoles, parameterRolesIn } from "../planner/parameter-roles.ts";
import { eachNode } from "../planner/tree-members.ts";
import type { Column } from "../tables/columns.ts";
import { foldedName } from "../text/clauses.ts";
import { spell } from "./speller.ts";

const NONE: ReadonlySet<string> = new Set();
const NO_ROLES: ParameterRoles = {
  stored: NONE,
  assigned: new Map(),
  operands: new Map(),
  repeated: NONE,
  divided: NONE,
};

/** The parameters as the engine has inferred them. */
type Inferred = Pick<ParameterUse, "parameters" | "untyped">;

/** @param columns those of the target, if the statement is a change */
export async function parameterUseOf(
  engine: Engine,
  inferred: Inferred,
  root: TreeNode | undefined,
  columns: readonly Column[] | undefined,
  signal: AbortSignal | undefined,
): Promise<ParameterUse> {
  const { fields } = inferred.parameters;
  if (root === undefined || fields.length === 0) return { ...inferred, stored: new Map(), divided: NONE };
  const roles = columns === undefined ? NO_ROLES : parameterRolesIn(root, columns);
  const untyped = new Set(inferred.untyped.map(foldedName));
  const casts = await castTypes(engine, root, untyped, signal);
  const typesOf = (name: string): ReadonlySet<string> =>
    new Set([
      ...(casts.get(name) ?? []),
      ...Array.from(roles.assigned.get(name) ?? [], (i) => columns![i]!.type),
    ]);
  const types = fields.map(({ name }) => [...typesOf(foldedName(name))]);
  const byType = await fieldsOfTypes(engine, [...new Set(types.flat())], signal);
  const targets = fields.map(({ name }, i) =>
    types[i]!.flatMap((type) => byType.get(type)?.clone({ name }) ?? []),
  );
  const stored = fields.flatMap(({ name }, i) => {
    const operandOf = columns?.[roles.operands.get(foldedName(name)) ?? -1]?.type;
    return roles.stored.has(foldedName(name)) ? [[name, { targets: targets[i]!, operandOf }] as const] : [];
  });
  const divided = new Set(fields.flatMap(({ name }) => (roles.divided.has(foldedName(name)) ? name : [])));
  // A value keeps its own type for columns of several types, and if a `real` would round it for other uses.
  const isUntyped = ({ name }: Field, i: number) =>
    divided.has(name) ||
    (roles.repeated.has(foldedName(name)) && types[i]!.some((type) => /\bFLOAT\b/.test(type))) ||
    (targets[i]!.length === 0 ? untyped.has(foldedName(name)) : targets[i]!.length > 1);
  return {
    parameters: new Schema(fields.map((field, i) => (targets[i]!.length === 1 ? targets[i]![0]! : field))),
    untyped: fields.filter(isUntyped).map(({ name }) => name),
    stored: new Map(stored),
    divided,
  };
}

/** The types to which some parameters are cast, by their folded names. */
async function castTypes(
  engine: Engine,
  root: TreeNode,
  names: ReadonlySet<string>,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const casts: TreeNode[] = [];
  if (names.size > 0)
    eachNode(root, (node) => {
      if (node.class === "CAST" && names.has(foldedName(node.child!.identifier ?? ""))) casts.push(node);
    });
  const texts = await spell(
    engine,
    casts.map((cast) => cast.type_expr!),
    signal,
  );
  const types = new Map<string, string[]>();
  for (const [i, { child }] of casts.entries())
    types.getOrInsert(foldedName(child!.identifier!), []).push(texts[i]!);
  return types;
}

/** The fields in which the engine returns values of these types. Empty if it cannot return one of them. */
async function fieldsOfTypes(
  engine: Engine,
  types: readonly string[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, Field>> {
  if (types.length === 0) return new Map();
  const text = `SELECT ${types.map((type) => `CAST(NULL AS ${type})`).join(", ")}`;
  const response = await engine.call("plan", { setup: "", text }, signal).catch((error: unknown) => {
    if (!isKhonsuError(error, "KHONSU_SQL_UNSUPPORTED")) throw error;
  });
  const fields = response === undefined || "missing" in response ? [] : schemaFrom(response.schema).fields;
  return new Map(fields.map((field, i) => [types[i]!, field]));
}
