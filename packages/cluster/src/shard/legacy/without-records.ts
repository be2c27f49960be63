/**
 * Before `RECORDS_VERSION`, rows are Arrow streams. A leader of an earlier release may log any bytes, and its
 * replicas refuse a change record like other corrupt rows. So do those before `SHORT_SCHEMA_VERSION` if its
 * schema is short.
 */

import { RowList } from "@khonsu/core/tables";
import { RECORDS_VERSION, SHORT_SCHEMA_VERSION } from "../feature-versions.ts";
import { hasRows, type ShardTransaction } from "../transaction.ts";
import { mapPayloads } from "../uploads/payloads.ts";

const NO_STREAM = new Uint8Array(0);

export function withoutRecords(transaction: ShardTransaction, version: number): ShardTransaction {
  if (version >= SHORT_SCHEMA_VERSION) return transaction;
  const isUnknown = version < RECORDS_VERSION ? RowList.isRecord : RowList.hasShortSchema;
  if (!transaction.writes.some((write) => hasRows(write, isUnknown))) return transaction;
  const writes = mapPayloads(transaction.writes, (bytes, _, { operation }) =>
    operation.kind === "rows" && isUnknown(bytes) ? NO_STREAM : bytes,
  );
  return { ...transaction, writes };
}
