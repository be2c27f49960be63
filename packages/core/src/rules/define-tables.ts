import type { Row } from "../row-codec/row-codec.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import type { DefaultOptions, TableRules } from "../schema/rules.ts";
import type { TransactionContext } from "../transaction/transaction-context.ts";

/** The defaults of a row type, as `defineTable` takes them without one. @internal */
export function defaultOptionsOf(rules: TableRules | undefined): Record<string, DefaultOptions> {
  const entries = (rules?.defaults ?? []).map(({ column, ...by }) => [
    column,
    by.kind === "sequence" ? { kind: by.kind, start: by.start } : by,
  ]);
  return Object.fromEntries(entries);
}

/** Defines tables that may refer to each other, in any order. @internal */
export async function defineTables(
  tx: TransactionContext,
  types: readonly (readonly [string, SomeRowType<Row>])[],
): Promise<void> {
  const parents = new Set(
    types.flatMap(([, { rules }]) => rules?.references.map(({ table }) => table) ?? []),
  );
  // A parent needs its columns and indexes before a reference to it, but not its own references.
  for (const [name, { schema, keyColumns: key, indexes, rules, partitioning }] of types) {
    if (!parents.has(name)) continue;
    await tx.defineTable(name, {
      schema,
      key,
      indexes,
      defaults: defaultOptionsOf(rules),
      partitionBy: partitioning?.by,
      partitions: partitioning?.count,
    });
  }
  for (const [name, type] of types) await tx.defineTable(name, type);
}
