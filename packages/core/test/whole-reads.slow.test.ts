/** A whole read after a few changes converts and copies little more than those. */
import {
  Bool,
  Dictionary,
  Field,
  Int32,
  LargeUtf8,
  List,
  makeVector,
  RecordBatch,
  Struct,
  Table,
  tableFromIPC,
  tableToIPC,
  Utf8,
  Utf8View,
  vectorFromArray,
} from "apache-arrow";
import { expect, test, vi } from "vitest";
import { buildSliced } from "../../testkit/src/values/build-data.ts";
import { randomModels } from "../../testkit/src/values/models.ts";
import { Random } from "../../testkit/src/values/random.ts";
import { describeRows } from "../../testkit/src/values/read-models.ts";
import { TYPE_CASES } from "../../testkit/src/values/types.ts";
import { copyBits, isBitSet } from "../src/arrow/bitmap.ts";
import { concatBatches } from "../src/arrow/concat.ts";
import { copyBytes } from "../src/arrow/copy-buffers.ts";
import { ChunkColumn } from "../src/engine/rows/column.ts";
import { PatchedColumn } from "../src/engine/rows/patched-column.ts";
import { RowStore } from "../src/engine/rows/row-store.ts";
import { Khonsu, optional, rowType } from "../src/index.ts";

const LONG = "x".repeat(1000);
const KINDS = {
  text: [new Utf8(), (n: number) => `${n}`],
  "long text": [new Utf8(), (n: number) => LONG + n],
  "large text": [new LargeUtf8(), (n: number) => `${n}`],
  boolean: [new Bool(), (n: number) => n % 3 === 0],
  list: [new List(new Field("item", new Int32(), true)), (n: number) => [n, 1]],
  struct: [new Struct([new Field("a", new Utf8(), true)]), (n: number) => ({ a: `${n}` })],
} as const;
type Kind = keyof typeof KINDS;

/** A table of two chunks that has been read whole, and its model. */
async function fill(db: Khonsu, kind: Kind) {
  const [type, make] = KINDS[kind];
  const Item = rowType({ id: new Int32(), value: optional(type) }, { key: "id" });
  const rows = Array.from({ length: 4200 }, (_, id) => ({
    id,
    value: (id % 7 === 6 ? null : make(id)) as never,
  }));
  const read = () => db.transact((tx) => tx.readTable("t")!.batches);
  const put = (id: number, n: number) => {
    rows[id] = { id, value: make(n) as never };
    return db.transact((tx) => tx.table("t", Item).upsert(rows[id]!));
  };
  const check = async () => expect((await read()).flatMap((batch) => [...Item.rows(batch)])).toEqual(rows);
  await db.transact((tx) => tx.write("t", Item.toBatch(rows)));
  await put(0, 1);
  await read();
  return { read, put, check };
}

test.each(Object.keys(KINDS) as Kind[])("a %s column is converted only after many writes", async (kind) => {
  await using db = await Khonsu.open();
  const { put, check } = await fill(db, kind);
  using copy = vi.spyOn(ChunkColumn.prototype, "copy");
  for (const [n, id] of [4095, 7, 7, 8, 4200].entries()) await put(id, n);
  await check();
  expect(copy).not.toHaveBeenCalled();
  for (let n = 0; n < 200; n++) await put(4100 + (n >> 2), n);
  await check();
});

test.each(["text", "long text", "boolean", "list", "struct"] as const)(
  "a whole read copies a changed %s column once, also among deleted and restored rows",
  (kind) => {
    const [type, make] = KINDS[kind];
    const Item = rowType({ id: new Int32(), value: optional(type) }, { key: "id" });
    const itemOf = (id: number, n: number) => ({ id, value: (n % 7 === 6 ? null : make(n)) as never });
    const items = Array.from({ length: 4200 }, (_, id) => itemOf(id, id));
    const rows = RowStore.over(Item.toBatch(items));
    const deleted = new Set<number>();
    const random = new Random(1);
    rows.convertColumns();
    using toArrow = vi.spyOn(PatchedColumn.prototype, "toArrow");
    for (let round = 0; round < 8; round++) {
      for (let n = 0; n < 30; n++) {
        const id = 4080 + random.below(32);
        items[id] = itemOf(id, n);
        if (round > 0 && n % 3 === 0) deleted.add(id);
        else deleted.delete(id);
        rows.restore(id, deleted.has(id) ? undefined : rows.cellsOf(Item.toBatch([items[id]]), 0));
      }
      const batches = round % 2 === 0 ? [rows.toBatch()] : rows.batches();
      expect(batches.flatMap((batch) => [...Item.rows(batch)])).toEqual(
        items.filter(({ id }) => !deleted.has(id)),
      );
    }
    expect(toArrow).not.toHaveBeenCalled();
  },
);

