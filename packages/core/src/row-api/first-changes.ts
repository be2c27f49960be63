/**
 * Resolves the conflict of a transaction that has changed rows of a value whose rows had no names yet (RW-9).
 * It wrote the whole key, but `onConflict` still decides for each row: the rows that the other transactions
 * have changed are found by comparing the committed table with the one that this transaction saw.
 */

import type { KeyValue } from "../arrow/key-value.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { identityReader } from "../arrow/value-identity.ts";
import type { Resolution } from "../isolation/write-validation.ts";
import { isSameKeyName } from "../row-codec/composite-key.ts";
import { DELETED } from "../table/changed-row.ts";
import { Rows } from "../table/rows.ts";
import { findRows } from "../table/rows-by-key.ts";
import type { StoredValue } from "../table/stored-value.ts";
import type { RowsOperation } from "./rows-operation.ts";

const IGNORED = { isIgnored: true } as const;

/**
 * @param seen the value in the transaction's snapshot
 * @returns undefined if no row has the policy `ignore`, so that the policy of the key decides
 */
export function resolveByRow(
  key: string,
  operation: RowsOperation,
  seen: StoredValue | undefined,
  committed: StoredValue | undefined,
): Resolution<StoredValue> | undefined {
  const changes = operation.effective();
  if (!changes.some(({ policy }) => policy.onConflict === "ignore")) return undefined;
  const { keyColumn } = operation;
  // A value that was written whole has replaced every row, as in RW-4.
  const isByKey = committed instanceof Rows && isSameKeyName(committed.keyColumn, keyColumn);
  for (const change of changes) {
    if (isByKey && (change.key === null || isSameRow(key, keyColumn, change.key, seen, committed))) continue;
    const { onConflict } = change.policy;
    if (onConflict === "fail" || (onConflict === "append" && change.row === DELETED))
      return { kind: "abort" };
    if (onConflict === "ignore") change.name = IGNORED;
  }
  if (changes.every(({ isIgnored }) => isIgnored)) return { kind: "drop" };
  return { kind: "write", value: operation.merge(committed), isDerived: true };
}

function isSameRow(
  key: string,
  keyColumn: string,
  row: KeyValue,
  seen: StoredValue | undefined,
  committed: Rows,
): boolean {
  const after = findRows(committed, [row], keyColumn, key);
  const hasColumn = seen?.schema.fields.some(({ name }) => isSameKeyName(name, keyColumn)) === true;
  const before = hasColumn ? findRows(seen!, [row], keyColumn, key) : undefined;
  if (before === undefined || before.numRows === 0 || after.numRows === 0) {
    return (before?.numRows ?? 0) === after.numRows;
  }
  return (
    sameSchema(before.schema, after.schema) &&
    identityReader(before.data)(0) === identityReader(after.data)(0)
  );
}
