/** How a transaction records that it has read all rows of a table. */
import { encodeQuery, FIRST, type IndexQuery, LAST } from "@khonsu/core/tables";
import type { ShardTransaction } from "../transaction.ts";

export const WHOLE_TABLE: IndexQuery = { index: "", low: FIRST, high: LAST, isReverse: false, limit: 0 };

const ENCODED = encodeQuery(WHOLE_TABLE);

/** The keys for which any change outdates a read of the transaction. */
export function keysReadWhole({ reads, rows = [] }: ShardTransaction): readonly string[] {
  return [...reads, ...rows.filter(({ query }) => query === ENCODED)].map(({ key }) => key);
}
