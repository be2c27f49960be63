/** Arrow IPC files of pyarrow: complete ones, truncated ones, and forms that cannot be read. */
import { inflateSync } from "node:zlib";
import {
  Dictionary,
  Field,
  Int8,
  Int64,
  type RecordBatch,
  RecordBatchFileWriter,
  RecordBatchStreamWriter,
  Schema,
  Utf8,
} from "apache-arrow";
import { expect, test } from "vitest";
import { arrowBytes } from "../src/arrow/arrow-write.ts";
import { compressLz4, decompressLz4 } from "../src/arrow/lz4-frame.ts";
import { readWhole } from "../src/read-whole.ts";
import { readBatches } from "../src/source/read-input.ts";
import { batchOfRows } from "../src/values/build-batch.ts";
import { rowsOf } from "../src/values/rows.ts";
import { file } from "./folder.ts";

/** Files with one column each, compressed with zlib and encoded in base64. pyarrow 26 wrote them. */
const WRITTEN: readonly (readonly [what: string, rows: readonly unknown[], bytes: string])[] = [
  [
    "a file compressed with LZ4",
    [...Array(1000).fill(5n), null, 6n],
    "eNq1UrEKwjAQfWljLBowg0MHQRAHV8EPaMFBEFG6uLq4OjuJOPkJjn6fP1HvridGBzdfSS65vHuXy7WsqvV2CtSEI4AARgceDi1ktCIYS3vQLqPZ6kxuGn2J6ZPPoS2soBomYTtQLpR/EB1Poy067C7Q5L+pHsMj1xt4UUVqReuINzx5gtyn4Sw0H2s80jfPygckUexI7UTtMjozUbxR3+mlNVrlu+LSpeWwNthv+OKR8Gb4wZtxqhap9DIp8QfmNsHZ4Qt8Au2Lp8qcVBuaN6GqOME46sdV4+5q4/f6Z/84Xyn/0hPEr0XB",
  ],
  [
    "a stream compressed with Zstandard",
    [...Array(1000).fill(5n), null, 6n],
    "eNr7/////woGBgYBBhDgYuBhYGNgZeAAsoCAkQXIZwDyOIAkC5QECgOxCFiPCFCMjYEdrEoAagYjE4iWgaplgKrPA5vDA8TsYHNAwg5AAmj9/wVQ80CAh0EC6gIesKkMzCxgs04wMsABD4Mc0C4WuJoAIFYBYgkgfsXMgATYwPaxQe1jQpKRgtIKUHo5kvmMSObAhOugtMZW/b8Kdb5Ay/7/Z2JksGCNgIgHyCPkEwLk1vIwdNWKsLUqMDDGM4Cg5yQVGiKmoW38f5oa3/wigolB6ML+dMYNHOD0BoonADSOows=",
  ],
  [
    "a stream whose dictionary grows and is then replaced",
    ["a", "b", "c", "a", "z"],
    "eNrNkssNwjAMQO00bSMUoRwq1AOjcGAAlgCObMAEHBmDIwOwW7Cd9Ku2tBJIuHLc+JM8W/He+zsAOGBZgYUMUjD0R4IaNJkX5bBF0kJyS8rIIKdsR55QiynH9qRbUg1BuOZCauhjL69W9pY0lz2nhaiu6+hK/4j3gdQUkcxKPSgtsTLGA3E4v+qlpEwdI4foV9BIAuNio3XRtuuwtx/yH09NH7dOH5tuH4mWHkx9Spd7N8CtJrg/cmLD9ZziUoHLtbjWwpmHt0EnTc0ZZ87Z9Cz2UHFkzmf4z/mqhe/XLXy/v57r9ctzxZlzncNXcbF9A3zOM3U=",
  ],
  [
    "a stream whose dictionary is replaced",
    ["a", "b", "c", "a", "z"],
    "eNrNUssNwjAMtZOURiiHHCrUA6NwYACWAI5swAQcGYMh2C3YTtrSqC2tBBKunNf4kzw/JYQQ7gDggW0NDlZQgKU/MjRgCJ5Uw4jkldTWVLGCkqo9RWIvFpzbk2/JDUTjngu5pY+jvDrZO/JS9lwWs6btoyvDI90H0lMlZk76QRnJ1SkfGcfzm1lqqjQpc0hxBZ1pGDeX0Cd878NsPxQ/nro5br05Nv05tJEZbHtKn/dugLea4P2RJ/5WXz1TX5+hzijqCX216Hv+S33VwvfrF+qLM/W1GWLGG0f0vcJ33y3O1HUOv4YX4wsAFTQ5",
  ],
  [
    "a file whose dictionary grows",
    ["a", "b", "c", "a"],
    "eNrVVL1OwzAQ/py4jVV5yNAh0EogWFjZGNutC0LqAiOUpRIvwBjxBIyMjDwCA0NH3gruLudgh5KKBYmLLpf7s7/z+TJfLi8uT4EPokcAJZhG8BhiAEdfRMbCknijGJaGeCyxFUUMUVB0SZYm1wzYNyOeEls0xDl3xI4etvLbi+6JC9E5rBSvbfMY16vuB8mpFJmXfGSWLMACXxTvUUrOlKRtc64UG6+ZRXlh3xw/07HKE5V7kc901oPWKGsfnVfXswdS662hWRpHan2zivx8Dk9955Bbqekw2Tute7Gj7qyn7smOOm2K30qdJsW/SfDvf+sjYztLVh3pHSmae6j3o6+f5pf9PFAZzq3q1Gk68S6t00X9RPyhflLr23/avySE8aOdpzFhdzL1XrPvdeYDjhc9iOfO+a7z7fYwA8G+URnmeq1o3lUP9+TP/0mUNJd/5icIskdm",
  ],
];
/** A stream that pyarrow wrote with `metadata_version=MetadataVersion.V4`. */
const V4 =
  "eNp1UEsOgjAQfVCghHThghgXLlh6DI7gFUxkQYS4kIN5DG5V35QBsYkvmb55k/nWe+/fAA4QVHAokKOkRySGGlQl30xfIKVd1Z9Zz8RU6huNQfn1HO4I9Y5mQ710bcO8mrpg1AW1zE9y4XPUp5+6cfGzLc6xfibXqh2OurkLHWEMTqQWKypqF66Q2wa92eCLfOcnyrqz7ofQU2CVmyj/EuVB/8tEef/06lu1qbuN/fDYdnP4hd39h/AHYm8b6w==";

