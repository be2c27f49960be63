/**
 * Combines the changes of a group of commits for each key. The group is written in one atomic batch, so only
 * the last value of a key has to be written: a key that was put ten times is encoded once.
 */
import type { CommitTimestamp, Mutation, RowsCommitRecord, RowsMutation } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { TableChange } from "./tables/table-change.ts";

/** The effect of a group on one key. */
export interface KeyChange {
  readonly kind: Mutation["kind"];
  /** The last commit of the group that has changed the key. */
  timestamp: CommitTimestamp;
  /** The new value, or the new rows; empty for a delete, and if only `table` matters. */
  readonly chunks: readonly RecordBatch[];
  /** The changes by key that followed the chunks. */
  readonly table?: TableChange | undefined;
}

/** The combined change of each key in `commits`, which are in commit order. */
export function foldGroup(commits: readonly RowsCommitRecord[]): Map<string, KeyChange> {
  const changes = new Map<string, KeyChange>();
  for (const { timestamp, mutations } of commits) {
    for (const mutation of mutations) {
      changes.set(mutation.key, after(changes.get(mutation.key), mutation, timestamp));
    }
  }
  return changes;
}

function after(
  earlier: KeyChange | undefined,
  mutation: Mutation | RowsMutation,
  timestamp: CommitTimestamp,
): KeyChange {
  if (mutation.kind === "delete") return { kind: "delete", timestamp, chunks: [] };
  if (mutation.kind === "rows") return afterRows(earlier, mutation, timestamp);
  if (mutation.chunks.length === 0)
    throw new TypeError(`Cannot ${mutation.kind} without a chunk: ${mutation.key}`);
  if (mutation.kind === "put" || earlier === undefined)
    return { kind: mutation.kind, timestamp, chunks: mutation.chunks };
  if (earlier.kind === "delete") throw new TypeError(`Cannot append to a deleted key: ${mutation.key}`);
  if (earlier.table !== undefined) throw new TypeError(`Cannot append to a table: ${mutation.key}`);
  return { kind: earlier.kind, timestamp, chunks: [...earlier.chunks, ...mutation.chunks] };
}

function afterRows(
  earlier: KeyChange | undefined,
  mutation: RowsMutation,
  timestamp: CommitTimestamp,
): KeyChange {
  const { key, changes } = mutation;
  if (changes === undefined)
    return { kind: "put", timestamp, chunks: [], table: { mutations: undefined, last: mutation } };
  if (earlier?.kind === "delete") throw new TypeError(`Cannot change rows of a deleted key: ${key}`);
  if (earlier?.table === undefined)
    return {
      kind: "append",
      chunks: [],
      ...earlier,
      timestamp,
      table: { mutations: [mutation], last: mutation },
    };
  // The change belongs to this group, so it grows in place.
  earlier.timestamp = timestamp;
  earlier.table.last = mutation;
  earlier.table.mutations?.push(mutation);
  return earlier;
}
