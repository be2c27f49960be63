import { expect, test } from "vitest";
import { TableLog } from "./table-log.ts";

const COUNTED = { rows: 0, bytes: 20, checksum: 0, schema: 0 };

test("numbers start again at 0, and records are replayed in the order of their timestamps", () => {
  const log = new TableLog();
  log.add(0, 8, COUNTED, false);
  log.add(2 ** 31 - 1, 7, COUNTED, false);
  expect(log.nextNumber).toBe(0);
  log.sort();
  expect(log.records.map(({ timestamp }) => timestamp)).toEqual([7, 8]);
  expect(log.nextNumber).toBe(1);
});
