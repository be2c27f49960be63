/**
 * Before `RECORDS_VERSION`, rows are Arrow streams. A leader of an earlier release may log any bytes, and its
 * replicas refuse a change record like other corrupt rows.
 */

import { RowList } from "@khonsu/core/tables";
import { hasRecords, type ShardTransaction } from "../transaction.ts";
import { mapPayloads } from "../uploads/payloads.ts";

const NO_STREAM = new Uint8Array(0);

export function withoutRecords(transaction: ShardTransaction): ShardTransaction {
  if (!transaction.writes.some(hasRecords)) return transaction;
  const writes = mapPayloads(transaction.writes, (bytes, _, { operation }) =>
    operation.kind === "rows" && RowList.isRecord(bytes) ? NO_STREAM : bytes,
  );
  return { ...transaction, writes };
}
