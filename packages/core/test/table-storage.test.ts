/** Tests the mutations that a storage with row-level support receives, and that a store reopens from them. */
import { Field, Int32, Schema, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { chunksOf } from "../../cluster/src/values/stored-value.ts";
import { type TableRecords, tableOf } from "../../cluster/test/values/table-records.ts";
import type { CommitTimestamp, RowsCommitRecord, RowsMutation, Storage, StoredEntry } from "../src/index.ts";
import { Khonsu, RowCodec, rowType } from "../src/index.ts";
import { BEFORE_ANY } from "../src/isolation/timestamp.ts";
import { inferredKey } from "../src/tables.ts";
import type { RowTable } from "../src/values.ts";

interface Item {
  readonly id: number;
  readonly name: string | null;
}

const items = new RowCodec<Item>(
  new Schema([new Field("id", new Int32(), false), new Field("name", new Utf8(), true)]),
);
const rows = (...ids: number[]) => items.toBatch(ids.map((id) => ({ id, name: `row ${id}` })));
const upsert = (db: Khonsu, ...changed: Item[]) =>
  db.transact((tx) => tx.upsert("t", items.toBatch(changed), { keyColumn: "id" }));
const all = (db: Khonsu) => db.transact((tx) => items.rows(tx.read("t")!));

/**
 * Keeps a table as records: whole writes, and each changed row. From a chunk's third changed row on, it
 * writes the chunk instead.
 */
class RecordStorage implements Storage {
  readonly takesRows = true;
  readonly mutations: RowsCommitRecord["mutations"][number][] = [];
  #records: TableRecords | undefined;
  #last: CommitTimestamp = BEFORE_ANY;

  write(commits: readonly RowsCommitRecord[]): void {
    for (const { timestamp, mutations } of commits) {
      this.#last = timestamp;
      for (const mutation of mutations) {
        this.mutations.push(mutation);
        this.#records = this.#apply(mutation);
      }
    }
  }

  load(visit: (entry: StoredEntry) => void): CommitTimestamp {
    if (this.#records === undefined) return this.#last;
    const table = tableOf(this.#records, "t");
    visit({ key: "t", timestamp: this.#last, chunks: chunksOf(table), table });
    return this.#last;
  }

  #apply(mutation: RowsCommitRecord["mutations"][number]): TableRecords | undefined {
    if (mutation.kind === "delete") return undefined;
    if (mutation.kind === "rows") return this.#change(mutation);
    let places = mutation.kind === "append" ? this.#records!.places : 0;
    const segments = mutation.kind === "append" ? [...this.#records!.segments] : [];
    for (const chunk of mutation.chunks) {
      segments.push({ first: places, rows: chunk });
      places += chunk.numRows;
    }
    return { keyColumn: "id", chunkPlaces: 4096, places, segments, chunks: [], rows: [] };
  }

  #change({ changes, table }: RowsMutation): TableRecords {
    const { keyColumn, chunkPlaces, places } = table;
    const old = changes && this.#records;
    const all = Array.from({ length: Math.ceil(places / chunkPlaces) }, (_, number) => table.chunk(number));
    if (old === undefined) {
      const chunks = all.filter((chunk) => chunk !== undefined);
      return { keyColumn, chunkPlaces, places, segments: [], chunks, rows: [] };
    }
    const changed = new Set([...old.rows.map(({ place }) => place), ...changes!.changed]);
    for (let place = changes!.addedFrom; place < places; place++) changed.add(place);
    if (changed.size > 2)
      return { ...old, chunkPlaces, places, chunks: all.map((chunk) => chunk!), rows: [] };
    return { ...old, chunkPlaces, places, rows: Array.from(changed, (place) => rowAt(table, place)) };
  }
}

function rowAt(table: RowTable, place: number) {
  return { place, row: table.has(place) ? table.rowsAt([place]) : undefined };
}

test("a storage with row-level support receives the changed rows and returns them on load", async () => {
  const storage = new RecordStorage();
  let db = await Khonsu.open({ storage });
  await db.transact((tx) => tx.write("t", rows(1, 2, 3)));
  await db.transact((tx) => tx.append("t", rows(4)));
  await upsert(db, { id: 2, name: "changed" });
  await upsert(db, { id: 5, name: null });
  expect(storage.mutations.map(({ kind }) => kind)).toEqual(["put", "append", "rows", "rows"]);
  expect(storage.mutations[2]).toMatchObject({ changes: { changed: [1], addedFrom: 4 } });
  expect(storage.mutations[3]).toMatchObject({ changes: { changed: [], addedFrom: 4 } });

  const expected = await all(db);
  expect(expected.map(({ name }) => name)).toEqual(["row 1", "changed", "row 3", "row 4", null]);
  for (const id of [3, 6, 1, 7]) {
    await db.close();
    db = await Khonsu.open({ storage });
    expect(await all(db)).toEqual(expected);
    await upsert(db, { id, name: "again" });
    const at = expected.findIndex((row) => row.id === id);
    expected.splice(at < 0 ? expected.length : at, 1, { id, name: "again" });
    expect(await all(db)).toEqual(expected);
  }
  expect(storage.mutations.slice(2).every((mutation) => mutation.kind === "rows" && mutation.changes)).toBe(
    true,
  );
});

test("another key column changes the row ids, so the storage gets the whole table", async () => {
  const storage = new RecordStorage();
  await using db = await Khonsu.open({ storage });
  await db.transact((tx) => tx.write("t", rows(1, 2, 3)));
  await upsert(db, { id: 2, name: "b" });
  await db.transact((tx) => tx.upsert("t", rows(3), { keyColumn: "name" }));
  expect(storage.mutations[2]).toMatchObject({ kind: "rows", changes: undefined });
  expect((storage.mutations[2] as RowsMutation).table.keyColumn).toBe(inferredKey("name"));
  expect(tableOf({ ...recordsOf(storage), rows: [] }, "t").numRows).toBe(3);
});

test.each([
  ["a working key", "name", "b", true],
  ["a working key with a null", "name", null, false],
  ["an inferred key", inferredKey("name"), "b", false],
])("TB-34: a table that was stored with %s opens whole", async (_, keyColumn, name, isDeclared) => {
  const stored = [
    { id: 1, name: "a" },
    { id: 2, name },
  ];
  const segments = [{ first: 0, rows: items.toBatch(stored) }];
  const table = tableOf({ keyColumn, chunkPlaces: 4096, places: 2, segments, chunks: [], rows: [] }, "t");
  const load = (visit: (entry: StoredEntry) => void) => {
    visit({ key: "t", timestamp: 1 as CommitTimestamp, chunks: chunksOf(table), table });
    return 1 as CommitTimestamp;
  };
  await using db = await Khonsu.open({ storage: { takesRows: true, write: () => {}, load } });
  expect(await all(db)).toEqual(stored);
  const key = isDeclared ? ["name"] : [];
  expect(await db.transact((tx) => tx.describeTable("t"))).toMatchObject({ isDeclared, key });
  await db.transact((tx) => tx.write("t", items.toBatch(stored)));
  await db.transact((tx) => tx.upsert("t", items.toBatch([{ id: 1, name: "c" }])));
  expect(await all(db)).toHaveLength(isDeclared ? 3 : 2);
});

test("a storage without definitions takes the rows of a row type that has only a key", async () => {
  await using db = await Khonsu.open({ storage: new RecordStorage() });
  const columns = { id: new Int32(), name: new Utf8() };
  const insert = (name: string, key: readonly ("id" | "name")[]) =>
    db.transact((tx) => tx.table(name, rowType(columns, { key })).insert({ id: 1, name: "a" }));
  await insert("t", ["name"]);
  await expect(insert("u", ["id", "name"])).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
});

function recordsOf(storage: RecordStorage): TableRecords {
  const { table } = storage.mutations.at(-1) as RowsMutation;
  const { keyColumn, chunkPlaces, places } = table;
  return { keyColumn, chunkPlaces, places, segments: [], chunks: [table.chunk(0)!], rows: [] };
}

test("rows that are changed and appended in one transaction are written without the rest of the table", async () => {
  const storage = new RecordStorage();
  await using db = await Khonsu.open({ storage });
  await db.transact((tx) => tx.write("t", rows(1, 2, 3)));
  await upsert(db, { id: 2, name: "b" });
  await db.transact((tx) => {
    tx.upsert("t", items.toBatch([{ id: 3, name: "c" }]), { keyColumn: "id" });
    tx.append("t", rows(4));
    tx.upsert("t", items.toBatch([{ id: 4, name: "d" }]), { keyColumn: "id" });
    tx.upsert("t", items.toBatch([{ id: 1, name: "a" }]), { keyColumn: "id" });
  });
  expect(storage.mutations.at(-1)).toMatchObject({ changes: { changed: [2, 0], addedFrom: 3 } });
  expect((await all(db)).map(({ name }) => name)).toEqual(["a", "b", "c", "d"]);
});
