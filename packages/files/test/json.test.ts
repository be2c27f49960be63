/** JSON numbers keep their digits, and objects are read from lines and from lists. */
import { expect, test } from "vitest";
import { readJson } from "../src/json/json-read.ts";
import { DEPTH_MAX } from "../src/json/parse-json.ts";
import { parseSchema } from "../src/values/type-text.ts";
import { json } from "./read-text.ts";

const lines = (...values: string[]) => values.map((value) => `{"v":${value}}\n`).join("");

test.each<[string[], string, unknown[]]>([
  [["1", "-2"], "int64", [1, -2]],
  [["4.0", "5.0"], "float64", [4, 5]],
  [["1", "2.5"], "float64", [1, 2.5]],
  [["1e9999999"], "utf8", ["1e9999999"]],
  [["-0"], "float64", [-0]],
  [["9007199254740993", "1"], "int64", [9007199254740993n, 1]],
  [["18446744073709551615"], "uint64", [18446744073709551615n]],
  [["18446744073709551615", "-1"], "utf8", ["18446744073709551615", "-1"]],
  [["123456789012345678901234"], "utf8", ["123456789012345678901234"]],
  [["9007199254740993", "0.5"], "utf8", ["9007199254740993", "0.5"]],
  [["4051", '"01067"'], "utf8", ["4051", "01067"]],
  [["5", '"9007199254740993"'], "int64", [5, 9007199254740993n]],
  [["0.5", '"Infinity"', "NaN"], "float64", [0.5, Number.POSITIVE_INFINITY, Number.NaN]],
  [['"12"', '"13"'], "utf8", ["12", "13"]],
  [["true", "null"], "bool", [true, null]],
  [["true", "1"], "utf8", ["true", "1"]],
  [["null"], "utf8", [null]],
  [["[1,2.5]", "[]"], "list<float64>", [[1, 2.5], []]],
  [["[18446744073709551615]"], "list<uint64>", [[18446744073709551615n]]],
  [["[5.0]"], "list<float64>", [[5]]],
  [
    ['{"a":1}', '{"b":["x"]}'],
    "struct<a: int64, b: list<utf8>>",
    [
      { a: 1, b: null },
      { a: null, b: ["x"] },
    ],
  ],
  [['"late"', '{ "code" : 7.50 }'], "utf8", ["late", '{"code":7.50}']],
  [["{}"], "utf8", ["{}"]],
  [['"a\\n\\u00e9\\"b"'], "utf8", ['a\né"b']],
])("%j is %s", async (values, type, found) => {
  const { schema, rows } = await json(lines(...values));
  expect(schema).toBe(`v: ${type}`);
  expect(rows.map(([value]) => value)).toEqual(found);
});

test("objects are read one per line, from a list or across lines, and a name may appear late or be missing", async () => {
  const expected = {
    schema: "a: int64, b: utf8",
    rows: [
      [1, null],
      [null, "x"],
    ],
  };
  for (const text of [
    '{"a":1}\n{"b":"x"}\n',
    '\ufeff{"a":1}\r\n\r\n{"b":"x"}',
    '[{"a":1},{"b":"x"}]',
    '[\n  {\n    "a": 1\n  },\n  {\n    "b": "x"\n  }\n]\n',
  ])
    expect(await json(text)).toMatchObject(expected);
});

test.each([
  ['{"a":1}\n{"a":}\n', "line 2: it is not JSON: expected a value"],
  ['{"a":1}\n{"a":1', "line 2: it ends within an object"],
  ['{"a":1}\n[2]\n', "line 2: it is not a JSON object"],
  ['[{"a":1}', 'it is cut short: the list has no "]" at its end'],
  ['{"a":01}\n', "line 1: it is not JSON"],
  ['{"a":"x\ny"}\n', "line 1: there is a control character, such as a line end, within text"],
  ['{"a":"\\x"}\n', "line 1: it is not JSON: expected an escape"],
  ['{"a":1}\n{"a":[1,]}\n', "line 2: it is not JSON: expected a value"],
  ["", "it has no rows to infer a schema from"],
  [`{"a":${"[".repeat(3000)}${"]".repeat(3000)}}`, `line 1: it is nested deeper than ${DEPTH_MAX} levels`],
])("%j is refused: %s", async (text, reason) => {
  await expect(json(text)).rejects.toThrow(reason);
});

test("decimals keep each digit, also within lists", async () => {
  const schema = parseSchema("sum: decimal(20, 2), parts: list<decimal(20, 2)>");
  const { rows } = await json('{"sum":123456789012345678.91,"parts":[123456789012345678.91,1e2]}\n', {
    schema,
  });
  expect(rows).toEqual([["123456789012345678.91", ["123456789012345678.91", "100.00"]]]);
});

test("objects that use data as names are rejected before they exhaust memory", async () => {
  const text = Array.from({ length: 100_000 }, (_, i) => `{"${i}":1}\n`).join("");
  await expect(json(text)).rejects.toThrow("different names, and each uses only a few");
});

test("a block may end anywhere in a row", async () => {
  const filler = "é".repeat(70_000);
  const text = Array.from({ length: 8 }, (_, i) => `{"i":${i},"t":"${filler.slice(i * 1000)}"}\n`).join("");
  const { rows } = await json(text);
  expect(rows.map(([i, t]) => [Number(i), (t as string).length])).toEqual(
    Array.from({ length: 8 }, (_, i) => [i, 70_000 - i * 1000]),
  );
});

/** The first blocks lack the name `b`. */
const LATE = `${'{"a":1}\n'.repeat(80_000)}{"a":2,"b":"late"}\n`;
const TYPES = parseSchema("a: int8, b: utf8");

test("with a schema, a name that first appears far into a file keeps its values", async () => {
  expect((await json(LATE, { schema: TYPES })).rows.at(-1)).toEqual([2, "late"]);
});

test("with a schema, a name that first appears far into a pipe keeps its values", async () => {
  async function* pipe(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(LATE);
  }
  let last: unknown;
  for await (const batch of readJson(pipe(), "f", { schema: TYPES })) last = batch.getChild("b")!.at(-1);
  expect(last).toBe("late");
});
