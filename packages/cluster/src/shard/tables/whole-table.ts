/** How a transaction records that it has read all rows of a table. */
import { encodeQuery, FIRST, type IndexQuery, LAST } from "@khonsu/core/tables";

export const WHOLE_TABLE: IndexQuery = { index: "", low: FIRST, high: LAST, isReverse: false, limit: 0 };

export const WHOLE_TABLE_QUERY: string = encodeQuery(WHOLE_TABLE);
