/** Folders, archives, pipes and lists of files are read as one table. */
import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { zstdCompressSync } from "node:zlib";
import { type Schema, Utf8View } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { readWhole, wholeInput } from "../src/read-whole.ts";
import { unwrapped } from "../src/source/wrap.ts";
import { batchOfRows, type PlainRow } from "../src/values/build-batch.ts";
import { rowsOf } from "../src/values/rows.ts";
import { parseSchema } from "../src/values/type-text.ts";
import { writeBatches } from "../src/write-output.ts";
import { file, folder, table, zip } from "./folder.ts";
import { INT96_FAR, INT96_NEAR } from "./parquet-samples.ts";

async function parquet(schema: string, ...rows: PlainRow[]): Promise<string> {
  const path = join(folder(), "rows.parquet");
  await writeBatches(path, [batchOfRows(rows, parseSchema(schema))]);
  return path;
}

describe("text files decide their types together", () => {
  test.each<[string, string[], string, unknown[]]>([
    ["the order of dates", ["v\n03/04/2026\n", "v\n25/04/2026\n"], "date32", ["2026-04-03", "2026-04-25"]],
    ["the decimal mark", ["v;w\n1.250;x\n", "v;w\n1.300,50;x\n"], "float64", [1250, 1300.5]],
    ["marks of two programs", ["v,w\n1.250,x\n", "v;w\n0,5;x\n"], "float64", [1.25, 0.5]],
    ["empty, text and a number", ["v,w\n,x\n", "v,w\n4b,x\n", "v,w\n5,x\n"], "utf8", [null, "4b", "5"]],
    ["only NA in one", ["v\nNA\n", "v\n5\n"], "int64", [null, 5]],
    [
      "an inner name",
      ['{"v":{"a":1}}', '{"v":{"b":2}}'],
      "struct<a: int64, b: int64>",
      [
        { a: 1, b: null },
        { a: null, b: 2 },
      ],
    ],
    ["an empty list", ['{"v":[]}', "[]", '{"v":[1.5]}'], "list<float64>", [[], [1.5]]],
  ])("%s", async (_, texts, type, values) => {
    const { schema, rows } = await table(texts.map((text) => file("part", text)));
    expect([schema.replace(", w: utf8", ""), rows.map(([value]) => value)]).toEqual([`v: ${type}`, values]);
  });
});

describe("typed files that differ harmlessly get a common type", () => {
  test.each<[string, PlainRow[string], string, PlainRow[string], string, unknown[]?]>([
    ["null", null, "utf8", "late", "utf8"],
    ["int32", 1, "int64", 2 ** 40, "int64"],
    ["uint8", 200, "int8", -1, "int16"],
    ["int64", 1, "float64", 1.5, "float64"],
    ["decimal(2, 1)", "1.5", "decimal(5, 2)", "100.25", "decimal(5, 2)", ["1.50", "100.25"]],
    ["dictionary<utf8>", "a", "large_utf8", "b", "large_utf8"],
    ["binary", "T3Nsbw==", "utf8", "Bern", "utf8", ["Oslo", "Bern"]],
    ["list<null>", [], "list<int8>", [1], "list<int8>"],
    [
      "struct<a: int8>",
      { a: 1 },
      "struct<b: utf8, a: int16>",
      { a: 2, b: "x" },
      "struct<a: int16, b: utf8>",
      [
        { a: 1, b: null },
        { a: 2, b: "x" },
      ],
    ],
    [
      "timestamp[ms]",
      "2026-01-01T00:00:00",
      "timestamp[ns]",
      "2026-01-01T00:00:00.000000001",
      "timestamp[ns]",
    ],
  ])("%s and %s", async (first, a, second, b, type, values = [a, b]) => {
    const { schema, rows } = await table([
      await parquet(`v: ${first}`, { v: a }),
      await parquet(`v: ${second}`, { v: b }),
    ]);
    expect([schema, rows.flat(1)]).toEqual([`v: ${type}`, values]);
  });

  test("INT96 times get microseconds if any file needs them", async () => {
    const { schema, rows } = await table(folder({ "a.parquet": INT96_NEAR, "b.parquet": INT96_FAR }));
    expect([schema, rows.at(-1)]).toEqual(["t: timestamp[us]", ["9999-12-31T00:00:00"]]);
  });

  test("other differences, and values that would change, are rejected", async () => {
    const whole = await parquet("v: int64", { v: 2n ** 53n + 1n });
    await expect(table([whole, await parquet("v: utf8", { v: "x" })])).rejects.toThrow(
      'column "v" is utf8, and int64',
    );
    await expect(table([whole, await parquet("v: float64", { v: 0.5 })])).rejects.toThrow("has more digits");
  });
});

