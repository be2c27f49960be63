/** The steps that the cases of the suite share. */
import assert from "node:assert/strict";
import type { TransactionContext } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { one, valueIn } from "./batches.ts";
import type { SuiteStore, SuiteStores, SuiteTransactOptions } from "./store.ts";

export type Case = (stores: SuiteStores) => Promise<void>;

export type Cases = Readonly<Record<string, Case>>;

/** Runs a body in a transaction and waits for it. */
export function run<R>(
  stores: SuiteStores,
  body: (tx: TransactionContext) => R | Promise<R>,
  options?: SuiteTransactOptions,
): Promise<R> {
  return stores.settle(stores.first.transact(body, options));
}

/** The value of a key for a new transaction of the other client. */
export function look(stores: SuiteStores, key: string): Promise<number | undefined> {
  return stores.settle(stores.second.transact(async (tx) => valueIn(await tx.read(key)), { readOnly: true }));
}

export async function keysOf(
  tx: TransactionContext,
  options: Parameters<TransactionContext["scan"]>[0],
): Promise<string[]> {
  const keys: string[] = [];
  for await (const [key] of tx.scan(options)) keys.push(key);
  return keys;
}

export async function rejectsWith(promise: Promise<unknown>, code: string): Promise<void> {
  await assert.rejects(promise, (error: unknown) => {
    assert.equal((error as { code?: unknown }).code, code);
    return true;
  });
}

export const setUp = (stores: SuiteStores, values: Readonly<Record<string, number>>) =>
  run(stores, (tx) => {
    for (const [key, value] of Object.entries(values)) tx.write(key, one(value));
  });

/** Empties a store that the cases share. */
export async function deleteAll(store: SuiteStore): Promise<void> {
  await store.transact(async (tx) => {
    const keys = await keysOf(tx, {});
    // No parent can be dropped while a table refers to it.
    for (const { key, definition } of await internalsOf(tx).listTables()) {
      const dropRules = definition?.rules?.references.map(({ name }) => name) ?? [];
      if (dropRules.length > 0) await tx.alterTable(key, { dropRules });
    }
    for (const key of keys) tx.delete(key);
  });
}
