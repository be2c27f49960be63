import { Dictionary, Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { OFFSET_MAX } from "../arrow/copy-buffers.ts";
import { inferredKey } from "../row-codec/composite-key.ts";
import { rowType } from "../schema/row-type.ts";
import { PendingRow, RowBuffer, resolveChanges } from "./row-buffer.ts";
import { ROW_IDS_MAX, RowStore } from "./rows/row-store.ts";
import { Table } from "./table.ts";

/** A record that adds a row with a note. */
function inserting(note: Utf8 | Dictionary = new Utf8()) {
  const batch = rowType({ id: new Int32(), note: note as Utf8 }, { key: "id" }).toBatch([
    { id: 0, note: "a" },
  ]);
  const table = new Table("notes", RowStore.over(batch), "id", undefined);
  return resolveChanges(new RowBuffer(table, "id", new PendingRow(1, [1, "b"], -1, "fail")), table);
}

test.each<[string, (table: Table) => void]>([
  ["filled the buffers", (table) => (table.sizeBound = OFFSET_MAX)],
  ["used up the row ids", (table) => (table.rows.nextRowId = ROW_IDS_MAX)],
  ["given the key another name", (table) => (table.keyColumn = inferredKey("id"))],
])("TH-16: a record needs a new check once other rows have %s", (_, change) => {
  const record = inserting();
  expect(record.holdsAfterOtherRows(0, 0)).toBe(true);
  change(record.table);
  expect(record.holdsAfterOtherRows(0, 0)).toBe(false);
});

test("TH-16: a record always needs a new check if other rows can add to an ordered dictionary", () => {
  expect(inserting(new Dictionary(new Utf8(), new Int32(), null, true)).holdsAfterOtherRows(0, 0)).toBe(
    false,
  );
});
