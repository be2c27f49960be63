/**
 * Before `RECORDS_VERSION`, rows are Arrow streams. A leader of an earlier release may log any bytes, and its
 * replicas refuse a change record like other corrupt rows. So do those before `SHORT_SCHEMA_VERSION` if its
 * schema is short, those before `PARTIAL_RECORDS_VERSION` if it is partial, and those before
 * `NESTED_RECORDS_VERSION` if it is nested.
 */

import { RowList } from "../../values/row-list.ts";
import {
  NESTED_RECORDS_VERSION,
  PARTIAL_RECORDS_VERSION,
  RECORDS_VERSION,
  SHORT_SCHEMA_VERSION,
} from "../feature-versions.ts";
import { hasRows, type ShardTransaction, type Write } from "../transaction.ts";
import { mapPayloads } from "../uploads/payloads.ts";

const NO_STREAM = new Uint8Array(0);

export function withoutRecords(transaction: ShardTransaction, version: number): ShardTransaction {
  if (version >= NESTED_RECORDS_VERSION) return transaction;
  const isUnknown = unknownBelow(version);
  if (!transaction.writes.some((write) => hasRows(write, isUnknown))) return transaction;
  const writes = mapPayloads(transaction.writes, (bytes, _, { operation }) =>
    operation.kind === "rows" && isUnknown(bytes) ? NO_STREAM : bytes,
  );
  return { ...transaction, writes: writes.map(withoutNestedColumns) };
}

/** The columns of a new table are no payload, and released replicas take the records that they know there. */
function withoutNestedColumns(write: Write): Write {
  const { operation } = write;
  if (operation.kind !== "rows" || !RowList.isNested(operation.columns ?? NO_STREAM)) return write;
  return { ...write, operation: { ...operation, columns: NO_STREAM } };
}

function unknownBelow(version: number): (bytes: Uint8Array) => boolean {
  if (version < RECORDS_VERSION) return RowList.isRecord;
  if (version >= PARTIAL_RECORDS_VERSION) return RowList.isNested;
  const isUnknown = version < SHORT_SCHEMA_VERSION ? RowList.hasShortSchema : RowList.isPartial;
  return (bytes) => isUnknown(bytes) || RowList.isNested(bytes);
}
