import { decodeBatches, encodeBatches } from "@khonsu/core/values";
import { describe, expect, test } from "vitest";
import { buildSliced } from "./build-data.ts";
import { randomModels } from "./models.ts";
import { Random } from "./random.ts";
import { readModels } from "./read-models.ts";
import { TableGenerator } from "./table-generator.ts";
import { TYPE_CASES } from "./types.ts";

const rows = (count: number) => Array.from({ length: count }, (_, id) => ({ id, stamp: 7 * id }));

test.each(TYPE_CASES)("readModels returns the models from which $name was built", ({ make }) => {
  const [type, random] = [make(), new Random(1)];
  const models = randomModels(type, 12, random);
  expect(readModels(buildSliced(type, models, random, randomModels(type, 3, random)))).toEqual(models);
});

describe("TableGenerator", () => {
  test("recognizes its rows after they were encoded", () => {
    for (let seed = 0; seed < 60; seed++) {
      const generator = new TableGenerator(seed);
      const [decoded] = decodeBatches(encodeBatches([generator.batch(rows(seed % 12))]));
      expect(generator.check(decoded!)).toEqual(rows(seed % 12));
    }
  });

  test("reports a row in which one bit has changed", () => {
    const generator = new TableGenerator(1, { columns: ["nanos"] });
    const batch = generator.batch(rows(8));
    const column = batch.data.children[2]!;
    for (let row = 0; row < 8; row++) column.values[row] ^= 1n;
    expect(() => generator.check(batch)).toThrow(/Row \d of/);
  });

  test("reaches the limit of 8-bit indices and the largest blob", () => {
    const batch = new TableGenerator(2, { columns: ["category", "blob"], blobBytesMax: 5000 }).batch(
      rows(700),
    );
    expect(String(batch.schema.fields[2]!.type)).toBe("Dictionary<Int16, Utf8>");
    const lengths = readModels(batch.data.children[3]!).flatMap(
      (blob) => (blob as Uint8Array | null)?.length ?? [],
    );
    expect([Math.min(...lengths), Math.max(...lengths)]).toEqual([1, 5000]);
  });
});
