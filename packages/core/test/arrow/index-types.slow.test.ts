/** Tests AV-24: dictionaries widen and narrow with their live values, regardless of a value's history. */

import { howMany } from "@khonsu/properties/how-many";
import {
  type Data,
  type DataType,
  Dictionary,
  Field,
  Float32,
  Int8,
  Int32,
  makeData,
  makeVector,
  type RecordBatch,
  Struct,
  Table,
  Uint8,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { describe, expect, test } from "vitest";
import { deleteRows, findRows } from "../../../cluster/src/values/rows-by-key.ts";
import {
  appendRows,
  chunksOf,
  hasRoomFor,
  type StoredValue,
  toBatch,
  toTable,
} from "../../../cluster/src/values/stored-value.ts";
import { TableGenerator } from "../../../testkit/src/values/index.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { describeRows } from "../../../testkit/src/values/read-models.ts";
import { type CommitRecord, Khonsu, MemoryStorage } from "../../src/index.ts";
import {
  decodeBatches,
  encodeBatches,
  rangesOfSize,
  toRecordBatch,
  withUsedValues,
} from "../../src/values.ts";

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);
const category = (indices = new Int8() as Dictionary["indices"], isOrdered = false): Dictionary =>
  new Dictionary(new Utf8(), indices, undefined, isOrdered);

function rows(ids: readonly number[], nameOf = (id: number) => `c${id}`, type = category()): RecordBatch {
  const id = vectorFromArray([...ids], new Int32());
  return toRecordBatch(new Table({ id, city: vectorFromArray(ids.map(nameOf), type) }));
}

const upsert = (value: StoredValue, batch: RecordBatch): StoredValue => appendRows(value, batch, "id", "k");
const append = (value: StoredValue, batch: RecordBatch): StoredValue =>
  appendRows(value, batch, undefined, "k");
const remove = (value: StoredValue, ids: number[]): StoredValue => deleteRows(value, rows(ids), "id", "k");
const cities = (batch: RecordBatch): unknown[] => [...batch.getChild("city")!];
const dictionaryOf = (value: StoredValue): unknown[] => [...toBatch(value).data.children[1]!.dictionary!];

/** The index type, which must be the same however the value is read. */
function indicesOf(value: StoredValue): string {
  const schemas = [toTable(value), ...chunksOf(value), toBatch(value)].map(({ schema }) => schema);
  return [...new Set(schemas.map(({ fields }) => String(fields[1]!.type.indices)))].join();
}

describe.each([
  ["append", append],
  ["upsert", upsert],
])("%s", (_, add) => {
  test("keeps the declared index type up to its limit, and then takes the next wider one", () => {
    const full = add(rows(range(0, 100)), rows(range(100, 128)));
    const wide = add(full, rows([128]));
    expect(cities(toBatch(wide))).toEqual(range(0, 129).map((id) => `c${id}`));
    expect([indicesOf(wide), indicesOf(full)]).toEqual(["Int16", "Int8"]);
    expect(cities(toBatch(add(wide, rows([129])))).at(-1)).toBe("c129");
  });

  test("widens unsigned indices to unsigned ones", () => {
    const type = category(new Uint8());
    expect(indicesOf(add(rows(range(0, 256), undefined, type), rows([256], undefined, type)))).toBe("Uint16");
  });

  test("does not count unused values", () => {
    const value = add(rows(range(0, 128)).slice(0, 2), rows(range(128, 256)).slice(0, 1));
    expect([indicesOf(value), dictionaryOf(value)]).toEqual(["Int8", ["c0", "c1", "c128"]]);
  });

  test("accepts rows with any index type", () => {
    const wide = category(new Int32());
    expect(indicesOf(add(rows([0]), rows([1], undefined, wide)))).toBe("Int8");
    expect(indicesOf(add(rows([0]), rows(range(1, 5000), undefined, wide)))).toBe("Int16");
    expect(indicesOf(add(rows([0], undefined, wide), rows([1])))).toBe("Int32");
  });
});

test("a read returns to the declared type once the live values fit, even after encoding", () => {
  const wide = upsert(rows(range(0, 128)), rows([128]));
  const [decoded] = decodeBatches(encodeBatches([toBatch(wide)]));
  for (const value of [wide, decoded!]) {
    const narrow = remove(value, [5]);
    expect(indicesOf(narrow)).toBe("Int8");
    expect(toBatch(narrow).schema.fields[1]!.metadata.size).toBe(0);
    expect(indicesOf(findRows(value, [128], "id", "k"))).toBe("Int8");
    expect(indicesOf(value)).toBe("Int16");
  }
});

test.each([append, upsert])(
  "a few rows of a widened table return to the declared type at a change: %#",
  (add) => {
    const few = toBatch(upsert(rows(range(0, 128)), rows([128]))).slice(0, 2);
    expect(indicesOf(add(few, rows([500])))).toBe("Int8");
  },
);

test.each([append, upsert])("NaNs with different bits stay different dictionary values: %#", (add) => {
  const nan = (id: number): RecordBatch => {
    const dictionary = makeVector(new Float32Array(Uint32Array.of(0x7fc00000 + id).buffer));
    const type = new Dictionary(new Float32(), new Int8(), 0);
    return rows([id]).setChildAt(
      1,
      makeVector(makeData({ type, length: 1, data: Int8Array.of(0), dictionary })),
    );
  };
  expect(describeRows(toBatch(add(nan(1), nan(2))))).toEqual([nan(1), nan(2)].flatMap(describeRows));
});