describe("a folder", () => {
  test("has partition columns from its folder names, and its parts in natural order", async () => {
    const path = folder({
      "month=10/city=New%20York/part-0.csv": "n\n3\n",
      "month=2/city=__HIVE_DEFAULT_PARTITION__/part-0.csv": "n\n1\n2\n",
      "month=2/city=__HIVE_DEFAULT_PARTITION__/part-1.csv": "",
      "month=2/.part-0.csv.crc": "x",
      "_temporary/0/part-0.csv": "n\n9\n",
      _SUCCESS: "",
      "README.md": "Sales",
    });
    expect(await table(path)).toEqual({
      schema: "n: int64, month: int64, city: utf8",
      rows: [
        [1, 2, null],
        [2, 2, null],
        [3, 10, "New York"],
      ],
      notes: [expect.stringContaining('skipped "README.md"')],
    });
    expect((await table(join(path, "month=10/city=New%20York/part-0.csv"))).rows).toEqual([
      [3, 10, "New York"],
    ]);
    expect((await readWhole(path)).numRows).toBe(3);
  });

  test("keeps a partition column that the files have, and codes as text", async () => {
    const found = await table(folder({ "k=1/zip=007/a.csv": "k\n01\n" }));
    expect([found.schema, found.rows]).toEqual(["k: utf8, zip: utf8", [["01", "007"]]]);
  });

  test("gives partition columns the types of a schema, which may omit only a constant one", async () => {
    const path = folder({ "run=a/k=1/a.csv": "n\n1\n", "run=a/k=2/a.csv": "n\n2\n" });
    expect((await table(path, { schema: parseSchema("k: utf8, n: int8") })).rows).toEqual([
      ["1", 1],
      ["2", 2],
    ]);
    await expect(table(path, { schema: parseSchema("n: int8") })).rejects.toThrow('no column "k"');
  });

  test.each([
    [{ "_delta_log/0.json": "{}", "a.csv": "n\n1\n" }, "Delta Lake"],
    [{ _SUCCESS: "" }, "it has no files with rows"],
  ])("with %j is refused", async (files, reason) => {
    await expect(table(folder(files))).rejects.toThrow(reason);
  });
});

describe("a ZIP archive", () => {
  test("is read like a folder", async () => {
    const bytes = zip({ "t/y=1/a.csv": "n\n1\n", "t/y=2/a.csv": "n\n2.5\n", "__MACOSX/t/._a.csv": "x" });
    expect((await table(file("t.zip", bytes))).rows).toEqual([
      [1, 1],
      [2.5, 2],
    ]);
    expect((await table(file("t.zip", zip({ "a.parquet": INT96_NEAR })))).rows).toEqual([
      ["2020-01-01T00:00:00"],
    ]);
  });

  const whole = zip({ "a.csv": "n\n1\n" });
  const changed = Buffer.from(whole);
  changed[whole.indexOf("PK\x01\x02") + 16]! ^= 1;
  test.each([
    ["cut short", whole.subarray(0, -10)],
    ["checksum", changed],
    ["the limit is 64 GiB or 200 times its size", zip({ "a.csv": "n\n1\n" }, 2 ** 31)],
    ["too many bytes", zip({ "a.csv": "n\n1\n2\n" }, 4)],
    ["a nested archive", zip({ "a.zip": whole })],
  ])("is refused: %s", async (reason, bytes) => {
    const refusal = { code: "KHONSU_FILE_INVALID", message: expect.stringContaining(reason) };
    await expect(table(file("t.zip", bytes))).rejects.toMatchObject(refusal);
  });
});

