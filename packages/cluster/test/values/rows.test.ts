/** Tests tables of rows against plain lists. Old versions must not change. */

import { howMany } from "@khonsu/properties/how-many";
import {
  Field,
  Float32,
  Float64,
  Int8,
  Int32,
  Int64,
  type RecordBatch,
  Schema,
  Uint32,
  Utf8,
} from "apache-arrow";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { isKeyType, type KeyValue, keyReader } from "../../../core/src/arrow/key-value.ts";
import { RowCodec } from "../../../core/src/index.ts";
import { batchOfColumns, tuplesOf } from "../../../core/test/arrow/batches.ts";
import { buildSliced } from "../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../testkit/src/values/models.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { randomType, TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { Rows } from "../../src/values/rows.ts";
import { appendRows, toBatch } from "../../src/values/stored-value.ts";
import { deletionOf, upsertOf } from "./row-changes.ts";

interface Item {
  readonly id: number;
  readonly price: number;
  readonly name: string;
  readonly stock: number | null;
}

const items = new RowCodec<Item>(
  new Schema([
    new Field("id", new Int32(), false),
    new Field("price", new Float64(), false),
    new Field("name", new Utf8(), false),
    new Field("stock", new Int32(), true),
  ]),
);

function randomItem(random: Random, id: number): Item {
  return {
    id,
    price: random.below(1000) / 4,
    name: "ä".repeat(random.below(4)) + random.below(99),
    stock: random.chance(3) ? null : random.below(50),
  };
}

/** The rows as columns, so that they are no longer plain rows. */
function asColumns(rows: readonly Item[]): RecordBatch {
  const batch = items.toBatch(rows);
  expect(batch.data.children).toHaveLength(4);
  return batch;
}

const readAll = (table: Rows) => table.batches().flatMap((batch) => items.rows(batch));

/** The table without the row with this key. */
function without(table: Rows, key: KeyValue): Rows {
  return table.apply([deletionOf(key)], [], "t");
}

test("any sequence of changes leaves each version equal to a Map model", async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.integer()), (seed) => {
      const random = new Random(seed);
      const size = random.pick([0, 1, 7, 64, 300]);
      const first = Array.from({ length: size }, (_, id) => randomItem(random, id));
      let table = Rows.over(asColumns(first), 0);
      const model = new Map(first.map((row) => [row.id, row]));
      const versions: { table: Rows; rows: Item[] }[] = [];
      for (let step = 0; step < 600; step++) {
        if (random.chance(100)) versions.push({ table, rows: [...model.values()] });
        const id = random.below(size + 200);
        const kind = random.below(20);
        if (kind < 10) {
          const row = randomItem(random, id);
          table = table.upsert((random.chance(2) ? asColumns : items.toBatch.bind(items))([row]), "t");
          model.set(id, row);
        } else if (kind < 16) {
          table = without(table, id);
          model.delete(id);
        } else if (kind === 16) {
          const ids = new Set(Array.from({ length: random.below(60) }, () => random.below(size + 300)));
          const rows = Array.from(ids, (each) => randomItem(random, each));
          table = table.upsert(items.toBatch(rows), "t");
          for (const row of rows) model.set(row.id, row);
        } else if (kind === 17) {
          const rows = Array.from({ length: random.below(60) }, (_, i) =>
            randomItem(random, 1000 * (step + 1) + i),
          );
          table = table.append(asColumns(rows), "t");
          for (const row of rows) model.set(row.id, row);
        } else if (kind === 18 && random.chance(5)) {
          (random.chance(2) ? readAll : (each: Rows) => each.toBatch())(table);
        }
        expect(table.numRows).toBe(model.size);
        expect(table.find(id, "t") >= 0).toBe(model.has(id));
      }
      versions.push({ table, rows: [...model.values()] });
      for (const { table, rows } of versions) {
        expect(readAll(table)).toEqual(rows);
        expect(items.rows(table.toBatch())).toEqual(rows);
        const ids = rows.map(({ id }) => id).reverse();
        expect(items.rows(table.lookUp(ids, "t").rows).reverse()).toEqual(rows);
        for (let i = 0; i < ids.length; i += 7) expect(without(table, ids[i]!).numRows).toBe(rows.length - 1);
      }
    }),
    { numRuns: howMany(2, 300) },
  );
});

describe.each(TYPE_CASES.filter(({ make }) => isKeyType(make())))("by a key column of $name", ({ make }) => {
  test("rows of any type are changed and deleted one by one", () => {
    for (let seed = 0; seed < howMany(1, 30); seed++) {
      const random = new Random(seed);
      const types = [make(), randomType(random, 1)];
      const rowOf = () =>
        batchOfColumns(types.map((type) => buildSliced(type, randomModels(type, 1, random), random, [])));
      let table = Rows.over(rowOf(), 0);
      let model = [
        { key: keyReader(table.toBatch().data.children[0]!)(0)!, tuple: tuplesOf(table.toBatch())[0]! },
      ];
      for (let step = 0; step < 120; step++) {
        const row = rowOf();
        const key = keyReader(row.data.children[0]!)(0);
        const at = model.findIndex((each) => key !== null && Object.is(each.key, key));
        if (at >= 0 && random.chance(3)) {
          table = without(table, key!);
          model = model.toSpliced(at, 1);
          continue;
        }
        if (model.length > 0 && random.chance(4)) {
          const gone = random.pick(model);
          if (gone.key !== null) {
            table = without(table, gone.key);
            model = model.filter((each) => each !== gone);
          }
        }
        const place = model.findIndex((each) => key !== null && sameValueZero(each.key, key));
        const changed = { key: key!, tuple: tuplesOf(row)[0]! };
        model = place < 0 ? [...model, changed] : model.with(place, changed);
        table = table.upsert(row, "t");
        if (random.chance(20)) table.batches();
      }
      expect(table.batches().flatMap(tuplesOf), `seed ${seed}`).toEqual(model.map(({ tuple }) => tuple));
    }
  });
});

