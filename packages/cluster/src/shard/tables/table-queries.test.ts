/** Tests the conflicts of index ranges, which must not depend on where a replica has copied a table. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeQuery, encodeTableChange } from "@khonsu/core/tables";
import { Int32, Table, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { change, range, restored, TableLog } from "../../../test/table-log.ts";
import { LATEST_VERSION } from "../feature-versions.ts";
import { isRangeOutdated } from "./table-queries.ts";

const seats = (ids: readonly number[], seat: number) =>
  new Table({
    id: vectorFromArray([...ids], new Int32()),
    seat: vectorFromArray(
      ids.map(() => seat),
      new Int32(),
    ),
  }).batches[0]!;

test("TB-8: a row that has passed through a range outdates it, also across a copy of the table", () => {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  const indexes = [{ name: "bySeat", on: ["seat"], unique: false }];
  const define = encodeTableChange({ kind: "define", schema: seats([0], 0).schema, key: ["id"], indexes });
  log.commit({ kind: "merge", steps: [{ ...define, keyColumn: undefined }] });
  const times = [log.machine.clock];
  // Commit n moves its rows to seat n. The third has so many that they are added to a copy.
  for (const [seat, ids] of [[1], [1], range(10, 5000), [1], [2]].entries()) {
    log.commit(change(seats(ids, seat)));
    times.push(log.machine.clock);
  }
  // It is applied to the table, but is no version.
  log.prepare(change(seats([2], 5)));
  for (const { versions } of [log.machine, restored(log.machine)]) {
    const outdatedSince = (since: CommitTimestamp) =>
      range(0, 6).filter((seat) => {
        const [low, high] = [false, true].map((isAfter) => ({ values: [seat], isAfter }));
        const query = encodeQuery({ index: "bySeat", low: low!, high: high!, isReverse: false, limit: 1 });
        return isRangeOutdated(versions, "table", query, since);
      });
    expect(times.map(outdatedSince)).toEqual([
      [0, 1, 2, 3, 4],
      [0, 1, 2, 3, 4],
      [1, 2, 3, 4],
      [1, 3, 4],
      [4],
      [],
    ]);
  }
});
