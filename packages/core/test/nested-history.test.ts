/** The history of a table keeps large nested cells as bytes, and views still read them (RW-16). */
import { Float64, Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { HistorySegment } from "../src/engine/undo/table-history.ts";
import { Khonsu, list, rowType, struct } from "../src/index.ts";

const Track = rowType({ id: new Int32(), points: list(struct({ x: new Float64() })) }, { key: "id" });
const track = (id: number, start: number) => ({
  id,
  points: Array.from({ length: 300 }, (_, i) => ({ x: start + i + 0.5 })),
});

test.each([true, false])("a late watch reads old lists; beside a snapshot: %s", async (hasSnapshot) => {
  await using db = await Khonsu.open();
  await db.transact((tx) => tx.defineTable("t", Track));
  using _reader = hasSnapshot ? db.begin({ readOnly: true }) : undefined;
  const events = db.watch({ key: "t" })[Symbol.asyncIterator]();
  using addCommit = vi.spyOn(HistorySegment.prototype, "addCommit");
  for (const start of [0, 1000]) await db.transact((tx) => tx.table("t", Track).upsert(track(7, start)));
  await db.transact((tx) => tx.table("t", Track).delete(7));
  for (const rows of [[track(7, 0)], [track(7, 1000)], []])
    expect(Track.rows((await events.next()).value!.changes[0]!.batch!)).toEqual(rows);
  const segment = addCommit.mock.contexts.at(-1) as HistorySegment;
  const lists = () => segment.oldRowsOf(0, segment.commits).map(({ cells }) => cells[1]);
  expect(new Set([...lists(), ...lists()]).size, "each call decodes both lists").toBe(4);
});
