/**
 * Reads of single keys. A transaction sees its own writes first, and then the committed version that is
 * visible at its isolation level.
 */

import type { Version } from "../isolation/version-chain.ts";
import { checkKey } from "../key.ts";
import { readAllNames } from "../row-api/row-names.ts";
import { Rows } from "../table/rows.ts";
import type { StoredValue } from "../table/stored-value.ts";
import type { Entry } from "./conflict-policy.ts";
import type { TransactionState } from "./transaction-state.ts";

/** The value of `key` for the handle of `scope`; undefined if the key is absent. */
export function readValue(state: TransactionState, scope: number, key: string): StoredValue | undefined {
  state.checkUsable(scope);
  const entry = state.writes.entries.length === 0 ? undefined : state.entry(key);
  if (entry !== undefined && entry.operation.kind !== "ensure") return readOwn(state, entry);
  return readCommitted(state, key)?.value;
}

/** The committed version that the transaction sees. It counts as read. */
export function readCommitted(state: TransactionState, key: string): Version<StoredValue> | undefined {
  const { manager } = state.host;
  const newest = manager.store.find(key);
  if (newest !== undefined) {
    const version = manager.reads.read(state.active, newest);
    const isAtOnce = state.active.level === "read-committed" && version.value instanceof Rows;
    if (isAtOnce) readAllNames(state, key);
    return version;
  }
  checkKey(key);
  manager.reads.readAbsent(state.active, key);
  return undefined;
}

/** The value of a key after the transaction's own write. Added rows follow those of the committed version. */
export function readOwn(state: TransactionState, entry: Entry): StoredValue | undefined {
  entry.isReadBack = true;
  const { operation } = entry;
  if (operation.kind === "put") return operation.value;
  if (operation.kind !== "merge" && operation.kind !== "rows") return undefined;
  return operation.merge(readCommitted(state, entry.key)?.value);
}
