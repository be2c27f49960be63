/** RC-2: a digest depends only on the values of the rows. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeBatches } from "@khonsu/core/values";
import {
  Dictionary,
  Field,
  Int16,
  Int32,
  List,
  type RecordBatch,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { ShardValue } from "../shard/values/shard-value.ts";
import { SliceDigest } from "./slice-digest.ts";

type Row = readonly [id: number, city: string | null, tags: readonly number[] | null];

const CITY = new Dictionary(new Utf8(), new Int16());
const TAGS = new List(new Field("item", new Int32(), true));
const ROWS: readonly Row[] = [
  [1, "Oslo", [1, 2]],
  [2, null, []],
  [3, "Lima", null],
];

function batchOf(rows: readonly Row[]): RecordBatch {
  const column = (index: number) => rows.map((row) => row[index]);
  return new Table({
    id: vectorFromArray(column(0), new Int32()),
    city: vectorFromArray(column(1), CITY),
    tags: vectorFromArray(column(2), TAGS),
  }).batches[0]!;
}

const bytesOf = (rows: readonly Row[]) => encodeBatches([batchOf(rows)]);

function upserted(base: ShardValue | undefined, rows: readonly Row[]): ShardValue {
  return ShardValue.change(base, [{ keyColumn: "id", put: bytesOf(rows), deleted: undefined }], "key")!;
}

function digestOf(value: ShardValue, isByRows = true, key = "key", timestamp = 1): Promise<number> {
  return new SliceDigest(async () => {}).of(
    [{ key, timestamp: timestamp as CommitTimestamp, value }],
    isByRows,
  );
}

test("equal rows have the same digest, regardless of chunks, dictionaries and history", async () => {
  const changed = upserted(upserted(undefined, [[3, "Rome", [9]]]), ROWS);
  const values = [
    ShardValue.ofChunks(ROWS.map((row) => bytesOf([row]))),
    ShardValue.of(encodeBatches([batchOf([[0, "Bern", [7]], ...ROWS]).slice(1)])),
    changed,
    ShardValue.ofChunks(changed.chunks()),
  ];
  const expected = await digestOf(ShardValue.of(bytesOf(ROWS)));
  for (const value of values) expect(await digestOf(value)).toBe(expected);
});

test("a different value, row, key or timestamp gives a different digest", async () => {
  const variants: readonly (readonly Row[])[] = [
    ROWS,
    ROWS.slice(1),
    ROWS.with(1, [2, "", []]),
    ROWS.with(1, [2, null, null]),
    ROWS.with(0, [1, "Oslo", [2, 1]]),
    ROWS.with(0, [1, "Lima", [1, 2]]).with(2, [3, "Oslo", null]),
  ];
  const table = upserted(undefined, ROWS);
  const digests = await Promise.all([
    ...variants.map((rows) => digestOf(upserted(undefined, rows), false)),
    digestOf(table, false, "other"),
    digestOf(table, false, "key", 2),
  ]);
  expect(new Set(digests).size).toBe(digests.length);
});

test("bytes that are not rows have a digest", async () => {
  const [a, b] = [1, 2].map((byte) => digestOf(ShardValue.of(Uint8Array.of(byte))));
  expect(await a).not.toBe(await b);
});

test("a large table is digested over many event loop turns", async () => {
  const value = upserted(
    undefined,
    Array.from({ length: 20_000 }, (_, id): Row => [id, "Oslo", null]),
  );
  let advisoryLocks = 0;
  await new SliceDigest(async () => void advisoryLocks++).of(
    [{ key: "key", timestamp: 1 as CommitTimestamp, value }],
    false,
  );
  expect(advisoryLocks).toBeGreaterThanOrEqual(3);
});
