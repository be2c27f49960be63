/** Tests that encoding and decoding a value keeps its rows, and that corrupt bytes are rejected. */

import { howMany } from "@khonsu/properties/how-many";
import { Data, Null, RecordBatchStreamWriter, tableFromArrays, tableFromIPC } from "apache-arrow";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildData, buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { randomType, TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { concatBatches } from "../../src/arrow/concat.ts";
import { isKhonsuError } from "../../src/errors.ts";
import { decodeBatches, encodeBatches } from "../../src/ipc/ipc.ts";
import { batchForIpc } from "../../src/ipc/ipc-input.ts";
import { batchOfColumns, tuplesOf } from "./batches.ts";
import { schemasMatch } from "./schemas-match.ts";

function randomBatches(
  make: () => import("apache-arrow").DataType,
  counts: readonly number[],
  random: Random,
) {
  const type = make();
  return counts.map((count) => {
    const models = randomModels(type, count, random);
    const padding = randomModels(type, 1 + random.below(9), random);
    return batchOfColumns([
      random.chance() ? buildData(type, models, random) : buildSliced(type, models, random, padding),
    ]);
  });
}

describe.each(TYPE_CASES)("IPC of $name", ({ make }) => {
  test("round-trips every row of columns that share memory", () => {
    const random = new Random(1);
    const type = make();
    const column = buildData(type, randomModels(type, 16, random), random);
    const batch = batchOfColumns([column, column, column]);
    expect(decodeBatches(encodeBatches([batch, batch])).flatMap(tuplesOf)).toEqual(
      [batch, batch].flatMap(tuplesOf),
    );
  });

  test("round-trips every row of whole, sliced, empty and concatenated batches", () => {
    for (let seed = 0; seed < howMany(3, 15); seed++) {
      const random = new Random(seed);
      const batches = randomBatches(make, [random.below(20), 0, random.below(40), 5], random);
      for (const values of [batches, [concatBatches(batches)], [batches[1]!]]) {
        const decoded = decodeBatches(encodeBatches(values));
        expect(decoded.flatMap(tuplesOf), `seed ${seed}`).toEqual(values.flatMap(tuplesOf));
        expect(schemasMatch(decoded[0]!.schema, values[0]!.schema)).toBe(true);
      }
    }
  });
});

test("random nested schemas and slices survive any number of round trips", async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.integer()), (seed) => {
      const random = new Random(seed);
      const types = Array.from({ length: 1 + random.below(3) }, () => randomType(random, 3));
      const batches = Array.from({ length: 1 + random.below(3) }, () => {
        const count = random.below(8);
        const padding = random.below(4);
        return batchOfColumns(
          types.map((type) =>
            buildSliced(type, randomModels(type, count, random), random, randomModels(type, padding, random)),
          ),
        );
      });
      const once = decodeBatches(encodeBatches(batches));
      expect(once.flatMap(tuplesOf)).toEqual(batches.flatMap(tuplesOf));
      expect(decodeBatches(encodeBatches(once)).flatMap(tuplesOf)).toEqual(batches.flatMap(tuplesOf));
      expect(tuplesOf(concatBatches([...once, ...once])).length).toBe(2 * once.flatMap(tuplesOf).length);
    }),
    { numRuns: howMany(15, 300) },
  );
});

describe("damaged bytes", () => {
  const random = new Random(11);
  const [batch] = randomBatches(() => randomType(random, 2), [20], random);
  const bytes = encodeBatches([batch!, batch!]);

  function isRefused(damaged: Uint8Array): boolean {
    try {
      decodeBatches(damaged);
    } catch (error) {
      return isKhonsuError(error, "KHONSU_STORAGE_CORRUPT");
    }
    return false;
  }

  test("are rejected if truncated at any position", () => {
    for (let length = 0; length < bytes.length; length++)
      expect(isRefused(bytes.subarray(0, length))).toBe(true);
  });

  test("are rejected if any single bit is flipped", () => {
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const damaged = bytes.slice();
      damaged[bit >> 3] = damaged[bit >> 3]! ^ (1 << (bit & 7));
      if (!isRefused(damaged)) expect.fail(`bit ${bit} changed and was not noticed`);
    }
  });

  test("are rejected if parts are overwritten, moved, repeated or missing", async () => {
    await fc.assert(
      fc.property(
        fc.nat(bytes.length),
        fc.nat(bytes.length),
        fc.uint8Array({ maxLength: 64 }),
        (a, b, noise) => {
          const damaged = Uint8Array.from([...bytes.subarray(0, a), ...noise, ...bytes.subarray(b)]);
          const isSame = damaged.length === bytes.length && damaged.every((byte, i) => byte === bytes[i]);
          return isSame || isRefused(damaged);
        },
      ),
      { numRuns: howMany(50, 500) },
    );
  });

  test("garbage is rejected", async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 400 }), isRefused));
  });
});

