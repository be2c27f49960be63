/** Files of each format are written and read again. Damaged, truncated and missing files are rejected. */
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Writable } from "node:stream";
import type { RecordBatch } from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { readBatches } from "../src/source/read-input.ts";
import { batchOfRows } from "../src/values/build-batch.ts";
import { rowsOf } from "../src/values/rows.ts";
import { parseSchema } from "../src/values/type-text.ts";
import { writeBatches } from "../src/write-output.ts";

const directory = mkdtempSync(join(tmpdir(), "khonsu-files-"));
afterAll(() => rmSync(directory, { recursive: true }));
const place = (name: string) => join(directory, name);

const schema = parseSchema("id: int64, name: dictionary<utf8>, price: decimal(9, 2), tags: list<utf8>");
const pages = [0, 1, 2].map((page) =>
  batchOfRows(
    [1, 2, 3].map((i) => ({
      id: BigInt(page * 10 + i),
      name: `n${page}`,
      price: `${i}.25`,
      tags: ["a", null],
    })),
    schema,
  ),
);
const rows = pages.flatMap((batch) => [...rowsOf(batch)]);

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

async function rowsIn(batches: AsyncIterable<RecordBatch>) {
  const found = [];
  for await (const batch of batches) found.push(...rowsOf(batch));
  return found;
}

test.each([
  "a.arrow",
  "a.arrows",
  "a.parquet",
  "a.csv",
  "a.tsv",
  "a.jsonl",
  "a.arrow.zst",
  "a.parquet.gz",
  "a.csv.gz",
  "a.jsonl.zst",
])("%s round-trips", async (name) => {
  await writeBatches(place(name), each(pages));
  expect(existsSync(`${place(name)}.partial`)).toBe(false);
  expect(await rowsIn(readBatches(place(name), { schema }))).toEqual(rows);
  // The same bytes arrive on standard input, where the format is detected from the beginning.
  const options = { schema, delimiter: name === "a.tsv" ? "\t" : "," };
  const stdin = each([readFileSync(place(name))]);
  expect(await rowsIn(readBatches("-", options, stdin))).toEqual(rows);
});

test("read progress is reported", async () => {
  await writeBatches(place("b.csv"), each(pages));
  let last = 0;
  await rowsIn(
    readBatches(place("b.csv"), {
      schema,
      onRead: (bytes) => {
        last = bytes;
      },
    }),
  );
  expect(last).toBe(readFileSync(place("b.csv")).length);
});

test.each([
  ["none.csv", "KHONSU_FILE_FAILED", "no such file or directory"],
  [".", "KHONSU_FILE_FAILED", "it is a directory"],
])("%s cannot be read", async (name, code, reason) => {
  await expect(rowsIn(readBatches(place(name)))).rejects.toMatchObject({
    code,
    message: expect.stringContaining(reason),
  });
});

test("writing rows with different schemas fails and leaves no partial file", async () => {
  const other = batchOfRows([{ x: 1 }]);
  await expect(writeBatches(place("d.csv"), each([pages[0]!, other]))).rejects.toMatchObject({
    code: "KHONSU_FILE_INVALID",
  });
  expect([existsSync(place("d.csv")), existsSync(place("d.csv.partial"))]).toEqual([false, false]);
});

test("the error names a missing directory", async () => {
  await expect(writeBatches(place("no/d.csv"), each(pages))).rejects.toMatchObject({
    code: "KHONSU_FILE_FAILED",
    message: expect.stringContaining("no such file or directory"),
  });
});

test("standard output gets a table on a terminal and CSV elsewhere", async () => {
  const output = async (terminal: PassThrough) => {
    await writeBatches("-", each(pages), {}, terminal);
    terminal.end();
    return (await terminal.toArray()).join("");
  };
  const csv = await output(new PassThrough());
  expect(csv.split("\n")[1]).toBe('1,n0,1.25,"[""a"",null]"');
  const table = await output(Object.assign(new PassThrough(), { isTTY: true, columns: 80 }));
  expect(table).toContain("decimal(9, 2)");
  expect(table).toContain("9 rows; 4 columns");
});

test("standard output ends quietly without a reader, and fails on a full disk", async () => {
  const failing = (code: string) => {
    const error = Object.assign(new Error(code), { code });
    const terminal = new Writable({ write: (_piece, _encoding, done) => done(error), highWaterMark: 0 });
    return writeBatches("-", each(pages), {}, terminal);
  };
  await failing("EPIPE");
  await expect(failing("ENOSPC")).rejects.toMatchObject({
    code: "KHONSU_FILE_FAILED",
    message: "Cannot write standard output: ENOSPC",
  });
});

test("a replaced file keeps its permissions, also while it is written and through a symbolic link", async () => {
  writeFileSync(place("private.csv"), "");
  chmodSync(place("private.csv"), 0o640);
  symlinkSync(place("private.csv"), place("link.csv"));
  const modeOf = (name: string): number => statSync(place(name)).mode & 0o777;
  async function* batches(): AsyncGenerator<RecordBatch> {
    expect(modeOf("private.csv.partial")).toBe(0o640);
    yield* pages;
  }
  await writeBatches(place("link.csv"), batches());
  expect(modeOf("private.csv")).toBe(0o640);
  expect(await rowsIn(readBatches(place("private.csv"), { schema }))).toEqual(rows);
});

test("a message escapes the control characters of a cell", async () => {
  writeFileSync(place("colours.csv"), 'n\n"\x1b[31m\x9b1m\u202ered"\n');
  await expect(rowsIn(readBatches(place("colours.csv"), { schema: parseSchema("n: int8") }))).rejects.toThrow(
    String.raw`"\u001b[31m\u{9b}1m\u{202e}red" is not an integer`,
  );
});

test("a file that cannot be created is reported as that, although its removal fails too", async () => {
  const written = writeBatches(join(import.meta.filename, "rows.csv"), []);
  await expect(written).rejects.toMatchObject({ code: "KHONSU_FILE_FAILED" });
});
