/**
 * After every group of a random history, the disk loads to what a store without a storage has (SF-16). The
 * tables have every type, and change their columns and indexes. Checkpoints run all the while.
 */
import { concatBatches, Khonsu, rowType, type StoredEntry, type Transaction } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { describeSchema, everyType, rowsOf } from "@khonsu/testkit/internal";
import { Prng } from "@khonsu/testkit/simulator";
import { Dictionary, Field, Int8, Int32, RecordBatch, Schema, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { TAG } from "../src/key-codec.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import { checkingIndexes } from "./stored-indexes.ts";

type Change = (tx: Transaction) => unknown;

interface Shape {
  readonly rows: number;
  /** The length of the text in the first rows. */
  readonly width: number;
  readonly hasEveryType: boolean;
}

const Row = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
const EVERY = everyType();
const LEVEL = new Dictionary(new Utf8(), new Int8(), undefined, true);
const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i);

function batchOf({ hasEveryType }: Shape, ids: number[], version: number, width: number): RecordBatch {
  const texts = ids.map((id) => `${id} ${version}`.padEnd(width, "."));
  const batch = new RecordBatch({
    id: vectorFromArray(ids, new Int32()).data[0]!,
    text: vectorFromArray(texts, new Utf8()).data[0]!,
  });
  if (!hasEveryType) return batch;
  const others = concatBatches(ids.map((id) => EVERY.slice((id + version) % 3, ((id + version) % 3) + 1)));
  const levels = ids.map((id) => `level ${(id + version) % (3 + Math.floor(version / 50))}`);
  return new RecordBatch({
    ...Object.fromEntries([batch, others].flatMap(columnsOf)),
    level: vectorFromArray(levels, LEVEL).data[0]!,
  });
}

function columnsOf({ schema, data }: RecordBatch) {
  return schema.fields.map(({ name }, i) => [name, data.children[i]!] as const);
}

/** Returns a function that makes the next change. */
function changesOf(shape: Shape, random: Prng): () => Change {
  let nextId = shape.rows;
  let version = 0;
  const upsert = (ids: number[], width: number): Change => {
    const batch = batchOf(shape, ids, version, width);
    return (tx) => tx.upsert("t", batch, { keyColumn: "id" });
  };
  const remove = (ids: number[]): Change => {
    return (tx) => ids.map((id) => tx.table("t", Row).delete(id));
  };
  const add = (count: number) => {
    nextId += count;
    return range(nextId - count, count);
  };
  return () => {
    const some = [...new Set(range(0, random.integer(1, 5)).map(() => random.integer(0, nextId)))];
    const many = Math.ceil(shape.rows / 3);
    const choice = random.integer(0, 100);
    const number = ++version;
    if (choice < 35) return upsert(some, random.integer(0, 9000));
    if (choice < 50) return upsert(add(random.integer(1, 9)), random.integer(0, 9000));
    if (choice < 65) return (tx) => some.map((id) => tx.table("t", Row).update(id, { text: `${number}` }));
    if (choice < 80) return remove([...some, nextId - 1]);
    if (choice < 86) return remove(range(some[0]! - many, 2 * many));
    if (choice < 93) return upsert(add(many), shape.width);
    if (choice < 95) return upsert(range(some[0]!, many), shape.width);
    return (tx) => redefine(tx, choice % 2 === 0);
  };
}

/** Adds or drops an index or a column. */
function redefine(tx: Transaction, isIndex: boolean): void {
  const { isDeclared, indexes } = tx.describeTable("t")!;
  const { schema } = tx.read("t")!;
  const name = `extra ${schema.fields.length}`;
  if (!isDeclared) tx.defineTable("t", { schema, key: "id" });
  else if (!isIndex)
    tx.defineTable("t", {
      schema: new Schema([...schema.fields, new Field(name, new Int32(), true)]),
      key: "id",
    });
  else if (Object.keys(indexes).length === 0)
    tx.defineTable("t", { schema, key: "id", indexes: { byText: { on: ["text"] } } });
  else tx.alterTable("t", { dropIndexes: ["byText"] });
}

function stateOf(db: Khonsu): Promise<string> {
  return db.transact((tx) => {
    const rows = tx.read("t")!;
    const { key, indexes, isDeclared } = tx.describeTable("t")!;
    const levels = rows.numRows === 0 ? [] : [...(rows.getChild("level")?.data[0]?.dictionary ?? [])];
    const texts = Array.from(rows.getChild("text")!, (text: string) => text.slice(0, 16) + text.length);
    const others = rowsOf([rows.select(rows.schema.names.filter((name) => name !== "text") as string[])]);
    const state = [describeSchema(rows.schema), key, indexes, isDeclared, levels, texts, others];
    return JSON.stringify(state, (_, value) => (typeof value === "bigint" ? `${value}n` : value));
  });
}

async function entriesOf(disk: SimulatedDisk): Promise<{ entries: StoredEntry[]; last: number }> {
  const entries: StoredEntry[] = [];
  const last = await (await disk.open()).load((entry) => entries.push(entry));
  return { entries, last };
}

const SHAPES: [string, Shape][] = [
  ["narrow rows", { rows: 6000, width: 0, hasEveryType: false }],
  ["wide rows", { rows: 200, width: 8200, hasEveryType: false }],
  ["every type", { rows: 100, width: 8200, hasEveryType: true }],
];

test.each(
  range(0, howMany(1, 6)).flatMap((run) => SHAPES.map(([name, shape]) => [name, run, shape] as const)),
)(
  "every prefix of the batches loads to the committed rows: %s, history %i",
  async (name, run, shape) => {
    const random = new Prng(`${process.env.KHONSU_SEED ?? ""} ${name} ${run}`);
    let disk = new SimulatedDisk();
    const open = async (from: SimulatedDisk) => Khonsu.open({ storage: checkingIndexes(await from.open()) });
    await using model = await Khonsu.open();
    let db = await open(disk);
    const first = batchOf(shape, range(0, shape.rows), 0, shape.width);
    for (const store of [model, db]) await store.transact((tx) => tx.write("t", first));
    const next = changesOf(shape, random);
    let withLog = 0;
    for (let round = 0; round < 50; round++) {
      const group = range(0, random.integer(1, 4)).map(next);
      for (const store of [model, db]) await Promise.all(group.map((change) => store.transact(change)));
      const left = disk.copy();
      const { entries, last } = await entriesOf(left);
      expect(entries[0]!.timestamp).toBe(last);
      const reopened = await open(left);
      expect((await stateOf(reopened)) === (await stateOf(model)), `the rows in round ${round}`).toBe(true);
      withLog += left.withTag(TAG.log).length + left.withTag(TAG.logWithChunks).length;
      const isCrash = random.integer(0, 6) === 0;
      await (isCrash ? db : reopened).close();
      if (isCrash) [db, disk] = [reopened, left];
    }
    await db.close();
    expect(withLog).toBeGreaterThan(25);
  },
  60_000,
);
