/** What a restore does for tables with rules, which arrive in any order (TB-27). */
import type { MaybePromise, TransactionContext, TransactionOptions } from "@khonsu/core";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { carryMarks, internalsOf, isPartitionKey, layoutOf, type TableDefinition } from "@khonsu/core/tables";

/** @internal */
export interface RestoredStore {
  transact<T>(body: (tx: TransactionContext) => MaybePromise<T>, options?: TransactionOptions): Promise<T>;
}

/** Call it before the table is replaced. */
export async function keepMarks(
  tx: TransactionContext,
  key: string,
  definition: TableDefinition | undefined,
): Promise<void> {
  const rules = definition?.rules;
  if (rules === undefined || isPartitionKey(key) || !rules.defaults.some(({ kind }) => kind === "sequence"))
    return;
  const replaced = (await internalsOf(tx).batchTable(key).metadata())?.definition?.rules;
  if (replaced !== undefined) await carryMarks(tx, replaced, rules);
}

/**
 * Verifies the references from and to the restored tables, in one transaction for each referring table or
 * each of its partitions. Before that, it raises their sequences above their rows.
 *
 * @param restored the keys of the declared tables among them
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, whose message names an orphan of each table that has any
 * @internal
 */
export async function verifyRestore(store: RestoredStore, restored: ReadonlySet<string>): Promise<void> {
  if (restored.size === 0) return;
  const tables = await store.transact((tx) =>
    internalsOf(tx).listTables({ bytesMin: Number.POSITIVE_INFINITY }),
  );
  for (const { key, definition } of tables) {
    if (!restored.has(key) || !definition?.rules?.defaults.some(({ kind }) => kind === "sequence")) continue;
    // Programs may write the table already, and their own values need no raise.
    await store.transact((tx) => internalsOf(tx).withRules((rules) => rules.raiseRestored(key)), {
      isolation: "repeatable-read",
    });
  }
  const violations: Error[] = [];
  for (const { key, definition } of tables) {
    if (!definition?.rules?.references.some(({ table }) => restored.has(key) || restored.has(table)))
      continue;
    const layout = layoutOf(key, definition);
    try {
      for (const each of layout?.keys.slice(0, layout.isCopied ? 1 : undefined) ?? [key])
        await store.transact((tx) => internalsOf(tx).withRules((rules) => rules.verifyRestored(each)));
    } catch (error) {
      if (!BROKEN.has(codeOf(error))) throw error;
      violations.push(error as Error);
    }
  }
  const [first] = violations;
  if (first === undefined) return;
  first.message = `All keys are restored, but references are broken. ${violations.map(messageOf).join(". ")}`;
  throw first;
}

/** A parent lacks a row, or no longer has the referenced columns. */
const BROKEN = new Set<unknown>(["KHONSU_CONSTRAINT_VIOLATED", "KHONSU_SCHEMA_MISMATCH"]);
