import { RecordBatch, Table, tableFromArrays, tableToIPC } from "apache-arrow";
import { expect, test } from "vitest";
import { fromJson, toJson } from "./json.ts";

test.each<[unknown, string]>([
  [{ a: [1, "é", null, true] }, '{"a":[1,"é",null,true]}'],
  [new Date(0), '{"$date":"1970-01-01T00:00:00.000Z"}'],
  [-(2n ** 64n), '{"$bigint":"-18446744073709551616"}'],
  [Uint8Array.of(0, 255), '{"$bytes":"AP8="}'],
  [Float32Array.of(0.5, Number.NaN), '{"$vector":[0.5,{"$number":"NaN"}]}'],
  [[undefined, -0], '[{"$undefined":true},{"$number":"-0"}]'],
  [{ $date: "text" }, '{"$object":{"$date":"text"}}'],
  [JSON.parse('{"__proto__":{"a":1}}'), '{"__proto__":{"a":1}}'],
])("%o is encoded as %s, and decoded again", (value, text) => {
  expect(toJson(value)).toBe(text);
  expect(fromJson(text)).toStrictEqual(value);
});

test("batches and tables keep their kind and their rows, and plain Arrow IPC is accepted", () => {
  const table = tableFromArrays({ id: BigInt64Array.of(1n, 2n), name: ["a", "b"] });
  const plain = `{"$batch":"${Buffer.from(tableToIPC(table)).toString("base64")}"}`;
  const decoded = [toJson(table), toJson(table.batches[0]), plain].map(fromJson) as Table[];
  expect(decoded.map(({ constructor: kind }) => kind)).toEqual([Table, RecordBatch, RecordBatch]);
  for (const each of decoded) expect(each.toArray().map(String)).toEqual(table.toArray().map(String));
});

test("a value that would lose its contents is refused", () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [new Map(), new Set(), Promise.resolve(), () => {}, Int32Array.of(1), cycle])
    expect(() => toJson({ value })).toThrow(TypeError);
});

test.each([
  '{"$other":1}',
  '{"$date":"never"}',
  '{"$bigint":1}',
  '{"$bytes":"*"}',
  '{"$vector":["a"]}',
  '{"$batch":"AAAA"}',
  '{"$object":null}',
])("%s is refused", (text) => expect(() => fromJson(text)).toThrow());