const unpacked = (text: string) => inflateSync(Buffer.from(text, "base64"));

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

async function rowsIn(bytes: Uint8Array, notes: string[] = []) {
  const found = [];
  const onNote = (note: string) => notes.push(note);
  for await (const batch of readBatches("-", { format: "arrow", onNote }, each([bytes])))
    found.push(...rowsOf(batch));
  return found;
}

async function written(
  batches: readonly RecordBatch[],
  ...how: Parameters<typeof arrowBytes> extends [unknown, ...infer Rest] ? Rest : never
) {
  const pieces: Uint8Array[] = [];
  for await (const piece of arrowBytes(each(batches), ...how)) pieces.push(piece);
  return Buffer.concat(pieces);
}

const table = batchOfRows(
  Array.from({ length: 300 }, (_, i) => ({ id: i, name: i % 7 === 0 ? null : `n${i % 5}` })),
);
const rows = [...rowsOf(table)];

test.each(WRITTEN)("%s", async (_, expected, bytes) => {
  expect((await rowsIn(unpacked(bytes))).flatMap(Object.values)).toEqual(expected);
});

test.each(["lz4", "zstd"] as const)(
  "%s round-trips through the file and stream formats",
  async (compression) => {
    for (const kind of ["file", "stream"] as const) {
      const bytes = await written([table, table], kind, compression);
      expect(bytes.length).toBeLessThan((await written([table, table], kind)).length);
      expect(await rowsIn(bytes)).toEqual([...rows, ...rows]);
    }
  },
);

