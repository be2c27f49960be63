/** A member that joins takes the images of the indexes, and builds none (TH-7). */
import { rowType } from "@khonsu/core";
import { RowStore } from "@khonsu/core/internal";
import { Int32, Utf8 } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Item = rowType(
  { id: new Utf8(), code: new Int32(), shelf: new Int32() },
  { key: "id", indexes: { byCode: { on: ["code"], unique: true }, byShelf: { on: ["shelf"] } } },
);
const item = (n: number) => ({ id: `item ${n}`, code: -n, shelf: n % 100 });

test.each([10, 20_000])(
  "a member that joins uses and changes the indexes of %i rows without a build",
  async (count) => {
    await using opener = await SharedKhonsu.open();
    await opener.transact((tx) => {
      tx.defineTable("items", Item);
      tx.append("items", Item.toBatch(Array.from({ length: count }, (_, n) => item(n))));
    });
    await opener.transact((tx) => tx.table("items", Item).delete("item 3"));
    await using joined = await SharedKhonsu.join(opener.handle);
    // Every build begins with this list.
    const builds = vi.spyOn(RowStore.prototype, "listingRowIds");
    onTestFinished(() => builds.mockRestore());
    await joined.transact((tx) => tx.table("items", Item).insert(item(100_003)));
    const readIn = (db: SharedKhonsu) =>
      db.transact((tx) => {
        const items = tx.table("items", Item);
        const shelf = items.by("byShelf").page({ prefix: [3], limit: 1000 }).rows;
        return [items.get("item 3"), items.get("item 7"), items.by("byCode").get(-100_003), shelf];
      });
    const found = await readIn(joined);
    expect(found.slice(0, 3)).toEqual([undefined, item(7), item(100_003)]);
    expect(found[3]).toHaveLength(Math.ceil(count / 100));
    expect(found).toEqual(await readIn(opener));
    expect(builds).not.toHaveBeenCalled();
  },
);
