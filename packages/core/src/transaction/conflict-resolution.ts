/**
 * Resolves write-write conflicts. A transaction has one if it writes a key that another transaction has
 * committed after its snapshot was taken. `fail` aborts the transaction, `ignore` drops its write, `replace`
 * keeps the write, and `append` merges its rows into the committed ones. A resolver function makes its own
 * decision.
 */

import type { RecordBatch } from "apache-arrow";
import { checkUniqueKeys } from "../engine/batch-rows.ts";
import { replaceRows } from "../engine/draft.ts";
import { Table } from "../engine/table.ts";
import { batchOfValue, definitionOf, NEWEST, type Value } from "../engine/value.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import { decideConflict } from "../isolation/conflict-decision.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { Resolution, WriteOperation } from "../isolation/write-set.ts";
import { columnsOfKey, inferredKey } from "../row-codec/composite-key.ts";
import type { ConflictPolicy, Entry } from "./conflict-policy.ts";
import { MergeOperation } from "./merge-operation.ts";
import { isDefinedAlike, keepsMeaning } from "./redefinition.ts";
import { type ConflictResolver, callResolver, type WriteConflict } from "./resolver.ts";
import { resolveRow } from "./transaction-state.ts";

export function resolveConflict(
  entry: Entry,
  committed: Value | undefined,
  committedAt: CommitTimestamp,
): Resolution<Value> {
  const { key, operation, policy } = entry;
  const { onConflict } = policy;
  const isByRow = operation instanceof MergeOperation && operation.conflictingRows !== undefined;
  if (entry.isEnsured && (isByRow || onConflict === "ignore")) return { kind: "abort" };
  // Other policies keep all rows, which then need no comparison.
  if (isByRow && (onConflict === "fail" || onConflict === "ignore")) return resolveByRow(operation);
  if (entry.ownsDefinition && losesDefinition(entry)) return { kind: "abort" };
  if (typeof onConflict === "function") return resolutionBy(onConflict, entry, committed, committedAt);
  // `WriteValidation` has refused an observed write, since no resolver function may see one either.
  const decision = decideConflict(onConflict, operation.kind, false);
  if (decision === "abort" || decision === "drop") return { kind: decision };
  if (!keepsMeaning(entry, committed)) return { kind: "abort" };
  if (decision === "write" || operation.kind !== "put") return write(operation);
  const rows = batchOfValue(operation.value, NEWEST);
  const keyColumn = keyColumnFor(policy, committed, rows);
  if (keyColumn !== undefined) checkUniqueKeys(rows, keyColumn, key, false);
  return write(new MergeOperation(key, { rows, keyColumn }));
}

/** Whether the policy would drop a change of the definition, or keep only the rows of the write. */
function losesDefinition({ operation, policy: { onConflict }, inheritsFrom }: Entry): boolean {
  if (operation.kind === "merge") return onConflict === "ignore" || typeof onConflict === "function";
  if (operation.kind !== "put" || definitionOf(operation.value) === undefined) return false;
  // A table that was dropped and created again may be ignored as a whole.
  return onConflict === "ignore" ? inheritsFrom !== null : onConflict !== "replace";
}

/** Gives values that were written whole the definition that their key has at the commit (TB-2). */
export function keepDefinitions(entries: readonly Entry[]): void {
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]!;
    const { key, base, result, isDerived, isDropped, ownsDefinition, inheritsFrom } = entry;
    // The value would replace columns or indexes that the transaction has not seen.
    const hasInherited = ownsDefinition && !isDropped && inheritsFrom !== null;
    if (hasInherited && !isDefinedAlike(inheritsFrom, base) && !isDefinedAlike(result, base))
      throw writeConflict(key);
    if (isDropped || isDerived || ownsDefinition || result === undefined) continue;
    if (definitionOf(base) !== undefined) entry.result = replaceRows(base, result, key);
    else if (definitionOf(result) !== undefined) entry.result = batchOfValue(result, NEWEST);
  }
}

/**
 * The transaction has changed rows of a value that was not a table yet, so it wrote the whole key (RW-9). The
 * policy still applies to each row.
 */
function resolveByRow(operation: MergeOperation): Resolution<Value> {
  const buffer = operation.onlyRows!;
  if (!operation.conflictingRows!().every((row) => resolveRow(buffer, row, false))) return { kind: "abort" };
  return buffer.rows.every(({ isIgnored }) => isIgnored) ? { kind: "drop" } : write(operation);
}

/** The column by which `append` merges (TX-44); undefined if the policy names none and one side lacks it. */
function keyColumnFor(
  policy: ConflictPolicy,
  committed: Value | undefined,
  value: Value,
): string | undefined {
  const table = committed instanceof Table ? committed : undefined;
  if (table?.definition !== undefined) return table.keyColumn;
  const { keyColumn, isKeyColumnRequired } = policy;
  if (keyColumn === undefined) return undefined;
  const has = (side: Value) => columnsOfKey(keyColumn).every((name) => side.schema.names.includes(name));
  const isUsed = isKeyColumnRequired || (has(value) && (committed === undefined || has(committed)));
  return isUsed ? inferredKey(keyColumn) : undefined;
}

function resolutionBy(
  resolver: ConflictResolver,
  entry: Entry,
  committed: Value | undefined,
  committedAt: CommitTimestamp,
): Resolution<Value> {
  const response = callResolver(resolver, {
    key: entry.key,
    committed: committed === undefined ? undefined : batchOfValue(committed, NEWEST),
    committedAt,
    mine: ownRows(entry),
    operation: operationName(entry),
  });
  if (response === "drop" || response === "abort") return { kind: response };
  return write({ kind: "put", value: response });
}

function write(operation: WriteOperation<Value>): Resolution<Value> {
  return { kind: "write", operation };
}

function ownRows({ operation }: Entry): RecordBatch | undefined {
  if (operation.kind === "put") return batchOfValue(operation.value, NEWEST);
  const rows = operation instanceof MergeOperation ? operation.resultOver(undefined, NEWEST) : undefined;
  return rows && batchOfValue(rows, NEWEST);
}

function operationName(entry: Entry): WriteConflict["operation"] {
  if (entry.operation.kind === "put") return "write";
  return entry.operation.kind === "merge" ? "append" : "delete";
}
