/** A reader who follows one row update has to open these files. The list should not grow unnoticed. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

test("the source files that one row update passes through", () => {
  const output = execFileSync(process.execPath, [join(import.meta.dirname, "update-path.ts")]);
  const counts: Record<string, number> = JSON.parse(String(output));
  const files = Object.keys(counts).sort();
  expect(Object.groupBy(files, (file) => (counts[file] === 1 ? "oneFunction" : "several"))).toEqual({
    several: [
      "cells/flat-values.ts",
      "engine/cell-binding.ts",
      "engine/cell-converter.ts",
      "engine/indexes/row-index.ts",
      "engine/row-buffer.ts",
      "engine/rows/column-writers.ts",
      "engine/rows/column.ts",
      "engine/rows/row-store.ts",
      "engine/table.ts",
      "engine/undo/table-history.ts",
      "isolation/open-transactions.ts",
      "isolation/transaction-manager.ts",
      "isolation/write-set.ts",
      "key.ts",
      "row-api/keyed-table.ts",
      "store/commit-history.ts",
      "store/publication.ts",
      "store/store.ts",
      "store/tables/embedded-tables.ts",
      "store/tables/open-table.ts",
      "store/transaction.ts",
      "transaction/options.ts",
      "transaction/transact.ts",
      "transaction/transaction-state.ts",
    ],
    oneFunction: [
      "access/row-writes.ts",
      "engine/rows/chunk.ts",
      "isolation/growing-list.ts",
      "isolation/timestamp.ts",
      "partition-key.ts",
      "schema/own-row-type.ts",
      "store/tables/embedded-partitions.ts",
    ],
  });
});
