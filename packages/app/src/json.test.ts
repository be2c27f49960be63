import { runInNewContext } from "node:vm";
import { RecordBatch, Table, tableFromArrays, tableToIPC } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import * as codec from "./arrow/codec.ts";
import { provideCodec } from "./arrow/on-demand.ts";
import { fromJson, toJson } from "./json.ts";

provideCodec(codec);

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
  '{"$date":"seat 1"}',
  '{"$date":"03/04/2026"}',
  '{"$date":"2026-02-30T00:00:00Z"}',
  '{"$bigint":1}',
  '{"$bytes":"*"}',
  '{"$vector":["a"]}',
  '{"$batch":"AAAA"}',
  '{"$object":null}',
])("%s is refused", (text) => expect(() => fromJson(text)).toThrow());

test.each([
  ["2026-03-29T02:30:00", "2026-03-29T02:30:00.000Z"],
  ["2026-03-29 02:30:00.123456", "2026-03-29T02:30:00.123Z"],
  ["2026-03-01T02:30+0530", "2026-02-28T21:00:00.000Z"],
  ["2026-03-29t02:30:00z", "2026-03-29T02:30:00.000Z"],
  ["2026-03-29 02:30:00.5+01", "2026-03-29T01:30:00.500Z"],
  ["2026-03-29 02:30:00 -0100", "2026-03-29T03:30:00.000Z"],
  ["2026-03-29 02:30:00 UTC", "2026-03-29T02:30:00.000Z"],
  ["2026-03-29", "2026-03-29T00:00:00.000Z"],
  ["+275760-09-13T00:00:00.000Z", "+275760-09-13T00:00:00.000Z"],
  ["0001-01-01 00:00:00-08:00", "0001-01-01T08:00:00.000Z"],
])("the date %s is the same in every time zone", (text, iso) => {
  vi.stubEnv("TZ", "America/Los_Angeles");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((fromJson(JSON.stringify({ $date: text })) as Date).toISOString()).toBe(iso);
});

test("dates and bytes of another realm keep their types", () => {
  const values = runInNewContext("[new Date(0), Uint8Array.of(1), Float32Array.of(2)]");
  expect(toJson(values)).toBe(toJson([new Date(0), Uint8Array.of(1), Float32Array.of(2)]));
});
