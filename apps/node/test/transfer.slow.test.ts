/**
 * Imports and exports keep every row exactly once, even if they are killed in between. Most tests use an
 * embedded store in this process, one uses separate processes.
 */

import { createHash } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { Khonsu, type TransactionContext } from "@khonsu/core";
import { encodeBatches } from "@khonsu/core/values";
import { readWhole } from "@khonsu/files";
import { batchOfRows, type PlainRow, parseSchema, rowsOf } from "@khonsu/files/values";
import { type RecordBatch, RecordBatchFileWriter, Schema } from "apache-arrow";
import * as fc from "fast-check";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";
import { clientOf } from "../src/client/embedded-store.ts";
import type { ClientTransactOptions, StoreClient } from "../src/client/store-client.ts";
import { backUp } from "../src/client/transfer/backup.ts";
import { exportToDirectory } from "../src/client/transfer/export-directory.ts";
import { exportToFile } from "../src/client/transfer/export-file.ts";
import { runImport } from "../src/client/transfer/run-import.ts";
import { createProgress } from "../src/progress.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { runKhonsuWith } from "./run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-transfer-");
afterAll(() => directory[Symbol.dispose]());
const place = (name: string) => join(directory.path, name);
const quiet = createProgress(true);
const OPTIONS = { prefix: "p/", rows: 10, exists: "fail" } as const;

let db: Khonsu;
let store: StoreClient;
beforeEach(async () => {
  db = await Khonsu.open();
  store = clientOf(db);
});

/**
 * A client that fails at its n-th transaction, either before it runs or after its commit, so that the caller
 * does not learn of it.
 */
function failing(at: number, when: "before" | "after", code: string): StoreClient {
  let count = 0;
  const fail = () => Object.assign(new Error("the connection is gone"), { code });
  return {
    ...store,
    async transact<R>(
      body: (tx: TransactionContext) => R | Promise<R>,
      options?: ClientTransactOptions,
    ): Promise<R> {
      const isLast = ++count === at;
      if (isLast && when === "before") throw fail();
      const result = await store.transact(body, options);
      if (isLast) throw fail();
      return result;
    },
  };
}

function csv(name: string, rows: readonly PlainRow[]): string {
  const names = Object.keys(rows[0]!);
  const lines = rows.map((row) => names.map((column) => row[column]).join(","));
  writeFileSync(place(name), `${names.join(",")}\n${lines.join("\n")}\n`);
  return place(name);
}

const flights = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ id: i, city: ["Basel", "Oslo", "Ghent"][(i * i) % 3]! }));

async function stored(prefix = ""): Promise<Record<string, PlainRow[]>> {
  return db.transact((tx) =>
    Object.fromEntries([...tx.scan({ prefix })].map(([key, batch]) => [key, [...rowsOf(batch)]])),
  );
}

const plain = (rows: readonly PlainRow[]) => rows.map((row) => ({ ...row, id: BigInt(Number(row.id)) }));

test("a file is split into parts of the given size, with keys in row order, and leaves no progress note", async () => {
  const rows = flights(25);
  const result = await runImport(store, csv("a.csv", rows), OPTIONS, quiet);
  expect(result).toEqual({ rows: 25, keys: 3, skipped: 0 });
  const found = await stored();
  expect(Object.keys(found)).toEqual(["p/00000000", "p/00000001", "p/00000002"]);
  expect(Object.values(found).flat()).toEqual(plain(rows));
});

test("a pattern's files become one table, whose types fit all of them", async () => {
  csv("many-1.csv", [{ id: 1, km: 2, note: "" }]);
  csv("many-2.csv", [{ id: 2, km: 1.5, note: "late" }]);
  writeFileSync(place("many-3.jsonl"), '{"id": 3, "km": null, "note": "last"}\n');
  const options = { ...OPTIONS, exists: "replace" } as const;
  const result = await runImport(store, [place("many-*.csv"), place("many-3.jsonl")], options, quiet);
  expect(result).toEqual({ rows: 3, keys: 1, skipped: 0 });
  const expected = [
    { id: 1n, km: 2, note: null },
    { id: 2n, km: 1.5, note: "late" },
    { id: 3n, km: null, note: "last" },
  ];
  expect(await stored()).toEqual({ "p/00000000": expected });
});

