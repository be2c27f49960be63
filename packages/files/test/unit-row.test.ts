/** A row of units below the header is read as data, with one note that names it. */
import { expect, test } from "vitest";
import { parseSchema } from "../src/values/type-text.ts";
import { csv } from "./read-text.ts";

const MEASURED = "mass,speed,heat\nkg,m/s,[°C]\n1.5,2,20\n2.5,3,21\n";

test("one note names the line, the units and the ways out", async () => {
  const { schema, rows, notes } = await csv(MEASURED);
  expect(schema).toBe("mass: utf8, speed: utf8, heat: utf8");
  expect(rows).toHaveLength(3);
  expect(notes).toEqual([
    'line 2 looks like units ("kg" in column "mass", "m/s" in column "speed", "[°C]" in column "heat") ' +
      "but was read as data, so the values below them stay text: delete the line, make it the header with " +
      "--header-line 2, or declare the columns as utf8 with --schema",
  ]);
});

test("the options that the note names end it, and a number type refuses the line", async () => {
  const skipped = await csv(MEASURED, { headerLine: 2 });
  expect(skipped.rows).toEqual([
    [1.5, 2, 20],
    [2.5, 3, 21],
  ]);
  expect(skipped.notes).toEqual([]);
  const typed = (type: string) =>
    csv(MEASURED, { schema: parseSchema(`mass: ${type}, speed: utf8, heat: utf8`) });
  expect((await typed("utf8")).notes).toEqual([]);
  await expect(typed("float64")).rejects.toThrow(/line 2: .*"kg"/);
});

test.each([
  ["one row of values", "mass,speed\nkg,m/s\n1.5,2\n", "line 2 looks like units"],
  ["no unit for text", "name,mass\n,kg\na,1\nb,2\n", '("kg" in column "mass")'],
  ["a dash for text", "name,mass\n-,kg\na,1\nb,NA\n", '("kg" in column "mass")'],
  ["a dash for numbers", "id,mass\n-,kg\n1,2\n", '("kg" in column "mass", "-" in column "id")'],
  ["dates and decimal commas", "day;mass\nISO;(kg)\n2026-01-02;1,5\n", '"ISO" in column "day", "(kg)"'],
  ["a title", "Report\n\nid,mass,speed\n,kg,m/s\n1,1.5,2\n2,2,3\n", "--header-line 4"],
  ["many columns", "a,b,c,d,e\nm,m,m,m,m\n1,2,3,4,5\n", 'column "c", and 2 more)'],
  ["many blocks", `mass,speed\nkg,m/s\n${"1.5,2\n".repeat(100_000)}`, "line 2 looks like units"],
])("units are noted with %s", async (_, text, expected) => {
  const { notes } = await csv(text);
  expect(notes.filter((note) => /units|stays text/.test(note))).toEqual([expect.stringContaining(expected)]);
});

test.each([
  ["text", "name,city\nAnn,Oslo\nBob,Rome\n"],
  ["units as values", "unit,factor\nkg,1000\ng,1\n"],
  ["text with some numbers", "room,wing\nA,B\n12,3\nC,D\n"],
  ["one odd cell beside text", "name,room\nAnn,B2\nBob,12\n"],
  ["codes", "zip,phone\n00123,+41\n12345,42\n"],
  ["missing values", "mass,speed\nNA,n/a\n1,2\n"],
  ["a single row", "name,city\nAnn,Oslo\n"],
])("there is no note for %s", async (_, text) => {
  expect((await csv(text)).notes).toEqual([]);
});
