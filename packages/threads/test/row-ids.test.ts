/** A storage may load a `RowTable` of its own. Later mutations must name rows by the ids that it gave. */
import {
  type CommitTimestamp,
  concatBatches,
  Khonsu,
  type RowsCommitRecord,
  type RowsMutation,
  rowType,
  type Storage,
  type StoredEntry,
} from "@khonsu/core";
import type { RowTable } from "@khonsu/core/values";
import { Float64, Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Item = rowType({ id: new Int32(), price: new Float64() }, { key: "id" });
const CHUNK_PLACES = 1024;
const PLACES = 12_000;

/** Keeps rows by row id. At first the key of a row is its row id, and whole chunks are missing. */
class RowIdStorage implements Storage {
  readonly takesRows = true;
  readonly rows = new Map<number, { id: number; price: number }>();

  constructor() {
    for (let id = 5; id < 11_000; id += id === 3005 ? 6000 : 2) this.rows.set(id, { id, price: 0 });
  }

  load(visit: (entry: StoredEntry) => void): CommitTimestamp {
    const rowsAt = (rowIds: readonly number[]) => Item.toBatch(rowIds.map((rowId) => this.rows.get(rowId)!));
    const table: RowTable = {
      schema: rowsAt([]).schema,
      numRows: this.rows.size,
      keyColumn: "id",
      chunkPlaces: CHUNK_PLACES,
      places: PLACES,
      has: (rowId) => this.rows.has(rowId),
      // It fails without any row.
      rowsAt: (rowIds) => concatBatches(rowIds.map((rowId) => rowsAt([rowId]))),
      chunk: (number) => {
        const first = number * CHUNK_PLACES;
        const rowIds = [...this.rows.keys()].filter((rowId) => Math.floor(rowId / CHUNK_PLACES) === number);
        if (rowIds.length === 0) return undefined;
        const offsets = Array.from({ length: rowIds.at(-1)! - first }, (_, offset) => offset);
        return { number, rows: rowsAt(rowIds), missing: offsets.filter((at) => !this.rows.has(first + at)) };
      },
    };
    const timestamp = 1 as CommitTimestamp;
    visit({ key: "items", timestamp, table, chunks: [rowsAt([...this.rows.keys()])] });
    return timestamp;
  }

  write(commits: readonly RowsCommitRecord[]): void {
    for (const { changes, table } of commits.flatMap(({ mutations }) => mutations as RowsMutation[])) {
      expect(table.chunkPlaces).toBe(CHUNK_PLACES);
      const { changed, addedFrom } = changes!;
      const added = Array.from({ length: table.places - addedFrom }, (_, i) => addedFrom + i);
      for (const rowId of [...changed, ...added]) {
        if (!table.has(rowId)) this.rows.delete(rowId);
        else this.rows.set(rowId, table.rowsAt([rowId]).get(0)!.toJSON() as { id: number; price: number });
      }
    }
  }
}

test.each(["one thread", "the opener", "another member"])(
  "changes by %s keep the row ids",
  async (writer) => {
    const storage = new RowIdStorage();
    const expected = new Map(storage.rows);
    await using opener = await (writer === "one thread" ? Khonsu : SharedKhonsu).open({ storage });
    await using member =
      writer === "another member" ? await SharedKhonsu.join((opener as SharedKhonsu).handle) : undefined;
    const db = member ?? opener;
    await db.transact((tx) => tx.table("items", Item).update(9007, { price: 1 }));
    await db.transact((tx) => tx.table("items", Item).delete(1025));
    await db.transact((tx) => tx.table("items", Item).insert({ id: 6, price: 0 }));
    // The change names the new row by its id, which must be the same in all replicas.
    await db.transact((tx) => tx.table("items", Item).update(6, { price: 2 }));
    expected.set(9007, { id: 9007, price: 1 }).set(PLACES, { id: 6, price: 2 }).delete(1025);
    expect(storage.rows).toEqual(expected);
    expect(await db.transact((tx) => [...tx.table("items", Item).rows()])).toEqual([...expected.values()]);
  },
);
