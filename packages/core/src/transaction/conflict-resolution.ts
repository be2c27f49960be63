/**
 * Resolves write-write conflicts. A transaction has one if it writes a key that another transaction has
 * committed after its snapshot was taken. `fail` aborts the transaction, `ignore` drops its write, `replace`
 * keeps the write, and `append` merges its rows into the committed ones. A resolver function makes its own
 * decision.
 */

import type { RecordBatch } from "apache-arrow";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { Resolution } from "../isolation/write-validation.ts";
import { resolveByRow } from "../row-api/first-changes.ts";
import { keyColumnOf } from "../table/rows-by-key.ts";
import { type StoredValue, toBatch } from "../table/stored-value.ts";
import { definitionOf, mergeRows } from "../table-rules/table-writes.ts";
import type { ConflictPolicy, ConflictResolution, Entry } from "./conflict-policy.ts";
import { MergeOperation } from "./merge-operation.ts";
import { type ConflictResolver, callResolver, type WriteConflict } from "./resolver.ts";

export function resolveConflict(
  entry: Entry,
  committed: StoredValue | undefined,
  committedAt: CommitTimestamp,
): Resolution<StoredValue> {
  const { onConflict } = entry.policy;
  if (entry.operation instanceof MergeOperation && entry.operation.onlyChanges !== undefined) {
    const resolution = resolveByRow(entry.key, entry.operation.onlyChanges, entry.operation.seen, committed);
    if (resolution !== undefined) return resolution;
  }
  if (onConflict === "fail") return { kind: "abort" };
  // Dropping the write or passing its rows to a resolver would lose the change of the definition.
  const isDefining = entry.ownsDefinition && entry.operation.kind === "merge";
  if (isDefining && (onConflict === "ignore" || typeof onConflict === "function")) return { kind: "abort" };
  if (onConflict === "ignore") return { kind: "drop" };
  if (entry.operation.kind === "touch" || entry.operation.kind === "guard") {
    return resolveRow(entry.operation, onConflict);
  }
  if (typeof onConflict === "function") return askResolver(onConflict, entry, committed, committedAt);
  const { operation } = entry;
  if (operation.kind === "merge") return write(operation.merge(committed), true);
  if (onConflict === "replace") return write(operation.kind === "put" ? operation.value : undefined, false);
  // A delete has no rows that could be merged.
  if (operation.kind !== "put") return { kind: "abort" };
  return write(appendTo(entry, committed, operation.value), true);
}

/** The changed row wins over the committed one. Like a deleted key, a deleted row cannot be appended. */
function resolveRow(operation: Entry["operation"], onConflict: ConflictResolution): Resolution<StoredValue> {
  const isDeletion = operation.kind === "touch" && operation.isDeletion;
  return isDeletion && onConflict === "append" ? { kind: "abort" } : write(undefined, false);
}

function appendTo(entry: Entry, committed: StoredValue | undefined, value: StoredValue): StoredValue {
  return mergeRows(committed, toBatch(value), appendKeyColumn(entry, committed, value), entry.key);
}

/** The column by which the resolution `append` merges a written value into the committed one. */
export function appendKeyColumn(
  { policy }: Entry,
  committed: StoredValue | undefined,
  value: StoredValue,
): string | undefined {
  return definitionOf(committed) === undefined
    ? keyColumnFor(policy, committed, value)
    : keyColumnOf(committed!);
}

/** The key column; undefined if it is only the default and one side lacks the column. */
function keyColumnFor(
  policy: ConflictPolicy,
  committed: StoredValue | undefined,
  value: StoredValue,
): string | undefined {
  const { keyColumn, isKeyColumnRequired } = policy;
  if (keyColumn === undefined || isKeyColumnRequired) return keyColumn;
  const has = (side: StoredValue) => side.schema.fields.some((field) => field.name === keyColumn);
  return has(value) && (committed === undefined || has(committed)) ? keyColumn : undefined;
}

function askResolver(
  resolver: ConflictResolver,
  entry: Entry,
  committed: StoredValue | undefined,
  committedAt: CommitTimestamp,
): Resolution<StoredValue> {
  const response = callResolver(resolver, {
    key: entry.key,
    committed: committed === undefined ? undefined : toBatch(committed),
    committedAt,
    mine: ownRows(entry),
    operation: operationName(entry),
  });
  if (response === "drop" || response === "abort") return { kind: response };
  return write(response, false);
}

function write(value: StoredValue | undefined, isDerived: boolean): Resolution<StoredValue> {
  return { kind: "write", value, isDerived };
}

function ownRows(entry: Entry): RecordBatch | undefined {
  const { operation } = entry;
  if (operation.kind === "put") return toBatch(operation.value);
  const rows = operation.kind === "merge" ? operation.merge(undefined) : undefined;
  return rows && toBatch(rows);
}

function operationName(entry: Entry): WriteConflict["operation"] {
  if (entry.operation.kind === "put") return "write";
  return entry.operation.kind === "merge" ? "append" : "delete";
}