test("wide rows around a changed one are not copied", async () => {
  await using db = await Khonsu.open();
  const { read, put } = await fill(db, "long text");
  const [before] = await read();
  await put(100, 0);
  const shared = (await read()).filter(
    ({ data }) => data.children[1]!.values === before!.data.children[1]!.values,
  );
  expect(shared.map(({ numRows }) => numRows)).toEqual([100, 3995]);
});

test("a read makes only the slices that have changed", async () => {
  await using db = await Khonsu.open();
  const { read, put, check } = await fill(db, "long text");
  await put(100, 0);
  const before = await read();
  await put(100, 1);
  expect((await read()).filter((batch) => !before.includes(batch)).map(({ numRows }) => numRows)).toEqual([
    1,
  ]);
  await check();
});

test("an older snapshot shares the slices that no later commit has changed", async () => {
  await using db = await Khonsu.open();
  const { read, put, check } = await fill(db, "long text");
  using reader = db.begin({ readOnly: true });
  await put(100, 0);
  const newest = await read();
  const own = reader.readTable("t")!.batches.filter((batch) => !newest.includes(batch));
  expect(own.map((batch) => [...batch.getChild("value")!])).toEqual([[LONG + 100]]);
  await check();
});

test("each chunk over one batch has its own nulls", () => {
  const cells = Array.from({ length: 4200 }, (_, row) => (row % 7 === 0 ? null : row));
  const rows = RowStore.over(new RecordBatch({ n: vectorFromArray(cells, new Int32()).data[0]! }));
  expect(cells.map((_, rowId) => rows.cell(rowId, 0))).toEqual(cells);
});

test("a chunk in many slices is copied once they have cost as much", () => {
  const Item = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
  const rows = RowStore.over(Item.toBatch(Array.from({ length: 800 }, (_, id) => ({ id, text: LONG }))));
  for (let rowId = 0; rowId < 800; rowId += 20) rows.delete(rowId);
  const counts = [1, 2, 3, 4].map((id) => {
    rows.update(1, [id]);
    return rows.batchesToScan().length;
  });
  expect(counts).toEqual([40, 40, 1, 1]);
});

test("a chunk does not stay in slices while only other chunks change", async () => {
  await using db = await Khonsu.open();
  const { read, put, check } = await fill(db, "long text");
  const slicesOfFirst = async () =>
    (await read()).filter((batch) => batch.getChild("id")!.get(0) < 4096).length;
  for (let id = 100; id <= 2000; id += 100) await put(id, 0);
  expect(await slicesOfFirst()).toBeGreaterThan(40);
  for (let n = 0; n < 60; n++) await put(4199, n).then(read);
  expect(await slicesOfFirst()).toBe(1);
  await check();
});

test("a read copies at most one chunk that has not changed", () => {
  const Item = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
  const items = Array.from({ length: 120 }, (_, id) => ({ id, text: LONG }));
  const rowIds = items.map(({ id }) => 4096 * Math.floor(id / 40) + (id % 40));
  const rows = RowStore.over(Item.toBatch(items), rowIds);
  for (const rowId of rowIds) if ((rowId % 4096) % 15 === 5) rows.delete(rowId);
  expect(rows.batchesToScan()).toHaveLength(12);
  const copy = rows.copy();
  expect(Array.from({ length: 4 }, () => rows.batchesToScan().length)).toEqual([9, 6, 3, 3]);
  expect(Array.from({ length: 7 }, () => copy.batchesToScan().length)).toEqual([12, 12, 12, 12, 12, 12, 9]);
});