test("incompatible files are reported with their column, before a row is written", async () => {
  csv("apart-1.csv", [{ id: 1, km: 2 }]);
  csv("apart-2.csv", [{ id: 2, miles: 1 }]);
  await expect(runImport(store, place("apart-*.csv"), OPTIONS, quiet)).rejects.toThrow(
    /apart-2.csv with the other files: it has a column "miles", which .*apart-1.csv does not have/,
  );
  await expect(runImport(store, place("apart-*.parquet"), OPTIONS, quiet)).rejects.toThrow(
    "no file matches this pattern",
  );
  expect(await stored()).toEqual({});
});

test("rows that are added get the types of the keys", async () => {
  const options = { ...OPTIONS, by: "city" } as const;
  await runImport(store, csv("exact.csv", [{ city: "Oslo", km: 1.5 }]), options, quiet);
  await runImport(
    store,
    csv("whole.csv", [{ city: "Oslo", km: 3 }]),
    { ...options, exists: "append" },
    quiet,
  );
  expect(await stored()).toEqual({
    "p/Oslo": [
      { city: "Oslo", km: 1.5 },
      { city: "Oslo", km: 3 },
    ],
  });
});

test("an import that fails midway reports its progress and how to resume", async () => {
  // The first transaction looks for a note. Each further one writes a part.
  const interrupted = runImport(
    failing(4, "before", "ECONNRESET"),
    csv("m.csv", flights(45)),
    OPTIONS,
    quiet,
  );
  await expect(interrupted).rejects.toThrow(/The first 20 rows are in: the same command resumes after them/);
  expect(Object.keys(await stored("p/"))).toHaveLength(2);
});

test("a file becomes a key for each value of a column", async () => {
  const rows = flights(25);
  const result = await runImport(store, csv("b.csv", rows), { ...OPTIONS, by: "city" }, quiet);
  expect(result).toEqual({ rows: 25, keys: 2, skipped: 0 });
  const found = await stored();
  for (const city of ["Basel", "Oslo"]) {
    expect(found[`p/${city}`]).toEqual(plain(rows.filter((row) => row.city === city)));
  }
});

test("Arrow batches of any size become parts of the requested size", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat(15), { minLength: 1, maxLength: 6 }),
      fc.integer({ min: 1, max: 20 }),
      async (sizes, rows) => {
        const file = place("sizes.arrow");
        let id = 0;
        const batches = sizes.map((size) =>
          batchOfRows(
            Array.from({ length: size }, () => ({ id: id++ })),
            batchOfRows([{ id: 0 }]).schema,
          ),
        );
        writeFileSync(file, RecordBatchFileWriter.writeAll(batches).toUint8Array(true));
        const result = await runImport(
          store,
          file,
          { ...OPTIONS, rows, exists: "replace", prefix: `${sizes}|${rows}/` },
          quiet,
        );
        expect(result.rows).toBe(id);
        const found = Object.values(await stored(`${sizes}|${rows}/`));
        expect(found.flat().map((row) => Number(row.id))).toEqual(Array.from({ length: id }, (_, i) => i));
        expect(found.slice(0, -1).every((part) => part.length === rows)).toBe(true);
      },
    ),
    { numRuns: 50 },
  );
});

describe.each(["p/ by rows", "p/ by city"])("interrupted anywhere, an import to %s", (how) => {
  const options = { ...OPTIONS, ...(how.endsWith("city") && { by: "city" }) };
  const rows = flights(35);
  // The transactions are the search for a note, four parts, and the end.
  test.each([1, 2, 3, 4, 5, 6])(
    "at transaction %i resumes when it is run again, and has each row once",
    async (at) => {
      const file = csv("c.csv", rows);
      const whole = await Khonsu.open();
      await runImport(clientOf(whole), file, options, quiet);
      for (const when of ["before", "after"] as const) {
        await db.close();
        db = await Khonsu.open();
        store = clientOf(db);
        const interrupted = runImport(failing(at, when, "ECONNRESET"), file, options, quiet);
        await expect(interrupted).rejects.toThrow("the connection is gone");
        const isOver = at === 6 && when === "after";
        if (isOver) continue;
        const { skipped } = await runImport(store, file, options, quiet);
        const done = Math.max(0, at - 2 + (when === "after" ? 1 : 0));
        expect(skipped).toBe(Math.min(35, (at === 1 ? 0 : done) * 10));
        expect(await stored()).toEqual(
          await whole.transact((tx) =>
            Object.fromEntries([...tx.scan()].map(([key, batch]) => [key, [...rowsOf(batch)]])),
          ),
        );
      }
    },
  );

  test.each(["before", "after"] as const)(
    "whose outcome is unknown, %s it took effect, is retried automatically",
    async (when) => {
      const file = csv("d.csv", rows);
      const result = await runImport(failing(3, when, "KHONSU_IN_DOUBT"), file, options, quiet);
      expect(result.rows).toBe(35);
      expect(Object.values(await stored()).flat()).toHaveLength(35);
    },
  );
});

