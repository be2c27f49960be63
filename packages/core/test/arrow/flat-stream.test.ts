/** Tests the fast writer and reader of flat IPC streams against those of apache-arrow. */

import { howMany } from "@khonsu/properties/how-many";
import {
  RecordBatch,
  RecordBatchReader,
  RecordBatchStreamWriter,
  Schema,
  tableFromIPC,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildData, buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { SCALAR_TYPES, TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { checkBatch } from "../../src/arrow/checks/check-batch.ts";
import { bufferLayoutOf } from "../../src/arrow/layout.ts";
import { xxHash32 } from "../../src/ipc/checksum.ts";
import { readFlatStream, writeFlatStream } from "../../src/ipc/flat-stream.ts";
import { batchForIpc } from "../../src/ipc/ipc-input.ts";
import { verifyStream } from "../../src/ipc/verify-stream.ts";
import { decodeBatches, encodeBatches } from "../../src/values.ts";
import { batchOfColumns, tuplesOf } from "./batches.ts";

const FLAT = ["bits", "fixed", "bytes"];
const flatTypes = Object.values(SCALAR_TYPES)
  .flat()
  .filter((make) => FLAT.includes(bufferLayoutOf(make())));
const flatCases = TYPE_CASES.filter(({ make }) => FLAT.includes(bufferLayoutOf(make())));
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

/** Batches of one schema, with nulls in some of the columns, both whole and sliced from longer ones. */
function batchesOf(random: Random, rowsOf: readonly number[]): RecordBatch[] {
  const types = Array.from({ length: 1 + random.below(5) }, () => random.pick(flatTypes)());
  const withNulls = types.map(() => random.chance());
  const batches = rowsOf.map((rows) =>
    batchOfColumns(
      types.map((type, i) => {
        const models = randomModels(type, rows, random).filter((model) => withNulls[i] || model !== null);
        while (models.length < rows) models.push(models[0] ?? nonNull(type, random));
        return random.chance(3) ? buildSliced(type, models, random, []) : buildData(type, models, random);
      }),
    ),
  );
  return batches.map(({ data }) => new RecordBatch(batches[0]!.schema, data));
}

function nonNull(type: Parameters<typeof randomModels>[0], random: Random) {
  for (;;) {
    const [model] = randomModels(type, 1, random);
    if (model !== null && model !== undefined) return model;
  }
}

/** Reads with `readFlatStream` once the schema is known, and otherwise with apache-arrow. */
function readByArrow(stream: Uint8Array): RecordBatch[] {
  verifyStream(stream);
  const batches = [...RecordBatchReader.from(stream)];
  if (batches.length === 0) throw new Error("there is no batch");
  for (const batch of batches) checkBatch(batch);
  return batches;
}

function sealed(stream: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(stream.length + 16);
  bytes.set(stream);
  bytes.set(new TextEncoder().encode("KHSTREAM"), stream.length);
  const view = new DataView(bytes.buffer, stream.length + 8);
  view.setUint32(0, stream.length, true);
  view.setUint32(4, xxHash32(stream), true);
  return bytes;
}

test.each(flatCases)("$name is written and read by the fast path", ({ make }) => {
  const random = new Random(1);
  const type = make();
  for (const rows of [1, 2, 7, 8, 9, 64, 100]) {
    const batch = batchOfColumns([buildData(type, randomModels(type, rows, random), random)]);
    const stream = writeFlatStream([batch]);
    if (stream === undefined) expect.fail("it was left to apache-arrow");
    expect(tableFromIPC(stream).batches.flatMap(tuplesOf)).toEqual(tuplesOf(batch));
    decodeBatches(sealed(stream));
    expect(readFlatStream(stream)?.flatMap(tuplesOf)).toEqual(tuplesOf(batch));
  }
});

/** apache-arrow writes all bits of a bitmap, and the fast path only as many as there are rows. */
const wholeBytes = flatCases.filter(({ make }) => bufferLayoutOf(make()) !== "bits");

/** Network data arrives as views of Node buffers, whose `slice` does not copy. */
test.each([1, 4, 8])("a stream that begins %i bytes into a Node buffer is read", (offset) => {
  const random = new Random(2);
  for (const { make } of flatCases) {
    const batch = batchOfColumns([buildData(make(), randomModels(make(), 9, random), random)]);
    const bytes = encodeBatches([batch]);
    const buffer = Buffer.alloc(offset + bytes.length);
    buffer.set(bytes, offset);
    expect(decodeBatches(buffer.subarray(offset)).flatMap(tuplesOf)).toEqual(tuplesOf(batch));
    // Once more: the schema is known now.
    expect(decodeBatches(buffer.subarray(offset)).flatMap(tuplesOf)).toEqual(tuplesOf(batch));
  }
});

test.each(wholeBytes)("without nulls, $name encodes to the same bytes as with apache-arrow", ({ make }) => {
  const random = new Random(2);
  const type = make();
  for (const rows of [1, 3, 64]) {
    const models = Array.from({ length: rows }, () => nonNull(type, random));
    const batch = batchOfColumns([buildData(type, models, random)]);
    const theirs = RecordBatchStreamWriter.writeAll([batchForIpc(batch)]).toUint8Array(true);
    expect(Buffer.compare(writeFlatStream([batch])!, theirs)).toBe(0);
  }
});

test("a slice of text encodes to the same bytes as with apache-arrow", () => {
  const { data } = vectorFromArray(["a", "bc", "", "def", "g"], new Utf8());
  const batch = batchOfColumns([...data]).slice(1, 4);
  const theirs = RecordBatchStreamWriter.writeAll([batchForIpc(batch)]).toUint8Array(true);
  expect(Buffer.compare(writeFlatStream([batch])!, theirs)).toBe(0);
});

test("apache-arrow reads the same rows for any columns, nulls, slices and batch counts", async () => {
  await fc.assert(
    fc.property(seeds, fc.array(fc.nat(20), { minLength: 1, maxLength: 4 }), (seed, rows) => {
      const batches = batchesOf(new Random(seed), rows);
      const expected = batches.flatMap(tuplesOf);
      const bytes = encodeBatches(batches);
      const byArrow = tableFromIPC(bytes);
      expect(byArrow.batches.flatMap(tuplesOf)).toEqual(expected);
      for (let offset = 0; offset < 9; offset++) {
        const moved = new Uint8Array(bytes.length + offset);
        moved.set(bytes, offset);
        const decoded = decodeBatches(moved.subarray(offset));
        expect(decoded.flatMap(tuplesOf)).toEqual(expected);
        expect(String(decoded[0]!.schema)).toBe(String(byArrow.schema));
      }
    }),
    { numRuns: howMany(20, 300) },
  );
});

test("names, nullability and metadata are those of the schema that was written", () => {
  const random = new Random(3);
  const type = flatTypes[3]!();
  const { data, schema } = batchOfColumns([buildData(type, randomModels(type, 2, random), random)]);
  const of = (name: string, nullable: boolean, metadata: ReadonlyMap<string, string>) => {
    const field = schema.fields[0]!.clone({ name, nullable, metadata: new Map(metadata) });
    return new RecordBatch(new Schema([field], new Map(metadata)), data);
  };
  const none = new Map<string, string>();
  const batches = [
    of("a", true, none),
    of("a", false, none),
    of("b", true, none),
    of("a", true, new Map([["k", "v"]])),
  ];
  for (const batch of [...batches, ...batches]) {
    const [decoded] = decodeBatches(encodeBatches([batch]));
    const [field] = decoded!.schema.fields;
    expect([field!.name, field!.nullable]).toEqual([
      batch.schema.fields[0]!.name,
      batch.schema.fields[0]!.nullable,
    ]);
    expect([...field!.metadata]).toEqual([...batch.schema.fields[0]!.metadata]);
    expect([...decoded!.schema.metadata]).toEqual([...batch.schema.metadata]);
  }
});

describe("modified bytes with a recomputed checksum", () => {
  const outcome = (decode: () => RecordBatch[]) => {
    try {
      return decode().flatMap(tuplesOf);
    } catch {
      return "refused";
    }
  };

  test("are read or rejected exactly as by apache-arrow", async () => {
    await fc.assert(
      fc.property(
        seeds,
        fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 }),
        (seed, changes) => {
          const stream = writeFlatStream(batchesOf(new Random(seed), [3, 2]).map(batchForIpc));
          if (stream === undefined) return;
          decodeBatches(sealed(stream));
          for (const [at, value] of changes) stream[at % stream.length] = value;
          expect(outcome(() => decodeBatches(sealed(stream)))).toEqual(outcome(() => readByArrow(stream)));
        },
      ),
      {
        numRuns: howMany(100, 2000),
        // The width of a decimal becomes negative.
        examples: [[1886728928, [[1215420615, 128]]]],
      },
    );
  });

  test("that are truncated or have trailing bytes are not read by the fast path", () => {
    const stream = writeFlatStream(batchesOf(new Random(9), [4]).map(batchForIpc))!;
    decodeBatches(sealed(stream));
    expect(readFlatStream(stream)).toBeDefined();
    for (let length = 0; length < stream.length; length++)
      expect(readFlatStream(stream.slice(0, length))).toBeUndefined();
    expect(readFlatStream(Uint8Array.of(...stream, 0, 0, 0, 0, 0, 0, 0, 0))).toBeUndefined();
  });
});

test("a stream without rows is recognized from the second time on, and only as a whole", () => {
  const empty = batchOfColumns([vectorFromArray(["a"], new Utf8()).data[0]!]).slice(0, 0);
  const bytes = encodeBatches([empty]);
  const stream = bytes.subarray(0, -16);
  const [first] = decodeBatches(bytes);
  const [second, ...others] = readFlatStream(stream)!;
  checkBatch(second!);
  expect([second!.numRows, second!.schema.toString(), others]).toEqual([0, first!.schema.toString(), []]);
  expect(readFlatStream(stream.with(-9, stream.at(-9)! ^ 1))).toBeUndefined();
  expect(readFlatStream(stream.subarray(0, -8))).toBeUndefined();
});