test("replaced values are freed, with or without reads in between", () => {
  for (const isRead of [false, true]) {
    let value: StoredValue = rows(range(0, 500), () => "new");
    for (const step of range(0, 300)) {
      value = upsert(
        value,
        rows([7], () => `step ${step}`),
      );
      if (isRead) toBatch(value);
    }
    expect([indicesOf(value), dictionaryOf(value)]).toEqual(["Int8", ["new", "step 299"]]);
  }
});

test("equal lists and structs count as one dictionary value", () => {
  const inner = new Struct([new Field("a", new Int32(), true)]);
  const type = new Dictionary(inner, new Int8());
  const one = (id: number): RecordBatch => {
    const dictionary = vectorFromArray([{ a: id % 3 }], inner);
    const city = makeData({ type, length: 1, data: Int8Array.of(0), dictionary });
    return rows([id]).setChildAt(1, new (dictionary.constructor as new (data: Data[]) => never)([city]));
  };
  expect(indicesOf(range(1, 200).map(one).reduce(append, one(0)))).toBe("Int8");
});

test("an ordered dictionary keeps each value in the order of arrival, and none of another version", () => {
  const type = category(new Int8(), true);
  const named = (id: number, name: string): RecordBatch => rows([id], () => name, type);
  const base = upsert(rows(range(0, 3), undefined, type), named(0, "gone"));
  toBatch(upsert(base, named(1, "rolled back")));
  const value = upsert(upsert(base, named(0, "also gone")), named(0, "last"));
  expect(dictionaryOf(value)).toEqual(["c0", "c1", "c2", "gone", "also gone", "last"]);
  expect(dictionaryOf(findRows(value, [1], "id", "k"))).toEqual(dictionaryOf(value));
  expect(indicesOf(range(0, 123).reduce((each, step) => upsert(each, named(0, `s${step}`)), value))).toBe(
    "Int16",
  );
});

test("generated tables have the same rows, types and sizes regardless of reads, discards and encoding", () => {
  for (let seed = 0; seed < howMany(3, 100); seed++) {
    const random = new Random(seed);
    const generator = new TableGenerator(
      seed,
      seed % 2 === 0 ? {} : { columns: ["tags", "ordered", "nested"] },
    );
    const some = (stamp: number): RecordBatch =>
      generator.batch(
        random
          .shuffle(range(0, 16))
          .slice(0, 1 + random.below(5))
          .map((id) => ({ id, stamp })),
      );
    let quiet: StoredValue = generator.batch([{ id: 0, stamp: 0 }]);
    let busy: StoredValue = quiet;
    for (const stamp of range(1, 40)) {
      const [batch, isDeleted] = [some(stamp), random.chance(3)];
      const change = (value: StoredValue): StoredValue =>
        isDeleted ? deleteRows(value, batch, "id", "k") : upsert(value, batch);
      toBatch(upsert(busy, some(-stamp)));
      [quiet, busy] = [change(quiet), change(busy)];
      if (random.chance(4)) busy = decodeBatches(encodeBatches([toBatch(busy)]))[0]!;
    }
    const [a, b] = [toBatch(quiet), toBatch(busy)];
    generator.check(a);
    expect(describeRows(b), `seed ${seed}`).toEqual(describeRows(a));
    expect(String(b.schema), `seed ${seed}`).toBe(String(a.schema));
    expect(rangesOfSize(b, 400), `seed ${seed}`).toEqual(rangesOfSize(a, 400));
  }
});

test("rangesOfSize bounds the encoded size of each range, except for single rows", () => {
  const generator = new TableGenerator(3, { columns: ["blob", "tags", "view"], blobBytesMax: 30_000 });
  const batch = generator.batch(range(0, 200).map((id) => ({ id, stamp: 1 })));
  const ranges = rangesOfSize(batch, 10_000);
  const parts = ranges.map(({ start, length }) => withUsedValues(batch.slice(start, start + length)));
  expect(parts.flatMap(describeRows)).toEqual(describeRows(batch));
  for (const part of parts.filter(({ numRows }) => numRows > 1)) {
    expect(encodeBatches([part]).length).toBeLessThan(12_000);
  }
});

test("hasRoomFor counts live rows and not the buffers that hold them", () => {
  const text = (type: DataType, id: number): RecordBatch =>
    rows([id]).setChildAt(1, vectorFromArray(["x".repeat(2 ** 20)], type));
  const large = text(new Utf8(), 0);
  const replaced = range(0, 8).reduce((value) => upsert(value, large), large as StoredValue);
  expect(hasRoomFor(replaced, () => new Array(2046).fill(large))).toBe(true);
  expect(hasRoomFor(replaced, () => new Array(2047).fill(large))).toBe(false);
});

describe("a storage without row-level mutations", () => {
  test.each(["append", "upsert"] as const)(
    "gets a put when %s widens, and one schema otherwise",
    async (how) => {
      const storage = new MemoryStorage();
      const written: string[] = [];
      const write = storage.write.bind(storage);
      storage.write = (commits: readonly CommitRecord[]) => {
        for (const mutation of commits.flatMap(({ mutations }) => mutations)) {
          if (mutation.kind !== "delete")
            written.push(`${mutation.kind} ${indicesOf(mutation.chunks.at(-1)!)}`);
        }
        write(commits);
      };
      const db = await Khonsu.open({ storage });
      for (const ids of [range(0, 127), [127], [128], [129]])
        await db.transact((tx) => tx[how]("k", rows(ids)));
      await db.close();
      expect(written).toEqual([
        "put Int8",
        "append Int8",
        "put Int16",
        how === "append" ? "append Int16" : "put Int16",
      ]);
      await using reopened = await Khonsu.open({ storage });
      await reopened.transact((tx) =>
        tx.upsert(
          "k",
          rows([0, 1], () => "c2"),
        ),
      );
      expect(indicesOf((await reopened.transact((tx) => tx.read("k")))!)).toBe("Int8");
    },
  );
});