test("existing keys are rejected, replaced, or appended to", async () => {
  const file = csv("e.csv", flights(5));
  await runImport(store, file, OPTIONS, quiet);
  await expect(runImport(store, file, OPTIONS, quiet)).rejects.toMatchObject({
    code: "KHONSU_KEY_EXISTS",
    message: expect.stringContaining('"p/00000000" is there already'),
  });
  expect(Object.keys(await stored())).toEqual(["p/00000000"]);
  await runImport(store, file, { ...OPTIONS, exists: "append" }, quiet);
  expect((await stored())["p/00000000"]).toHaveLength(10);
  await runImport(store, file, { ...OPTIONS, exists: "replace" }, quiet);
  expect((await stored())["p/00000000"]).toHaveLength(5);
});

test("a shorter file that replaces an import leaves none of its parts, and keeps other keys", async () => {
  await runImport(store, csv("long.csv", flights(95)), OPTIONS, quiet);
  await db.transact((tx) => tx.write("p/20260101", batchOfRows([{ id: 0 }])));
  await runImport(store, csv("short.csv", flights(12)), { ...OPTIONS, exists: "replace" }, quiet);
  expect(Object.keys(await stored())).toEqual(["p/00000000", "p/00000001", "p/20260101"]);
});

test("an import that replaces by a column names a key that keeps its rows", async () => {
  const options = { ...OPTIONS, by: "city", exists: "replace" } as const;
  await runImport(store, csv("cities.csv", flights(5)), options, quiet);
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await runImport(store, csv("basel.csv", flights(1)), options, quiet);
  expect(write.mock.calls).toEqual([[expect.stringContaining('keep their rows, such as "p/Oslo"')]]);
});

test("a partitioned folder is imported by its name and by patterns", async () => {
  for (const year of [2025, 2026]) {
    mkdirSync(place(`sales/year=${year}`), { recursive: true });
    csv(`sales/year=${year}/part-0.csv`, [{ id: year - 2025 }]);
  }
  writeFileSync(place("sales/_SUCCESS"), "");
  for (const path of ["sales", "sales/*", "sales/**", "sales/*/*.csv"]) {
    await runImport(store, place(path), { ...OPTIONS, exists: "replace" }, quiet);
    expect(await stored()).toEqual({
      "p/00000000": [
        { id: 0n, year: 2025n },
        { id: 1n, year: 2026n },
      ],
    });
  }
});

describe.each([{}, { by: "city" }])("rows that are too wide for one transaction, with %j,", (how) => {
  const rows = flights(30).map((row) => ({ ...row, note: String(row.id).repeat(40_000).slice(0, 40_000) }));
  const options = { ...OPTIONS, ...how, rows: 20 };
  /** A client that rejects large transactions as a node does, and loses its connection at one commit. */
  function limited(lostAt: number): StoreClient {
    let commits = 0;
    return {
      ...store,
      async transact(body, transactOptions) {
        const result = await store.transact(async (tx) => {
          using writes = vi.spyOn(tx, "write");
          using appends = vi.spyOn(tx, "append");
          const value = await body(tx);
          const batches = [...writes.mock.calls, ...appends.mock.calls].map(
            ([, batch]) => batch as RecordBatch,
          );
          if (batches.reduce((sum, batch) => sum + encodeBatches([batch]).length, 0) > 300_000)
            throw Object.assign(new Error("too large"), { code: "KHONSU_TRANSACTION_TOO_LARGE" });
          return value;
        }, transactOptions);
        if (++commits === lostAt) throw new Error("the connection is gone");
        return result;
      },
    };
  }

  test.each([0, 2, 5, 21, 24])(
    "are written once under the same keys, with a failure at commit %i",
    async (lostAt) => {
      const file = csv("wide.csv", rows);
      await runImport(store, file, { ...options, prefix: "whole/" }, quiet);
      if (lostAt > 0)
        await expect(runImport(limited(lostAt), file, options, quiet)).rejects.toThrow("is gone");
      const skipped = Object.values(await stored("p/")).flat().length;
      const result = await runImport(limited(0), file, options, quiet);
      expect(result).toEqual({ rows: 30, keys: 2, skipped });
      expect(Object.values(await stored("p/"))).toEqual(Object.values(await stored("whole/")));
    },
  );
});

