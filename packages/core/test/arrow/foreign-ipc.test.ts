/**
 * Tests the decoding of Arrow IPC from untrusted sources. Valid rows of all types are kept, and corrupt or
 * forged bytes are rejected or give a usable batch.
 */

import { howMany } from "@khonsu/properties/how-many";
import { type RecordBatch, RecordBatchFileWriter, RecordBatchStreamWriter } from "apache-arrow";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildData } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { randomType, TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { concatBatches } from "../../src/arrow/concat.ts";
import { isKhonsuError } from "../../src/errors.ts";
import { decodeForeign } from "../../src/ipc/foreign-ipc.ts";
import { decodeBatches, encodeBatches } from "../../src/ipc/ipc.ts";
import { batchForIpc } from "../../src/ipc/ipc-input.ts";
import { batchOfColumns, tuplesOf } from "./batches.ts";

function randomBatch(random: Random, type = randomType(random, 3), count = 1 + random.below(8)) {
  return batchForIpc(batchOfColumns([buildData(type, randomModels(type, count, random), random)]));
}

describe.each(TYPE_CASES)("foreign $name", ({ make }) => {
  test("is decoded from a stream and from a file with its rows unchanged", () => {
    for (let seed = 0; seed < howMany(2, 8); seed++) {
      const batch = randomBatch(new Random(seed), make());
      for (const writer of [RecordBatchStreamWriter, RecordBatchFileWriter]) {
        const bytes = writer.writeAll([batch, batch]).toUint8Array(true);
        expect(tuplesOf(decodeForeign(bytes)), `seed ${seed}`).toEqual(
          tuplesOf(concatBatches([batch, batch])),
        );
      }
    }
  });
});

/**
 * Reads every value. Values that are valid in Arrow but out of range in JavaScript, such as a date in the
 * year 10^9, may throw.
 */
function readAll(batch: RecordBatch): void {
  try {
    tuplesOf(batch);
  } catch (error) {
    if (!(error instanceof TypeError && error.message.includes("not safe to convert"))) throw error;
  }
}

/** An accepted batch must be usable: every row can be read, and it can be concatenated and written again. */
function assertUsable(bytes: Uint8Array): boolean {
  try {
    const batch = decodeForeign(bytes);
    readAll(batch);
    decodeBatches(encodeBatches([concatBatches([batch, batch])]));
    return true;
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    return false;
  }
}

const change = fc.tuple(fc.nat(), fc.oneof(fc.nat({ max: 255 }), fc.constantFrom(0, 1, 0x7f, 0x80, 0xff)));

test("modified bytes are rejected or decode to a usable batch", async () => {
  let refused = 0;
  let used = 0;
  const property = fc.property(
    fc.noBias(fc.integer()),
    fc.array(change, { minLength: 1, maxLength: 4 }),
    fc.boolean(),
    (seed, changes, isFile) => {
      const writer = isFile ? RecordBatchFileWriter : RecordBatchStreamWriter;
      const bytes = writer
        .writeAll([randomBatch(new Random(seed))])
        .toUint8Array(true)
        .slice();
      for (const [offset, value] of changes) bytes[offset % bytes.length] = value;
      if (assertUsable(bytes)) used++;
      else refused++;
    },
  );
  await fc.assert(property, { numRuns: howMany(400, 3000) });
  expect(refused).toBeGreaterThan(20);
  expect(used).toBeGreaterThan(20);
});

test("every byte of a small stream, replaced with values typical of offsets and lengths", () => {
  const random = new Random(1);
  const types = ["Utf8", "List", "Dictionary"].map((name) =>
    TYPE_CASES.find((each) => each.name.startsWith(name))!.make(),
  );
  for (const type of types) {
    const bytes = RecordBatchStreamWriter.writeAll([randomBatch(random, type, 3)])
      .toUint8Array(true)
      .slice();
    for (let place = 0; place < bytes.length; place += howMany(11, 1)) {
      const before = bytes[place]!;
      for (const value of [0, 1, 0x7f, 0x80, 0xff, before ^ 4]) {
        bytes[place] = value;
        assertUsable(bytes);
      }
      bytes[place] = before;
    }
    expect(assertUsable(bytes)).toBe(true);
  }
});

test("truncated streams and random bytes are rejected or decode to a usable batch", async () => {
  const bytes = encodeBatches([randomBatch(new Random(3))]);
  for (let length = 0; length < bytes.length; length++) assertUsable(bytes.subarray(0, length));
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (noise) => {
      assertUsable(noise);
    }),
    { numRuns: howMany(100, 1000) },
  );
  expect(() => decodeForeign(new Uint8Array(0))).toThrow(
    expect.objectContaining({ code: "KHONSU_INVALID_BATCH" }),
  );
});

/** The beginning of a stream: a schema message without fields. */
function schemaMessage({ version, byteOrder }: { version: number; byteOrder: number }): Uint8Array {
  const words = [
    // The root offset, the sizes of the vtable and the message, and the offsets of version, type and header.
    [16, 0],
    [10, 12],
    [4, 6],
    [8, 0],
    [12, 0],
    [version, 1],
    [12, 0],
    // The same for the schema, whose first field is the byte order.
    [6, 8],
    [4, 0],
    [8, 0],
    [byteOrder, 0],
  ];
  return Buffer.concat([
    Uint8Array.from([0xff, 0xff, 0xff, 0xff, 4 * words.length, 0, 0, 0]),
    new Uint8Array(Uint16Array.from(words.flat()).buffer),
  ]);
}

test("old metadata versions and big-endian data are rejected with a specific message", () => {
  expect(() => decodeForeign(schemaMessage({ version: 4, byteOrder: 0 }))).toThrow("it has no columns");
  expect(() => decodeForeign(schemaMessage({ version: 3, byteOrder: 0 }))).toThrow("version V4");
  expect(() => decodeForeign(schemaMessage({ version: 4, byteOrder: 1 }))).toThrow("big-endian");
});
