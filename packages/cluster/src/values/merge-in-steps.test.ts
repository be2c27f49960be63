// Tests the steps of a large merge, in place and on a draft of the table (TB-13).
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import type { Draft } from "../../../core/src/engine/draft.ts";
import { finish, type Steps } from "../../../core/src/table/steps.ts";
import { mergeInSteps } from "./merge-in-steps.ts";
import type { Rows } from "./rows.ts";
import { toBatch } from "./stored-value.ts";
import { declaredTable } from "./table-writes.ts";

const [TABLE_ROWS, ADDED] = [80_000, 9000];

function seats(
  from: number,
  count: number,
  change = (_id: Int32Array, _seat: Int32Array) => {},
): RecordBatch {
  const id = Int32Array.from({ length: count }, (_, i) => from + i);
  const seat = id.slice();
  change(id, seat);
  return tableFromArrays({ id, seat }).batches[0]!;
}

const indexes = [{ name: "bySeat", on: ["seat"], unique: true }];
const definition = { key: ["id"], indexes, retiredColumns: [], retiredIndexes: [] };
const table = declaredTable(seats(0, TABLE_ROWS), definition, "seats");

test("no step adds more than about a thousand rows", () => {
  const steps = mergeInSteps(table, seats(TABLE_ROWS, ADDED), undefined, "seats");
  let count = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) count++;
  expect(step.value.numRows).toBe(TABLE_ROWS + ADDED);
  expect(count).toBeGreaterThanOrEqual(ADDED / 1024);
});

test("a duplicate key is reported before an earlier duplicate value within 8,192 rows, as in all releases", () => {
  const rows = seats(TABLE_ROWS, ADDED, (id, seat) => {
    seat[10] = 3;
    id[5000] = 7;
  });
  expect(() => finish(mergeInSteps(table, rows, undefined, "seats"))).toThrow(
    expect.objectContaining({ code: "KHONSU_CONSTRAINT_VIOLATED", index: "primary key" }),
  );
});

test("TB-7: an upsert may swap unique values between rows of different steps", () => {
  const rows = seats(0, ADDED, (_, seat) => {
    [seat[1500], seat[5000]] = [5000, 1500];
  });
  const merged = toBatch(finish(mergeInSteps(table, rows, "id", "seats")));
  expect([merged.numRows, merged.get(1500)!.seat, merged.get(5000)!.seat]).toEqual([TABLE_ROWS, 5000, 1500]);
});

/** The table after all steps, and how many pauses they allow. */
function drafted(write: (draft: Draft) => Steps<void>): { result: Rows; pauses: number } {
  let pauses = 0;
  const result = finish(
    table.drafting("seats", function* (draft) {
      for (const _ of write(draft)) {
        pauses++;
        yield;
      }
    }),
  );
  return { result, pauses };
}

test("a draft upserts each batch in a step, and checks unique values after the last one", () => {
  const moved = (id: number, seat: number) => seats(id, 1, (_, each) => each.fill(seat));
  const { result, pauses } = drafted((draft) => draft.upserting([moved(1, 2), moved(2, 1)]));
  expect([pauses, result.cellsAt(1, "seats"), table.cellsAt(1, "seats")]).toEqual([2, [1, 2], [1, 1]]);
  expect(() => drafted((draft) => draft.upserting([moved(1, 2)]))).toThrow(
    expect.objectContaining({ code: "KHONSU_CONSTRAINT_VIOLATED", index: "bySeat" }),
  );
});

test("only the result of a draft that appends counts as the table with added rows", () => {
  const added = (write: (draft: Draft) => Steps<void>) =>
    drafted(write)
      .result.addedTo(table)
      ?.map(({ numRows }) => numRows);
  expect(added((draft) => draft.loading(seats(TABLE_ROWS, 3)))).toEqual([3]);
  expect(added((draft) => draft.upserting([seats(TABLE_ROWS - 1, 3)]))).toBeUndefined();
  expect(added((draft) => draft.deleting([seats(0, 3)]))).toBeUndefined();
});