test("an import resumes after a note without the column for rows", async () => {
  const file = csv("old.csv", flights(25));
  await expect(runImport(failing(3, "before", "ECONNRESET"), file, OPTIONS, quiet)).rejects.toThrow();
  // The name of the source as the first release computed it.
  const digest = createHash("sha256").update(readFileSync(file)).digest();
  const source = createHash("sha256")
    .update(digest)
    .update('[10,null,"fail",null,null,null]')
    .digest("base64url");
  await db.transact((tx) => tx.write("khonsu.import/p/", batchOfRows([{ source, parts: 1 }])));
  expect(await runImport(store, file, OPTIONS, quiet)).toEqual({ rows: 25, keys: 3, skipped: 10 });
  expect(Object.values(await stored()).flat()).toEqual(plain(flights(25)));
});

test("an interrupted import cannot be resumed with another file, unless it is restarted", async () => {
  const first = csv("f.csv", flights(25));
  await expect(runImport(failing(3, "before", "ECONNRESET"), first, OPTIONS, quiet)).rejects.toThrow();
  const second = csv("g.csv", flights(24));
  await expect(runImport(store, second, OPTIONS, quiet)).rejects.toMatchObject({
    code: "KHONSU_IMPORT_MISMATCH",
  });
  const result = await runImport(store, second, { ...OPTIONS, restart: true, exists: "replace" }, quiet);
  expect(result).toMatchObject({ rows: 24, skipped: 0 });
});

test("of two concurrent imports to one prefix, one is rejected, and each row is imported once", async () => {
  const files = [csv("h.csv", flights(25)), csv("i.csv", flights(24))];
  const results = await Promise.allSettled(files.map((file) => runImport(store, file, OPTIONS, quiet)));
  const won = results.findIndex(({ status }) => status === "fulfilled");
  expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
  expect(Object.values(await stored("p/")).flat()).toEqual(plain(flights(won === 0 ? 25 : 24)));
});

test.each([
  [{ by: "country" }, 'There is no column "country" to split by, only id, city'],
  [{ by: "city" }, 'A row has no value in "city"'],
])("an unsuitable column is rejected: %j", async (options, reason) => {
  writeFileSync(place("j.csv"), "id,city\n1,\n");
  await expect(runImport(store, place("j.csv"), { ...OPTIONS, ...options }, quiet)).rejects.toThrow(reason);
});

test("an export has the rows of all selected keys, and appears atomically", async () => {
  await runImport(store, csv("k.csv", flights(25)), OPTIONS, quiet);
  const path = place("out.csv");
  expect(await exportToFile(store, path, { prefix: "p/" }, quiet)).toEqual({
    incomplete: [],
    rows: 25,
    keys: 3,
  });
  expect(readFileSync(path, "utf8")).toBe(readFileSync(place("k.csv"), "utf8"));
  await exportToFile(store, place("keys.csv"), { from: "p/00000002", withKeys: true }, quiet);
  expect(readFileSync(place("keys.csv"), "utf8")).toContain("_key,id,city\np/00000002,20,");
  await expect(exportToFile(store, place("none.csv"), { prefix: "x/" }, quiet)).rejects.toMatchObject({
    code: "KHONSU_KEY_ABSENT",
  });
  expect(existsSync(place("none.csv"))).toBe(false);
  await expect(
    exportToFile(failing(1, "after", "KHONSU_X"), place("none.csv"), { prefix: "p/" }, quiet),
  ).rejects.toThrow();
  expect(readdirSync(directory.path).filter((name) => name.includes("none"))).toEqual([]);
});

