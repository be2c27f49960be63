/**
 * The tables for which a watch receives only the changed rows. Each is sent in full once, and the watch
 * caches it so that it can show the whole table with every change.
 */
import type { ChangedRows } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { columnsOfKey } from "@khonsu/core/tables";
import { concatWidening, narrowed } from "@khonsu/core/values";
import type { ChangeSet } from "../../shard/changes.ts";
import { decodeRows, type RowsChange } from "../../shard/rows-change.ts";
import { ShardValue } from "../../shard/values/shard-value.ts";
import { findRows } from "../../values/rows-by-key.ts";
import { toBatch } from "../../values/stored-value.ts";

export class WatchedTables {
  readonly #tables = new Map<string, ShardValue>();
  /** The values that were computed here. In a node, the others may be the versions of its replica. */
  readonly #own = new WeakSet<ShardValue>();

  /** Whether all tables with row changes are known. */
  canFollow(commits: readonly ChangeSet[]): boolean {
    const known = new Set(this.#tables.keys());
    for (const { key, rows, value } of commits.flatMap(({ changes }) => changes)) {
      if (rows !== undefined && value === undefined && !known.has(key)) return false;
      if (rows === undefined) known.delete(key);
      else known.add(key);
    }
    return true;
  }

  /** The commits with the values of all keys that were not deleted. */
  follow(commits: readonly ChangeSet[]): ChangeSet[] {
    return commits.map(({ changes, timestamp }) => ({
      timestamp,
      changes: changes.map((change) => {
        const { key, rows } = change;
        if (rows === undefined) {
          this.#tables.delete(key);
          return change;
        }
        const before = this.#tables.get(key);
        const value = change.value ?? ShardValue.change(before, rows, key)!;
        if (change.value === undefined) this.#own.add(value);
        if (before !== undefined && this.#own.has(before)) {
          before.expireEarlier();
          before.supersededBy(value);
        }
        this.#tables.set(key, value);
        return { key, value, rows };
      }),
    }));
  }
}

/** @param table the table after the changes, of which there is at least one */
export function changedRows(table: ShardValue, changes: readonly RowsChange[]): ChangedRows {
  const batchesOf = (part: "put" | "deleted") =>
    changes.flatMap(({ [part]: bytes }) => (bytes === undefined ? [] : [toBatch(decodeRows(bytes))]));
  const [put, deleted] = [batchesOf("put"), batchesOf("deleted")];
  const { keyColumn } = changes[0]!;
  // The parts may differ in which columns allow null, so an empty batch of the table gives the schema.
  const model = put.length === 1 ? [] : [findRows(table.decode(), [], keyColumn, "")];
  return {
    put: narrowed(concatWidening([...model, ...put])),
    deletedKeys: deleted.flatMap((batch) => plainKeysIn(batch, keyColumn)),
  };
}

/** A composite key is an array, as `tx.table` accepts it. */
function plainKeysIn(batch: RecordBatch, keyColumn: string): unknown[] {
  const parts = columnsOfKey(keyColumn).map((name) => [...batch.getChild(name)!]);
  return parts.length === 1 ? parts[0]! : parts[0]!.map((_, row) => parts.map((part) => part[row]));
}
