/** Tests which keys conflict with other transactions' advisory locks. */
import { expect, test } from "vitest";
import { AdvisoryLockTable } from "./advisory-lock-table.ts";

test("a written key conflicts with all access to it, and a read key only with writes", () => {
  const board = new AdvisoryLockTable();
  board.add({ written: ["w"], read: ["r"] });
  expect(board.meets({ written: ["w"], read: [] })).toBe(true);
  expect(board.meets({ written: [], read: ["w"] })).toBe(true);
  expect(board.meets({ written: ["r"], read: [] })).toBe(true);
  expect(board.meets({ written: ["other"], read: ["r"] })).toBe(false);
});

test("removing a transaction removes only its own keys", () => {
  const board = new AdvisoryLockTable();
  const one = { written: ["k"], read: ["r"] };
  board.add(one);
  board.add(one);
  expect([board.wanted("k"), board.wanted("r"), board.wanted("other")]).toEqual([2, 2, 0]);
  board.remove(one);
  expect(board.meets(one)).toBe(true);
  board.remove(one);
  expect([board.isEmpty, board.wanted("k")]).toEqual([true, 0]);
});