test("an LZ4 frame round-trips any bytes, and a corrupted frame never returns an undeclared length", () => {
  let state = 1;
  const random = (below: number) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % below;
  };
  for (let run = 0; run < 200; run++) {
    const letters = 1 + random(255);
    const bytes = Uint8Array.from({ length: random(3000) }, () => random(letters));
    for (let at = 8; at < bytes.length; at++) if (random(2) === 0) bytes[at] = bytes[at - 1 - random(8)]!;
    const frame = compressLz4(bytes);
    expect(decompressLz4(frame, bytes.length)).toEqual(bytes);
    frame[random(frame.length)]! ^= 1 + random(255);
    try {
      expect(decompressLz4(frame, bytes.length).length).toBe(bytes.length);
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
    }
  }
});

test("a stream without an end marker is read with a notice, and a truncated message is rejected", async () => {
  const whole = RecordBatchStreamWriter.writeAll([table, table]).toUint8Array(true);
  const notes: string[] = [];
  expect(await rowsIn(whole.subarray(0, -8), notes)).toEqual([...rows, ...rows]);
  expect(notes).toEqual([expect.stringContaining("no end marker")]);
  const ends = new Set<number>();
  for (let length = 0; length < whole.length; length += 61) {
    const read = await rowsIn(whole.subarray(0, length)).catch((error) => error);
    if (Array.isArray(read)) ends.add(length);
    else expect(read).toMatchObject({ code: "KHONSU_FILE_INVALID" });
  }
  expect(ends.size).toBe(0);
});

test("batches whose dictionaries together overflow their indices are read as one, and written", async () => {
  const schema = new Schema([new Field("c", new Dictionary(new Utf8(), new Int8()), true)]);
  const values = ["a", "b"].map((letter) => Array.from({ length: 100 }, (_, i) => ({ c: letter + i })));
  const batches = values.map((part) => batchOfRows(part, schema));
  const stream = RecordBatchStreamWriter.writeAll(batches).toUint8Array(true);
  expect([...rowsOf(await readWhole(file("a.arrows", stream)))]).toEqual(values.flat());
  expect(await rowsIn(await written(batches, "file"))).toEqual(values.flat());
});

test("a truncated file is rejected", async () => {
  const whole = RecordBatchFileWriter.writeAll([table]).toUint8Array(true);
  for (let length = 0; length < whole.length; length += 331) {
    await expect(rowsIn(whole.subarray(0, length))).rejects.toMatchObject({ code: "KHONSU_FILE_INVALID" });
  }
});

test("a sealed value is read, and data after the end marker is rejected", async () => {
  const whole = RecordBatchStreamWriter.writeAll([table]).toUint8Array(true);
  const seal = Buffer.concat([Buffer.from("KHSTREAM"), Buffer.alloc(8, 7)]);
  expect(await rowsIn(Buffer.concat([whole, seal]))).toEqual(rows);
  await expect(rowsIn(Buffer.concat([whole, whole]))).rejects.toThrow("data after the end marker");
});

test("a file without rows has its columns", async () => {
  const writer = new RecordBatchFileWriter();
  writer.reset(undefined, new Schema([new Field("n", new Int64(), true)]));
  const bytes = writer.finish().toUint8Array(true);
  const batches: RecordBatch[] = [];
  for await (const batch of readBatches("-", {}, each([bytes]))) batches.push(batch);
  expect(batches.map(({ numRows, schema }) => [numRows, schema.fields.length])).toEqual([[0, 1]]);
});

test("the error names an unsupported format", async () => {
  await expect(rowsIn(unpacked(V4))).rejects.toThrow("V4");
  await expect(
    (async () => {
      for await (const _ of readBatches("-", {}, each([Buffer.from("FEA1\0\0\0\0")])));
    })(),
  ).rejects.toThrow("Feather file of version 1");
});