test("an export and a backup keep the permissions of the file that they replace", async () => {
  await runImport(store, csv("pay.csv", flights(5)), OPTIONS, quiet);
  const paths = [place("private.csv"), place("private.khonsu")] as const;
  for (const path of paths) {
    writeFileSync(path, "");
    chmodSync(path, 0o600);
  }
  await exportToFile(store, paths[0], { prefix: "p/" }, quiet);
  await backUp(store, paths[1], quiet);
  for (const path of paths)
    expect([statSync(path).mode & 0o777, statSync(path).size > 0]).toEqual([0o600, true]);
});

test("an export has the schema metadata on which all keys agree", async () => {
  await db.transact((tx) => {
    for (const day of ["1", "2", "3"]) {
      const metadata = new Map(Object.entries({ unit: "km", week: day < "3" ? "1" : "2" }));
      tx.write(`m/${day}`, batchOfRows([{ n: day }], new Schema(parseSchema("n: int8").fields, metadata)));
    }
  });
  expect(await exportToFile(store, place("m.arrow"), { prefix: "m/" }, quiet)).toEqual({
    incomplete: [],
    rows: 3,
    keys: 3,
  });
  const { schema, numRows } = await readWhole(place("m.arrow"));
  expect([numRows, [...schema.metadata]]).toEqual([3, [["unit", "km"]]]);
});

test("a transaction that is retried does not write rows twice", async () => {
  await runImport(store, csv("l.csv", flights(5)), OPTIONS, quiet);
  const again: StoreClient = {
    ...store,
    async transact(body, options) {
      await store.transact(body, options);
      return store.transact(body, options);
    },
  };
  expect(await exportToFile(again, place("again.csv"), { prefix: "p/" }, quiet)).toEqual({
    incomplete: [],
    rows: 5,
    keys: 1,
  });
  expect(readFileSync(place("again.csv"), "utf8")).toBe(readFileSync(place("l.csv"), "utf8"));
});

test("a directory has one file per key, resumes where it was interrupted, and is imported under another prefix", async () => {
  await db.transact((tx) => {
    for (let i = 0; i < 150; i++)
      tx.write(`d/${String(i).padStart(3, "0")}`, batchOfRows([i % 2 === 0 ? { n: i } : { text: `${i}` }]));
    tx.write("e", batchOfRows([{ n: 0 }]));
  });
  const path = place("split");
  const flags = { prefix: "d/" } as Parameters<typeof exportToDirectory>[2];
  await expect(exportToDirectory(failing(2, "before", "KHONSU_X"), path, flags, quiet)).rejects.toThrow();
  // The export was killed while it added a key to the list.
  const list = join(path, "keys.jsonl");
  writeFileSync(list, readFileSync(list, "utf8").slice(0, -9));
  expect(await exportToDirectory(store, path, flags, quiet)).toEqual({
    incomplete: [],
    rows: 150,
    keys: 150,
  });
  expect(readdirSync(path)).toHaveLength(151);
  const other = { prefix: "e" } as typeof flags;
  await expect(exportToDirectory(store, path, other, quiet)).rejects.toMatchObject({
    code: "KHONSU_FILE_INVALID",
  });
  const result = await runImport(store, path, { ...OPTIONS, prefix: "copy/" }, quiet);
  expect(result).toMatchObject({ keys: 150, rows: 150 });
  const [original, copy] = [await stored("d/"), await stored("copy/")];
  expect(Object.values(copy)).toEqual(Object.values(original));
  expect(Object.keys(copy)).toEqual(Object.keys(original).map((key) => key.replace("d/", "copy/")));
});

test("as processes, through files and through pipes", async () => {
  const env = { KHONSU_DIR: place("store") };
  const file = csv("m.csv", flights(2500));
  const done = await runKhonsuWith({ env }, "import", file, "--prefix", "f/", "--rows", "1000");
  expect(done).toMatchObject({
    status: 0,
    stdout: "",
    stderr: expect.stringMatching(/\n2500 rows under 3 keys\n$/),
  });
  const out = await runKhonsuWith({ env }, "export", "-", "--prefix", "f/", "--quiet");
  expect(out).toMatchObject({
    status: 0,
    stdout: readFileSync(file, "utf8"),
    stderr: "2500 rows of 3 keys\n",
  });
  const piped = await runKhonsuWith({ env, input: out.stdout }, "import", "-", "--prefix", "g/", "--quiet");
  expect(piped).toMatchObject({ status: 0, stderr: "2500 rows under 1 key\n" });
  const wrong = await runKhonsuWith({ env }, "import", file);
  expect(wrong).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("required option '--prefix <text>'"),
  });
});
