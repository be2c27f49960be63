/** Tests what has to be unchanged for a snapshot to advance (TX-61). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import { partOf } from "../parts.ts";
import { ServedReads } from "./served-reads.ts";

test("a read of a table's changes counts as a read of all rows, although it names some", () => {
  const served = new ServedReads();
  const read = { key: "t", keyColumn: "id", rows: [1], query: WHOLE_TABLE_QUERY };
  served.addRows(partOf(undefined, 0, undefined), [{ ...read, changedSince: 0 }]);
  expect(served.validations(1 as CommitTimestamp).get(0)!.rows).toEqual([{ ...read, rows: [] }]);
});