test("the bytes are an Arrow IPC stream that apache-arrow can read directly", () => {
  const random = new Random(5);
  const batches = randomBatches(TYPE_CASES[4]!.make, [3, 4], random);
  const table = tableFromIPC(encodeBatches(batches));
  expect(table.batches.flatMap(tuplesOf)).toEqual(batches.flatMap(tuplesOf));
});

test("bytes at any offset in a buffer are decoded", () => {
  const random = new Random(6);
  const batches = randomBatches(TYPE_CASES[6]!.make, [9], random);
  const bytes = encodeBatches(batches);
  for (let offset = 0; offset < 9; offset++) {
    const moved = new Uint8Array(bytes.length + offset);
    moved.set(bytes, offset);
    expect(decodeBatches(moved.subarray(offset)).flatMap(tuplesOf)).toEqual(batches.flatMap(tuplesOf));
  }
});

test("a batch that apache-arrow writes correctly is encoded unchanged", () => {
  const random = new Random(7);
  const type = TYPE_CASES.find(({ name }) => name.startsWith("Utf8 "))!.make();
  const batch = batchOfColumns([buildSliced(type, randomModels(type, 5, random), random, [])]);
  expect(batchForIpc(batch)).toBe(batch);
});

test.each(TYPE_CASES)(
  "$name, sliced, is written correctly by apache-arrow's own writer once prepared",
  ({ make }) => {
    const random = new Random(8);
    const type = make();
    const batch = batchOfColumns([
      buildSliced(type, randomModels(type, 9, random), random, randomModels(type, 3, random)),
    ]);
    const bytes = RecordBatchStreamWriter.writeAll([batchForIpc(batch)]).toUint8Array(true);
    expect(tableFromIPC(bytes).batches.flatMap(tuplesOf)).toEqual(tuplesOf(batch));
  },
);

test("a value is read at any memory alignment", () => {
  for (const { name, make } of TYPE_CASES) {
    const [batch] = randomBatches(make, [5], new Random(7));
    const sealed = encodeBatches([batch!]);
    for (let at = 0; at < 8; at++) {
      // Node sockets and databases return part of a larger buffer.
      const buffer = Buffer.alloc(sealed.length + 8);
      buffer.set(sealed, at);
      const [read] = decodeBatches(buffer.subarray(at, at + sealed.length));
      expect(tuplesOf(read!), `${name} at ${at}`).toEqual(tuplesOf(batch!));
    }
  }
});

test("a table of only nulls round-trips at any length", () => {
  const length = 3 * 2 ** 20;
  const batch = batchOfColumns([new Data(new Null(), 0, length, length)]);
  expect(decodeBatches(encodeBatches([batch]))[0]!.numRows).toBe(length);
});

test("a column with an empty name round-trips like any other", () => {
  const batch = tableFromArrays({ "": Int32Array.of(1, 2), a: Int32Array.of(3, 4) }).batches[0]!;
  const [read] = decodeBatches(encodeBatches([batch]));
  expect(read!.schema.fields.map(({ name }) => name)).toEqual(["", "a"]);
  expect(tuplesOf(concatBatches([read!, batch]))).toEqual([...tuplesOf(batch), ...tuplesOf(batch)]);
});

test("two columns over one typed array keep their values beside a dictionary", () => {
  const numbers = Int32Array.of(5, 6);
  const { batches } = tableFromArrays({ a: numbers, b: numbers, text: ["x", "y"] });
  expect(decodeBatches(encodeBatches(batches)).flatMap(tuplesOf)).toEqual(batches.flatMap(tuplesOf));
});
