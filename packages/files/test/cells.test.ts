/**
 * A cell gets a type only if the value, printed again, reads the same to a person. The test generates cells
 * that look like numbers, dates and times, and compares the results with the original digits.
 */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { typesOf } from "../src/csv/cell-types.ts";
import { quickTypes } from "../src/csv/column-types.ts";
import { Cells, RAW } from "../src/text/cells.ts";
import { newColumn } from "../src/text/read-table.ts";
import { RowFault } from "../src/text/row-fault.ts";
import { fixedValues } from "../src/values/fixed-value.ts";
import { toText } from "../src/values/plain.ts";
import { readerOf } from "../src/values/read-value.ts";
import { parseSchema } from "../src/values/type-text.ts";
import { csv } from "./read-text.ts";

const digits = fc.stringMatching(/^\d{1,20}$/);
const numbers = fc
  .tuple(
    fc.constantFrom("", "-", "+"),
    digits,
    fc.constantFrom("", ".", ","),
    fc.stringMatching(/^\d{0,20}$/),
    fc.stringMatching(/^(e[+-]?\d{1,4})?$/),
  )
  .map((parts) => parts.join(""));
const dates = fc
  .tuple(
    fc.constantFrom("2024", "1969", "0099", "24"),
    fc.constantFrom("-", "/", "."),
    fc.integer({ min: 0, max: 13 }),
    fc.integer({ min: 0, max: 32 }),
  )
  .map(([year, mark, month, day]) =>
    [year, String(month).padStart(2, "0"), String(day).padStart(2, "0")].join(mark),
  );
const clocks = fc.stringMatching(/^[ T][012]?\d:[0-6]\d(:[0-6]\d(\.\d{1,9})?)?$/);
const ends = fc.constantFrom("", "", "", "Z", " UTC", "+02", "-03:30", " PM", " or later", "x");
const times = fc.tuple(dates, fc.oneof(fc.constant(""), clocks), ends).map((parts) => parts.join(""));
const words = fc.constantFrom(
  "true",
  "False",
  "nan",
  "Infinity",
  "-inf",
  "1.234",
  "1,234",
  "1.234,5",
  "52e7310",
  "00",
  "-0",
  ".5",
  "5.",
  "0x1f",
  "١٢",
);
const cells = fc.oneof(numbers, times, words, digits, fc.double().map(String));

/** A decimal number as an integer and a power of ten, so that two texts can be compared without floats. */
function exactly(text: string): readonly [string, number] | undefined {
  const [, sign = "", whole = "", fraction = "", exponent = "0"] =
    /^([+-]?)(\d*)\.?(\d*)(?:e([+-]?\d+))?$/i.exec(text) ?? [];
  const all = (whole + fraction).replace(/^0+/, "");
  const significant = all.replace(/0+$/, "");
  if (whole + fraction === "") return undefined;
  if (significant === "") return [`${sign}0`, 0];
  return [sign + significant, Number(exponent) - fraction.length + all.length - significant.length];
}

test("a cell is a number only if it has a usual number format and its digits round-trip", async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(numbers, digits), { minLength: 1, maxLength: 3 }), async (column) => {
      const { schema, rows } = await csv(`c,d\n${column.map((cell) => `"${cell}",x\n`).join("")}`);
      const found = rows.map(([value]) => toText(value!));
      if (schema.startsWith("c: utf8")) expect(found).toEqual(column);
      else if (!column.some((cell) => cell.includes(",")))
        for (const [i, cell] of column.entries()) {
          expect(cell).not.toMatch(/^\+|^-?0\d/);
          // A fraction with more digits than a double can distinguish was printed by a program from that
          // double.
          const isLong = cell.replace(/\D/g, "").length > 17;
          if (isLong) expect(Number(found[i])).toBe(Number(cell));
          else expect(exactly(found[i]!)).toEqual(exactly(cell));
        }
    }),
    { numRuns: howMany(30, 1000) },
  );
});

test("arbitrary text becomes a value of the inferred type or stays unchanged", async () => {
  await fc.assert(
    fc.property(cells, async (cell) => {
      const { schema, rows } = await csv(`c,d\n"${cell}",x\n`);
      const [[value]] = rows as [[string]];
      if (schema.startsWith("c: utf8")) expect(value).toBe(cell);
      if (schema.startsWith("c: date32") || schema.startsWith("c: timestamp")) {
        expect(cell).not.toMatch(/or later|x$/);
        // The value contains the same day, month and year, unless a time zone has changed the day.
        const parts = cell.slice(0, 10).split(/[-/.]/).map(Number).sort();
        if (!/[+-]\d\d(:\d\d)?$/.test(cell.slice(10)))
          expect(value.slice(0, 10).split("-").map(Number).sort()).toEqual(parts);
      }
    }),
    { numRuns: howMany(60, 2000) },
  );
});

test("the fast and slow paths infer the same types for a cell", async () => {
  await fc.assert(
    fc.property(cells, (cell) => {
      const bytes = Buffer.from(`  ${cell}  `);
      const quick = quickTypes(bytes, 2, bytes.length - 2);
      if (quick !== 0) expect(quick).toBe(typesOf(cell));
    }),
    { numRuns: howMany(400, 10_000) },
  );
});

const TYPES =
  "int64 uint64 int8 uint16 float64 bool date32 timestamp[s] timestamp[ms] timestamp[us] timestamp[us,UTC]".split(
    " ",
  );

test("the fast and slow paths convert a cell to the same value, or both reject it", async () => {
  await fc.assert(
    fc.property(cells, fc.constantFrom(...TYPES), (cell, type) => {
      const [field] = parseSchema(`c: ${type}`).fields;
      const column = newColumn({ field: field!, at: 0, format: {} }, 1);
      const block = new Cells();
      block.reset(Buffer.from(cell), 1);
      [block.end[0], block.kind[0]] = [block.bytes.length, RAW];
      block.endRow(0, 1);
      const quick = outcome(() => {
        column.add(block, 0, 1);
        return readerOf(column.finish())(0);
      });
      const slow = outcome(() => {
        const values = fixedValues(field!.type, 1);
        values.set(0, cell);
        return [...new Uint8Array(values.buffer.buffer)].join();
      });
      expect(quick === "refused").toBe(slow === "refused");
      if (slow !== "refused") {
        const data = column.finish();
        const bytes = new Uint8Array(data.values.buffer, data.values.byteOffset, data.values.byteLength);
        expect([...bytes].join()).toBe(slow);
      }
    }),
    { numRuns: howMany(400, 10_000) },
  );
});

function outcome<T>(run: () => T): T | "refused" {
  try {
    return run();
  } catch (error) {
    if (
      error instanceof RowFault ||
      error instanceof RangeError ||
      (error as Error).constructor.name === "ValueError"
    )
      return "refused";
    throw error;
  }
}
