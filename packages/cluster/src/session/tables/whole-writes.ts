/** The writes of a transaction on a cluster that replace or delete the value of a key. */
import type { WriteOptions } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { StepVersions, type TableDefinition } from "@khonsu/core/tables";
import { mergePolicy } from "@khonsu/core/transactions";
import type { StoredValue } from "../../values/stored-value.ts";
import { declaredTable, withDefinition } from "../../values/table-writes.ts";
import type { ClusterState } from "../cluster-state.ts";
import { ownValue } from "./own-metadata.ts";

/** Indexing this many rows takes some tens of milliseconds. */
const CHECKED_ROWS_MAX = 16_384;

/**
 * Returns the write to make.
 *
 * @param value undefined deletes the key
 */
export function putOf(
  state: ClusterState,
  key: string,
  value: StoredValue | undefined,
  options: WriteOptions | undefined,
): () => void {
  const { ifVersion, ifAbsent } = options ?? {};
  const given = ifVersion ?? (ifAbsent === true ? 0 : undefined);
  const expected = given === undefined ? given : (Number(given) as CommitTimestamp);
  const policy = mergePolicy(state.policy, options);
  return () => {
    if (value === undefined) state.host.known.declared.delete(key);
    // The shard applies the committed definition. One that the transaction has changed is sent with the rows.
    const isRedefined = value !== undefined && state.writes.get(key)?.ownsDefinition === true;
    const own = isRedefined ? ownValue(state, key, value) : value;
    const intent = own === undefined ? ({ kind: "delete" } as const) : ({ kind: "put", value: own } as const);
    const isDecided =
      expected !== undefined && StepVersions.of(state.writes)?.decides(key, expected || undefined);
    state.setWrite(key, intent, policy, { expected: isDecided ? undefined : expected, isContinued: false });
  };
}

/** SQL runs in a node, which must not stop to index a large table. The shard checks it in slices. */
export function declaredValue(
  key: string,
  rows: RecordBatch,
  definition: TableDefinition | undefined,
): StoredValue {
  if (definition === undefined) return rows;
  return (rows.numRows <= CHECKED_ROWS_MAX ? declaredTable : withDefinition)(rows, definition, key);
}
