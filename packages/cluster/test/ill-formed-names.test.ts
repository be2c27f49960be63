/** Tests log entries whose names have a lone surrogate or a byte order mark (AV-25). */
import { optional, rowType } from "@khonsu/core";
import { defineOf, encodeTableChange, type TableChange } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { LATEST_VERSION, TABLES_VERSION } from "../src/shard/feature-versions.ts";
import { merge, restored, TableLog } from "./table-log.ts";

const BROKEN = "x\ud83d";
const Seat = rowType(
  { id: new Int32(), seat: optional(new Int32()) },
  { key: "id", indexes: { [BROKEN]: { on: ["seat"], unique: true } } },
);

const changing = (change: TableChange) =>
  ({ kind: "merge", steps: [{ ...encodeTableChange(change), keyColumn: undefined }] }) as const;

function withSeat(version = LATEST_VERSION): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(changing(defineOf(Seat)));
  log.commit(merge(Seat.toBatch([{ id: 1, seat: 1 }])));
  return log;
}

test("a key column gets the name that its schema can store", () => {
  const log = withSeat();
  const renaming = changing({ kind: "alter", rename: [["id", BROKEN]], drop: [], dropIndexes: [] });
  expect(log.commit(renaming)).toBe("committed");
  log.machine = restored(log.machine);
  expect(log.rows.schema.names).toEqual([BROKEN.toWellFormed(), "seat"]);
});

test("a checkpoint keeps the outcome that names a violated index", () => {
  const log = withSeat();
  expect(log.commit(merge(Seat.toBatch([{ id: 2, seat: 1 }])))).toBe("KHONSU_CONSTRAINT_VIOLATED");
  expect(restored(log.machine).outcomeCount).toBe(log.machine.outcomeCount);
});

test.each([
  [TABLES_VERSION, "KHONSU_SCHEMA_MISMATCH"],
  [LATEST_VERSION, "committed"],
])("at version %i, rows that lack a column with a byte order mark give %s", (version, verdict) => {
  const log = withSeat(version);
  log.commit(changing({ kind: "alter", rename: [["seat", "\ufeffseat"]], drop: [], dropIndexes: [] }));
  expect(log.commit(merge(Seat.toBatch([{ id: 2, seat: null }]).select(["id"])))).toBe(verdict);
});