describe("Zstandard", () => {
  const skippable = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7]);
  const frames = Buffer.concat([
    skippable,
    zstdCompressSync("n\n1\n"),
    skippable,
    zstdCompressSync("2\n".repeat(200_000)),
  ]);

  test("gives the rows of all frames", async () => {
    expect((await readWhole(file("a.csv.zst", frames))).numRows).toBe(200_001);
  });

  test("gives all frames wherever the pieces of the input end", async () => {
    for (let end = 1; end <= frames.length; end++) {
      const pieces = Readable.from([frames.subarray(0, end), frames.subarray(end)]);
      expect((await buffer(unwrapped(pieces, "zstd", "a"))).length, `at byte ${end}`).toBe(400_004);
    }
  });

  test("is rejected wherever it ends within a frame", async () => {
    const first = Buffer.concat([skippable, zstdCompressSync("n\n1\n")]).length;
    const frameEnds = [skippable.length, first, first + skippable.length];
    for (let end = 1; end < frames.length; end++) {
      if (frameEnds.includes(end)) continue;
      const read = buffer(unwrapped(Readable.from([frames.subarray(0, end)]), "zstd", "a"));
      await expect(read, `at byte ${end}`).rejects.toThrow("damaged or cut short");
    }
  });

  test("is rejected if its last frame is truncated or followed by other data", async () => {
    for (const bytes of [frames.subarray(0, -2), Buffer.concat([frames, Buffer.from("3\n4\n")])])
      await expect(readWhole(file("a.csv.zst", bytes))).rejects.toThrow("damaged or cut short");
  });
});

test.skipIf(process.platform === "win32")("a pipe gives all its rows, alone and among files", async () => {
  const path = join(folder(), "pipe");
  execFileSync("mkfifo", [path]);
  const text = `n\n${"12345\n".repeat(100_000)}`;
  const [, alone] = await Promise.all([writeFile(path, text), readWhole(path)]);
  expect(alone.numRows).toBe(100_000);
  const [, both] = await Promise.all([writeFile(path, "n\n1\n"), table([path, file("a.csv", "n\n2.5\n")])]);
  expect(both.rows).toEqual([[1], [2.5]]);
});

describe("rows for a key", () => {
  const fitted = async (path: string, into: Schema) => [...rowsOf(await wholeInput(path)(into))];

  test("convert between bytes and text as UTF-8, at any depth", async () => {
    const [bytes, text] = ["v: binary, l: list<struct<s: binary>>", "v: utf8, l: list<struct<s: utf8>>"];
    const [asBytes, asText] = [
      { v: "QmVybg==", l: [{ s: "T3Nsbw==" }] },
      { v: "Bern", l: [{ s: "Oslo" }] },
    ];
    expect(await fitted(await parquet(bytes, asBytes), parseSchema(text))).toEqual([asText]);
    expect(await fitted(await parquet(text, asText), parseSchema(bytes))).toEqual([asBytes]);
    const refused = fitted(await parquet("v: binary", { v: "/w==" }), parseSchema("v: utf8"));
    await expect(refused).rejects.toThrow('row 1, column "v": its bytes are not valid UTF-8');
  });

  test("come from CSV into views", async () => {
    const schema = parseSchema("v: utf8");
    schema.fields[0] = schema.fields[0]!.clone({ type: new Utf8View() });
    expect(await fitted(file("a.csv", "v\nmore than twelve bytes\n"), schema)).toEqual([
      { v: "more than twelve bytes" },
    ]);
  });
});

test("names in an archive are read as UTF-8, even without the flag for it", async () => {
  const archive = file("towns.zip", zip({ "town=Łódź/a.csv": "n\n1\n" }));
  expect((await table(archive)).rows).toEqual([[1, "Łódź"]]);
});