test("a chunk with a dictionary converts its other columns once", () => {
  const Item = rowType(
    { id: new Int32(), kind: new Dictionary(new Utf8(), new Int32()), value: KINDS.list[0] },
    { key: "id" },
  );
  const batch = Item.toBatch([{ id: 0, kind: "a", value: [1] }]);
  const rows = new RowStore(batch);
  rows.insert(0, rows.cellsOf(batch, 0));
  using toArrow = vi.spyOn(ChunkColumn.prototype, "toArrow");
  for (let n = 0; n < 3; n++) expect(Item.rows(rows.batchOfChunk(rows.chunkOf(0)))).toEqual(Item.rows(batch));
  expect(toArrow).toHaveBeenCalledOnce();
});

test.each(TYPE_CASES)("apache-arrow writes the chunks of $name like one batch", ({ make }) => {
  const [type, random] = [make(), new Random(1)];
  const value = buildSliced(
    type,
    randomModels(type, 30, random),
    random,
    Array(4200).fill(randomModels(type, 1, random)[0]),
  );
  const batch = new RecordBatch({ id: makeVector(new Int32Array(30)).data[0]!, value });
  const rows = RowStore.over(
    batch,
    Array.from({ length: 30 }, (_, row) => 400 * row),
  );
  rows.update(0, [0]);
  const throughIpc = (batches: readonly RecordBatch[]) =>
    tableFromIPC(tableToIPC(new Table([...batches]))).batches.flatMap(describeRows);
  expect(throughIpc(rows.batchesToScan())).toEqual(
    throughIpc([concatBatches([batch.slice(0, 1), batch.slice(1)])]),
  );
});

test("a chunk of views shares their bytes, and takes only its own into a stream", () => {
  const Note = rowType({ id: new Int32(), text: optional(new Utf8View()) }, { key: "id" });
  const notes = Array.from({ length: 4200 }, (_, id) => ({
    id,
    text: [null, "short", LONG + id][id % 3] ?? null,
  }));
  const batch = Note.toBatch(notes);
  const rows = RowStore.over(batch);
  for (let rowId = 0; rowId < 4096; rowId++) rows.delete(rowId);
  const bytesOf = ({ data }: RecordBatch) => data.children[1]!.variadicBuffers.at(-1)!.buffer;
  expect(bytesOf(rows.toBatch()) === bytesOf(batch)).toBe(true);
  const stream = tableToIPC(new Table(rows.toBatch()));
  expect(stream.length).toBeLessThan(50_000);
  expect(Note.rows(tableFromIPC(stream).batches[0]!)).toEqual(notes.slice(4096));
});

test("a chunk does not take the bitmaps of the whole table into a stream", () => {
  const flag = vectorFromArray(Array.from({ length: 100_000 }, (_, row) => row % 3 > 0 || null)).data[0]!;
  const rows = RowStore.over(new RecordBatch({ flag }));
  rows.update(0, [1]);
  expect(tableToIPC(new Table([...rows.batchesToScan()])).length).toBeLessThan(40_000);
});

test("bits are copied between any two positions", () => {
  const source = Uint8Array.of(0xb5, 0x6e, 0xd3, 0x9a, 0xff);
  const bitsOf = (bitAt: (bit: number) => boolean) =>
    Array.from({ length: 48 }, (_, bit) => bitAt(bit)).join();
  for (let from = 0; from < 10; from++)
    for (let to = 0; to < 10; to++)
      for (let count = 0; from + count <= 40 && to + count <= 48; count++) {
        const target = new Uint8Array(6);
        copyBits(source, from, target, to, count);
        expect(bitsOf((bit) => isBitSet(target, bit))).toBe(
          bitsOf((bit) => bit >= to && bit < to + count && isBitSet(source, bit - to + from)),
        );
      }
});

test("a source that is too short leaves no old memory in the copy", () => {
  using allocate = vi.spyOn(Buffer, "allocUnsafeSlow").mockImplementation((size) => Buffer.alloc(size, 9));
  const rows = { sources: [undefined as never], ranges: [{ source: 0, start: 0, length: 2 ** 16 }] };
  expect(new Set(copyBytes(rows, () => new Uint8Array(100).fill(1), 1))).toEqual(new Set([1, 0]));
  expect(allocate).toHaveBeenCalledOnce();
});
