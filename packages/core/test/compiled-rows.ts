/**
 * Changes rows of every column type at random, and compares each read with a model, also the reads of older
 * snapshots. It does enough of them for the readers and writers to be compiled. `compiled-rows.test.ts` also
 * runs it where compiling is forbidden.
 */
import assert from "node:assert/strict";
import * as arrow from "apache-arrow";
import { Random } from "../../testkit/src/values/random.ts";
import { date, decimal, Khonsu, list, optional, rowType, struct } from "../src/index.ts";

const random = new Random(Number(process.argv[2]));
const text = () => random.pick(["a", "é", "\ufeff", "𝄞"]).repeat(random.pick([0, 1, 8, 32, 33, 70, 3000]));
const word = () => random.pick(["open", "geöffnet", ""]);

/** Each column, with a function that draws a value. */
const KINDS: Record<string, [unknown, () => unknown]> = {
  int8: [new arrow.Int8(), () => random.below(256) - 128],
  uint32: [new arrow.Uint32(), () => random.pick([0, 2 ** 31, 2 ** 32 - 1])],
  int64: [new arrow.Int64(), () => random.pick([0n, -1n, 2n ** 53n, -(2n ** 63n)])],
  float32: [new arrow.Float32(), () => random.pick([0, -0, 0.5, Number.NaN])],
  float64: [new arrow.Float64(), () => random.pick([0, -0, 0.1, Number.NaN, Number.NEGATIVE_INFINITY])],
  bool: [new arrow.Bool(), () => random.chance()],
  text: [new arrow.Utf8(), text],
  largeText: [new arrow.LargeUtf8(), text],
  bytes: [new arrow.Binary(), () => new Uint8Array(random.pick([0, 3, 40])).fill(200)],
  uuid: [new arrow.FixedSizeBinary(16), () => new Uint8Array(16).fill(random.below(256))],
  choice: [new arrow.Dictionary(new arrow.Utf8(), new arrow.Int16()), word],
  time: [date(), () => new Date(random.below(9) * 1e11)],
  money: [decimal(20, 2), () => random.pick(["0.00", "-1.50", "123456789012345678.99"])],
  tags: [list(new arrow.Utf8()), () => Array.from({ length: random.below(3) }, word)],
  point: [struct({ x: new arrow.Int32() }), () => ({ x: random.below(5) })],
};
const COLUMNS = Object.entries(KINDS).flatMap(([name, [type, draw]]) => [
  { name, type, draw },
  { name: `${name}OrNull`, type: optional(type as never), draw: () => (random.chance(4) ? null : draw()) },
]);
const columns = Object.fromEntries(COLUMNS.map(({ name, type }) => [name, type]));
const Row = rowType({ shop: new arrow.Int32(), id: new arrow.Int32(), ...columns }, { key: ["shop", "id"] });

type Model = Map<number, { shop: number; id: number }>;
const IDS = 60;
/** Only some of these keys fit into a packed hash. */
const keyOf = (id: number): [number, number] => [[1, 2 ** 20, -1][id % 3]!, id];
const valuesOf = (some: typeof COLUMNS) => Object.fromEntries(some.map(({ name, draw }) => [name, draw()]));
const newRow = (id: number) => ({ shop: keyOf(id)[0], id, ...valuesOf(COLUMNS) });

const db = await Khonsu.open();
const model: Model = new Map(Array.from({ length: IDS / 2 }, (_, id) => [id, newRow(id)]));
await db.transact((tx) => {
  tx.defineTable("rows", Row);
  tx.append("rows", Row.toBatch([...model.values()]));
});
let older: { tx: ReturnType<typeof db.begin>; model: Model } | undefined;
for (let step = 0; step < 2000; step++) {
  const id = random.below(IDS);
  await db.transact((tx) => {
    const table = tx.table("rows", Row);
    const changes = valuesOf(COLUMNS.filter(() => random.chance(4)));
    if (!model.has(id)) table.insert(model.set(id, newRow(id)).get(id)!);
    else if (random.chance(3)) model.delete(id) && table.delete(keyOf(id));
    else table.update(keyOf(id), changes) && model.set(id, { ...model.get(id)!, ...changes });
  });
  // A whole read gives the columns their Arrow forms, which the next writes patch or copy.
  if (random.chance(100)) await db.transact((tx) => tx.read("rows"));
  const other = random.below(IDS);
  for (const each of [id, other])
    assert.deepEqual(await db.transact((tx) => tx.table("rows", Row).get(keyOf(each))), model.get(each));
  if (older !== undefined) assert.deepEqual(older.tx.table("rows", Row).get(keyOf(id)), older.model.get(id));
  if (!random.chance(50)) continue;
  older?.tx.rollback();
  older = random.chance() ? undefined : { tx: db.begin({ readOnly: true }), model: new Map(model) };
}
older?.tx.rollback();
await db.close();
console.log("equal");