function sameValueZero(a: unknown, b: unknown): boolean {
  return a === b || (Number.isNaN(a) && Number.isNaN(b));
}

function table(ids: number[], codes: string[]): RecordBatch {
  const fields = [new Field("id", new Int32(), false), new Field("code", new Utf8(), false)];
  const batch = new RowCodec(new Schema(fields)).toBatch(ids.map((id, i) => ({ id, code: codes[i] })));
  expect(batch.data.children).toHaveLength(2);
  return batch;
}

test("another key column sees the changes made through the first one", () => {
  const base = appendRows(table([1, 2], ["a", "b"]), table([3], ["c"]), "code", "t");
  const renamed = appendRows(base, table([2], ["z"]), "id", "t");
  const found = toBatch(appendRows(renamed, table([7], ["z"]), "code", "t"));
  expect(tuplesOf(found).map(([id]) => id)).toEqual([1, 7, 3]);
});

test("a full read copies only the changed parts", () => {
  const rows = Array.from({ length: 20_000 }, (_, id) => randomItem(new Random(id), id));
  const batch = items.toBatch(rows);
  const table = Rows.over(batch, 0);
  // Deep comparisons of so many rows take seconds.
  const isUntouched = () => table.batches().length === 1 && table.batches()[0] === batch;
  expect(isUntouched()).toBe(true);
  const changed = table.upsert(items.toBatch([{ ...rows[9000]!, price: -1 }]), "t");
  const values = (each: RecordBatch) => each.data.children[1]!.values.buffer;
  const copied = changed.batches().filter((each) => values(each) !== values(batch));
  expect(copied.reduce((sum, { numRows }) => sum + numRows, 0)).toBeLessThanOrEqual(2 * 4096);
  expect(items.rows(changed.toBatch())).toEqual(rows.with(9000, { ...rows[9000]!, price: -1 }));
  expect(isUntouched()).toBe(true);
});

test("corrupt rows are rejected before anything changes", () => {
  const value = appendRows(table([1, 2], ["a", "b"]), table([3], ["c"]), "id", "t");
  const rows = table([4, 5], ["dd", "ee"]);
  rows.data.children[1]!.valueOffsets.set([0, 4, 4]);
  rows.data.children[1]!.valueOffsets.set([0, 9, 4]);
  const code = "KHONSU_INVALID_BATCH";
  expect(() => appendRows(value, rows, "id", "t")).toThrow(expect.objectContaining({ code }));
  expect(tuplesOf(toBatch(value)).map(([id]) => id)).toEqual([1, 2, 3]);
});

test("a table returns rows and chunks by row id", () => {
  const rows = Array.from({ length: 300 }, (_, id) => randomItem(new Random(id), id));
  const base = Rows.over(items.toBatch(rows), 0);
  const put = (id: number) => upsertOf(items, randomItem(new Random(-id), id));
  const next = base.apply([put(70), deletionOf(65), put(1000)], [], "t");
  expect([next.places, next.numRows, next.has(65), next.has(300), next.has(301)]).toEqual([
    301,
    300,
    false,
    true,
    false,
  ]);
  expect(items.rows(next.rowsAt([300, 70, 3])).map(({ id }) => id)).toEqual([1000, 70, 3]);
  expect(next.chunk(0)).toMatchObject({ number: 0, missing: [65] });
  expect(items.rows(next.chunk(0)!.rows)).toHaveLength(300);
  expect(next.chunk(9)).toBeUndefined();
});

test("plain rows are written over columns of every simple type, with nulls and slices", () => {
  const types = [new Int8(), new Uint32(), new Int64(), new Float32(), new Float64(), new Utf8()];
  const fields = [
    new Field("id", new Int32(), false),
    ...types.map((type, i) => new Field(`c${i}`, type, true)),
  ];
  const codec = new RowCodec<Record<string, unknown>>(new Schema(fields));
  const random = new Random(3);
  const rowOf = (id: number) => {
    const n = random.below(100);
    const values = [n, n, BigInt(n), n / 2, n / 3, "é".repeat(n % 3) + "x".repeat(n % 40)];
    return {
      id,
      ...Object.fromEntries(values.map((value, i) => [`c${i}`, random.chance(5) ? null : value])),
    };
  };
  const rows = Array.from({ length: 300 }, (_, id) => rowOf(id));
  const whole = codec.toBatch([rowOf(-1), rowOf(-2), rowOf(-3), ...rows]);
  let table = Rows.over(whole.slice(3), 0);
  for (let step = 0; step < 2000; step++) {
    const id = random.below(300);
    rows[id] = rowOf(id);
    table = table.upsert(codec.toBatch([rows[id]]), "t");
    if (step % 500 === 0) expect(table.batches().flatMap((batch) => codec.rows(batch))).toEqual(rows);
  }
  expect(codec.rows(table.toBatch())).toEqual(rows);
});
