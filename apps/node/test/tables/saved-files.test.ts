/** Files as spreadsheets and people save them, loaded into tables with a key. */
import { join } from "node:path";
import { rowType, serial, withDefault } from "@khonsu/core";
import { writeBatches } from "@khonsu/files";
import { Int32, tableFromArrays, Utf8 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { file, folder } from "../../../../packages/files/test/folder.ts";
import { workbook } from "../../../../packages/files/test/workbook.ts";
import type { LoadHow } from "../../src/client/tables/load-table.ts";
import { runImport } from "../../src/client/transfer/run-import.ts";
import { inEachStore, QUIET, refusalOf } from "./loading-stores.ts";

const COLUMNS = { shop: new Utf8(), id: new Int32(), cents: new Int32() };
const key = ["shop", "id"] as const;
const TYPES = {
  ordinary: rowType(COLUMNS, { key }),
  ruled: rowType({ ...COLUMNS, id: serial() }, { key, checks: { positive: ["cents", ">", 0] } }),
  partitioned: rowType(COLUMNS, { key, partitionBy: ["shop"], partitions: 2 }),
};
const MODES: [string, LoadHow][] = [
  ["replaces", {}],
  ["appends", { append: true }],
  ["upserts", { upsert: true }],
  ["streams", { append: true, isReadOnce: true }],
  ["declares", { primaryKey: key }],
  ["declares and upserts", { primaryKey: ["SHOP", "ID"], upsert: true }],
];
const UNTIDY = ',,\nSHOP,Id,CENTS\n,,\nLyon,7,250\n , ,\n"","",""\nOslo,7,700\n,,,,\n';
const CLEAN = ["Lyon,7,250", "Oslo,7,700"];

async function columnar(name: string, ids: number[], id = "ID"): Promise<string> {
  const path = join(folder(), name);
  const columns = { SHOP: ["Lyon", "Oslo"], [id]: Float64Array.from(ids), Cents: Int32Array.of(250, 700) };
  await writeBatches(path, tableFromArrays(columns).batches);
  return path;
}

inEachStore((it) => {
  const define = (kind: keyof typeof TYPES) =>
    it.store.transact((tx) => tx.defineTable("orders", TYPES[kind]));
  const orders = () => it.rows("orders", ["shop", "id", "cents"]);

  describe.each(Object.keys(TYPES) as (keyof typeof TYPES)[])("a table that is %s", (kind) => {
    test.each(MODES)("gets the rows of a clean file from a load that %s", async (_, how) => {
      await define(kind);
      await it.put("orders", UNTIDY, how);
      expect(await orders()).toEqual(CLEAN);
    });

    test.each(MODES)("names the lines of a null and a duplicate key in a load that %s", async (_, how) => {
      await define(kind);
      const put = (row: string) =>
        refusalOf(it.put("orders", `shop,id,cents\nLyon,1,2\n,,\n"O\nslo",1,2\n${row}`, how));
      const [total, twice] = [await put("Total,,4"), await put("Lyon,1,3")];
      expect(total).toContain("in.csv, line 6");
      expect(twice).toMatch(/in.csv, line 2 and in.csv, line 6/);
      expect(total + twice).not.toContain("--");
    });
  });

  test.each<[string, () => string[] | Promise<string[]>, LoadHow?]>([
    ["TSV", () => [file("in.tsv", UNTIDY.replaceAll(",", "\t"))]],
    [
      "a workbook",
      () => [
        workbook({ A: [["SHOP", "ID", "cents"], ["Lyon", 7, 250], ["", "", ""], [], ["Oslo", 7, 700]] }),
      ],
    ],
    [
      "JSON",
      () => [file("in.json", '[{"SHOP":"Lyon","ID":7,"cents":250},{"SHOP":"Oslo","ID":7,"cents":700}]')],
    ],
    ["Parquet", async () => [await columnar("in.parquet", [7, 7])]],
    ["Arrow", async () => [await columnar("in.arrow", [7, 7])]],
    [
      "files in different cases",
      () => [folder({ "a.csv": "SHOP,ID,cents\nLyon,7,250\n,,", "b.csv": "shop,Id,Cents\nOslo,7,700" })],
    ],
    [
      "folder names",
      () => [folder({ "SHOP=Lyon/a.csv": "ID,cents\n7,250\n,", "Shop=Oslo/a.csv": "id,cents\n7,700" })],
    ],
    ["--schema", () => [file("in.csv", UNTIDY)], { schema: "SHOP: utf8, ID: int32 not null, cents: int32" }],
  ])("the ids in %s are not taken for omitted", async (_, paths, how = {}) => {
    await define("ruled");
    await it.load("orders", await paths(), { ...how, upsert: true });
    expect(await orders()).toEqual(CLEAN);
  });

  test("a script and an import under a prefix read such a file too", async () => {
    await define("ruled");
    const path = file("in.csv", UNTIDY);
    await it.txn(`put orders @${path}\nupsert orders @${path}`);
    expect(await orders()).toEqual(CLEAN);
    await runImport(it.store, path, { prefix: "by/", by: "shop", rows: 10, exists: "fail" }, QUIET);
    expect(await it.rows("by/Oslo")).toEqual(["Oslo,7,700"]);
  });

  test("a new table gets the spelling of --primary-key, and an upsert that of its key column", async () => {
    await it.put("declared", UNTIDY, { primaryKey: key });
    expect(await it.rows("declared", ["shop", "id", "CENTS"])).toEqual(CLEAN);
    await it.put("plain", "id,n\n1,1");
    await it.put("plain", "ID,N\n,\n1,2", { upsert: true });
    expect(await it.rows("plain")).toEqual(["1,2"]);
  });

  test("separators do not become a row with a generated key and defaults", async () => {
    const columns = { id: serial(), state: withDefault(new Utf8(), "new") };
    await it.store.transact((tx) => tx.defineTable("notes", rowType(columns, { key: "id" })));
    await it.sql("alter table notes add column a text", "alter table notes add column b text");
    await it.put("notes", "a,b\nx,y\n,\n", { append: true });
    await it.put("notes", "a\n\nz\n\n", { append: true });
    expect(await it.rows("notes", ["a"])).toEqual(["x", "z"]);
  });

  test("a table without a key keeps its row of nulls, and a key of text may be empty", async () => {
    await it.sql("create table indexed (a int, b text)", "create index on indexed (a)");
    for (const name of ["plain", "indexed"]) {
      await it.put(name, "a,b\n1,x\n,\n");
      await it.put(name, "A,B\n,\n", { append: true });
      expect(await it.rows(name, ["a", "b"])).toEqual([",", ",", "1,x"]);
    }
    await it.sql("create table words (word text primary key, n int)");
    await it.put("words", 'word,n\n"",\n,\na,1\n');
    expect(await it.rows("words")).toEqual([",", "a,1"]);
    await it.put("words", '"word","n"\n"",""\n"a","1"\n');
    expect(await it.rows("words")).toEqual(["a,1"]);
  });

  test("names that differ only in case are ambiguous, unless they match exactly", async () => {
    await define("ruled");
    for (const header of ["id,ID", "Id,ID"])
      expect(await refusalOf(it.put("orders", `shop,${header},cents\nLyon,1,,2`))).toContain(
        "differ only in case",
      );
    await it.put("both", "id,ID\n1,2", { primaryKey: ["id"] });
    await it.put("both", "ID,id\n4,3", { append: true });
    expect(await it.rows("both")).toEqual(["1,2", "3,4"]);
    expect(await refusalOf(it.put("both", "Id\n5", { append: true }))).toContain('"Id" is ambiguous');
  });

  test.each<[string, string, string]>([
    ["a check", "id,shop,n\n8,1,1\n9,1,-1", "in.csv, line 3"],
    ["a check, without ids", "shop,n\n1,1\n1,-1", "in.csv, line 3"],
    ["a reference", "shop,n\n1,1\n,1\n5,1", "in.csv, line 4"],
    ["a stored key", "id,n\n8,1\n1,1", "in.csv, line 3"],
    ["a unique index", "code,n\nb,1\nc,1\na,1", "in.csv, line 4"],
    ["a type", "n\n1\nmany", "in.csv, line 3"],
    ["a UUID", "n,token\n1,\n2,abc", "in.csv, line 3"],
    ["an unknown column", "n,size\n1,1", 'are "n", "size"'],
    ["a missing column", "shop,code\n1,b", 'are "shop", "code"'],
    ["the number of cells", "shop,n\n1,1\n1,1\n1,1,1", "in.csv, line 4"],
  ])("a refusal because of %s says where, and names no flag", async (_, csv, location) => {
    await it.sql(
      "create table shops (id int primary key)",
      `create table sales (id serial primary key, shop int references shops, n int not null check (n > 0),
        code text unique, token uuid)`,
      "insert into shops values (1)",
      "insert into sales (n, code) values (1, 'a')",
    );
    for (const work of [
      it.put("sales", csv, { append: true }),
      it.txn(`append sales @${file("in.csv", csv)}`),
    ].map(refusalOf)) {
      expect(await work).toContain(location);
      if (!csv.endsWith("1,1,1")) expect(await work).not.toContain("--");
    }
  });

  test("a refusal names the file among several, and the row where there are no lines", async () => {
    await define("ordinary");
    const files = folder({
      "a.csv": "shop,id,cents\nLyon,1,1",
      "b.csv": "shop,id,cents\nOslo,1,1\nLyon,1,1",
    });
    expect(await refusalOf(it.load("orders", [files]))).toContain("a.csv, line 2 and b.csv, line 3");
    const parquet = await columnar("in.parquet", [1, 1.5]);
    expect(await refusalOf(it.load("orders", [parquet]))).toContain("in.parquet, row 2");
    const json = file("in.json", '[{"id":1},{"id":2},{"id":null}]');
    expect(await refusalOf(it.load("new", [json], { primaryKey: ["id"] }))).toContain("line 1, row 3");
  });

  test("a flag that the file does not suit is refused with its columns or the line", async () => {
    const index = [{ name: "c", on: ["c"] }];
    expect(await refusalOf(it.put("new", "a,b\nx,y", { primaryKey: ["a"], index }))).toMatch(/are "a", "b"$/);
    const files = folder({ "a.csv": "shop,n\nx,1\nx,2\nx,3", "b.csv": "shop,n\nx,4\n\nx,5\n,6" });
    const split = runImport(it.store, files, { prefix: "by/", by: "shop", rows: 2, exists: "fail" }, QUIET);
    expect(await refusalOf(split)).toContain("b.csv, line 5");
  });

  test("an import under a prefix names the line that one of its tables refuses", async () => {
    await it.store.transact((tx) => tx.defineTable("by/Oslo", TYPES.ruled));
    const path = file("in.csv", "shop,id,cents\nOslo,1,1\nLyon,2,0\nOslo,3,1\nLyon,4,0\nOslo,4,0");
    const split = runImport(it.store, path, { prefix: "by/", by: "shop", rows: 3, exists: "append" }, QUIET);
    expect(await refusalOf(split)).toContain("in.csv, line 6");
  });

  test("--key-column is suggested only for a table without a primary key", async () => {
    await define("ordinary");
    const declared = await refusalOf(it.put("orders", "shop,cents\nLyon,1", { upsert: true }));
    expect(declared).toMatch(/are "shop", "cents"$/);
    expect(await refusalOf(it.put("new", "a,b\nx,y", { primaryKey: ["id"] }))).toMatch(/are "a", "b"$/);
    await it.put("plain", "id,n\n1,1");
    expect(await refusalOf(it.put("plain", "id,n\n2,1\n2,2", { upsert: true }))).toMatch(
      /line 3.*--key-column/,
    );
  });
});
