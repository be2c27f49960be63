/** Describes the values of a shard without their rows, for lists of tables. */
import { ownKeyOf } from "@khonsu/core/tables";
import { RowError } from "../row-error.ts";
import type { ShardValue } from "../values/shard-value.ts";
import { encodedColumnsOf } from "./found-rows.ts";

export interface ValueSummary {
  readonly rows: number;
  /** The size of the stored chunks. */
  readonly bytes: number;
  readonly definition: string | undefined;
  /** A result of `encodeBatches` without rows. Empty if the value cannot be decoded. */
  readonly columns: Uint8Array;
}

/** The status page polls every few seconds, and decoding scans all bytes. */
const KEPT_BYTES_MIN = 2 ** 16;
const kept = new WeakMap<ShardValue, ValueSummary>();

/** @internal */
export function summaryOf(value: ShardValue): ValueSummary {
  const summary = kept.get(value) ?? summarize(value);
  if (summary.bytes >= KEPT_BYTES_MIN) kept.set(value, summary);
  return summary;
}

function summarize(value: ShardValue): ValueSummary {
  const { byteLength: bytes, definition } = value;
  try {
    const { numRows, schema } = value.peek();
    return { rows: numRows, bytes, definition, columns: encodedColumnsOf(schema) };
  } catch (error) {
    if (error instanceof RowError) return { rows: 0, bytes, definition, columns: new Uint8Array(0) };
    throw error;
  }
}

/** Whether a list shows the value: it has a key, or at least `bytesMin`. */
export function isListed(value: ShardValue, bytesMin: number): boolean {
  return ownKeyOf(value) !== undefined || value.byteLength >= bytesMin;
}
