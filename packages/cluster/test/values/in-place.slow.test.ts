/**
 * Rows are changed in place, and no result returned to a caller may change afterwards (RW-16 to RW-18). The
 * properties keep every kind of result, continue to write, and read the results at the end.
 */

import { howMany } from "@khonsu/properties/how-many";
import { Bool, Float64, Int32, Int64, type RecordBatch, Utf8 } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Khonsu, optional, type RowsCommitRecord, rowType } from "../../../core/src/index.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { Rows } from "../../src/values/rows.ts";
import { deletionOf, upsertOf } from "./row-changes.ts";

const Item = rowType(
  {
    id: new Int32(),
    price: new Float64(),
    sold: new Int64(),
    stock: optional(new Int32()),
    name: new Utf8(),
    isListed: new Bool(),
  },
  { key: "id" },
);
type Item = ReturnType<typeof Item.row>;
type Model = ReadonlyMap<number, Item>;

const item = (id: number): Item => ({
  id,
  price: id,
  sold: 0n,
  stock: id % 5 === 0 ? null : id,
  name: id % 3 === 0 ? `ä${id}` : `n${id}`,
  isListed: true,
});

/** Most changes are of numbers, which are written in place. */
function changed(row: Item, random: Random): Item {
  const n = random.below(1000);
  const rare = [{ name: `r${n}` }, { stock: null }, { isListed: n % 2 === 0 }, { price: Number.NaN }];
  const usual = [{ price: n / 2 }, { sold: BigInt(n) << 40n }, { stock: n, price: -0 }, {}];
  return { ...row, ...random.pick<Partial<Item>>(random.chance(12) ? rare : usual) };
}

const show = (row: object | undefined) =>
  row && `${Object.values(row).map((value) => (Object.is(value, -0) ? "-0" : String(value)))}`;
const shown = (rows: Iterable<object | undefined>) => Array.from(rows, show).join("\n");
const rowsOf = (batches: readonly RecordBatch[]) => batches.flatMap((batch) => Item.rows(batch));

/** Results that were returned, each with the rows that it must still have. */
class Kept {
  readonly #checks: (() => void)[] = [];

  add(what: string, read: () => Iterable<object | undefined>, expected: Iterable<object | undefined>): void {
    const text = shown(expected);
    this.#checks.push(() => expect(shown(read()), what).toBe(text));
  }

  check(): void {
    for (const check of this.#checks) check();
  }
}

function keepFromVersion(kept: Kept, table: Rows, model: Model, random: Random): void {
  const ids = [...model.keys()];
  const some = ids.filter(() => random.chance(10));
  const places = () => some.map((id) => table.find(id, "t"));
  const someRows = some.map((id) => model.get(id));
  const chunks = () =>
    Array.from({ length: table.places / 64 + 1 }, (_, n) => table.chunk(n)?.rows ?? []).flat();
  const reads: Record<string, () => readonly RecordBatch[]> = {
    batches: () => table.batches(),
    toBatch: () => [table.toBatch()],
    chunks,
  };
  const [name, read] = random.pick(Object.entries(reads));
  if (random.chance(2)) {
    const [all, part] = [read(), table.rowsAt(places())];
    kept.add(`early ${name}`, () => rowsOf(all), model.values());
    kept.add("early rowsAt", () => rowsOf([part]), someRows);
  } else {
    kept.add("late rowsAt", () => rowsOf([table.rowsAt(places())]), someRows);
    kept.add(`late ${name}`, () => rowsOf(read()), model.values());
  }
}

test("every version of a table keeps its rows, also when versions branch", async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.integer()), (seed) => {
      const random = new Random(seed);
      const size = random.pick([3, 70, 250]);
      const rows = Array.from({ length: size + 2 }, (_, i) => item(i - 2));
      const given = Item.toBatch(rows).slice(2);
      const kept = new Kept();
      kept.add("the batch that was written", () => rowsOf([given]), rows.slice(2));
      const table = Rows.over(given, 0);
      const versions: { table: Rows; model: Model }[] = [
        { table, model: new Map(rows.slice(2).map((row) => [row.id, row])) },
      ];
      const branchEvery = random.pick([2, 20, 1000]);
      for (let step = 0; step < 400; step++) {
        const back = random.chance(branchEvery)
          ? random.below(Math.min(versions.length, random.pick([3, 99])))
          : 0;
        const from = versions.at(-1 - back)!;
        const model = new Map(from.model);
        const count = random.chance(30) ? 100 : 1 + random.below(3);
        const writes = Array.from(
          new Set(Array.from({ length: count }, () => random.below(size + 5))),
          (id) => {
            if (random.chance(40)) {
              model.delete(id);
              return deletionOf(id);
            }
            model.set(id, changed(model.get(id) ?? item(id), random));
            return upsertOf(Item, model.get(id)!);
          },
        );
        versions.push({ table: from.table.apply(writes, [], "t"), model });
        if (random.chance(10)) {
          const version = random.chance(2) ? versions.at(-1)! : random.pick(versions);
          keepFromVersion(kept, version.table, version.model, random);
        }
      }
      kept.check();
    }),
    { numRuns: howMany(8, 100) },
  );
});

test("batches, snapshots, watch events and a storage's tables keep their rows", async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.integer()), async (seed) => {
      const random = new Random(seed);
      const records: RowsCommitRecord[] = [];
      const storage = {
        takesRows: true,
        write: (group: readonly RowsCommitRecord[]) => void records.push(...group),
      };
      await using db = await Khonsu.open({ storage, detectLeaks: false });
      const model = new Map(Array.from({ length: 100 }, (_, id) => [id, item(id)]));
      const given = Item.toBatch([...model.values()]);
      const kept = new Kept();
      // Both keys start from the same buffers.
      await db.transact((tx) => ["t", "twin"].map((key) => tx.write(key, given)));
      kept.add("the batch that was written", () => rowsOf([given]), model.values());
      const watch = db.watch({ key: "t" });
      for (let step = 0; step < 500; step++) {
        const id = random.below(100);
        const row = changed(model.get(id)!, random);
        if (random.chance(10)) {
          using undone = db.begin();
          undone.table("t", Item).update(id, { price: -1 });
          undone.read("t");
          await db.transact((tx) => tx.table("twin", Item).update(id, { price: -2 }));
        }
        await db.transact((tx) => tx.table("t", Item).upsert(row));
        model.set(id, row);
        const [change] = (await watch.next()).value!.changes;
        kept.add("changed rows", () => rowsOf([change!.rows!.put]), [row]);
        if (!random.chance(15)) continue;
        const [mutation] = records.at(-1)!.mutations;
        const snapshot = db.begin({ readOnly: true });
        const table = await db.transact((tx) => tx.readTable("t")!);
        const reads = {
          event: () => rowsOf([change!.batch!]),
          storage: () => rowsOf(mutation!.kind === "rows" ? [mutation!.table.chunk(0)!.rows] : []),
          snapshot: () => [...model.keys()].map((key) => snapshot.table("t", Item).get(key)),
          table: () => rowsOf(table.batches),
        };
        for (const [name, read] of Object.entries(reads)) kept.add(name, read, model.values());
      }
      kept.check();
    }),
    { numRuns: howMany(2, 30) },
  );
});

test("`readTable` combines the chunks only of rows that it has returned many times", async () => {
  await using db = await Khonsu.open();
  const model = Array.from({ length: 10_000 }, (_, id) => item(id));
  await db.transact((tx) => tx.write("t", Item.toBatch(model)));
  const change = (id: number) => {
    model[id] = { ...item(id), price: -1, name: "changed" };
    return db.transact((tx) => tx.table("t", Item).upsert(model[id]!));
  };
  const read = () => db.transact((tx) => tx.readTable("t")!.batches);
  for (let id = 0; id < 20; id++) {
    await change(id * 500);
    for (let i = 0; i < 3; i++) expect(await read()).toHaveLength(3);
  }
  const [chunks, expected] = [await read(), shown(model)];
  for (let i = 0; i < 10; i++) await read();
  const combined = await read();
  expect(combined).toHaveLength(1);

  await change(7);
  expect(await read()).toHaveLength(3);
  expect(shown(rowsOf(await read()))).toBe(shown(model));
  for (const batches of [chunks, combined]) expect(shown(rowsOf(batches))).toBe(expected);
});

test("a full read copies the changed column and reuses the others", async () => {
  await using db = await Khonsu.open();
  const given = Item.toBatch(Array.from({ length: 10_000 }, (_, id) => item(id)));
  await db.transact((tx) => tx.write("t", given));
  for (let id = 0; id < 10_000; id += 7)
    await db.transact((tx) => tx.table("t", Item).update(id, { price: -1 }));
  const read = await db.transact((tx) => tx.read("t")!);
  const isShared = read.data.children.map(({ values }, i) => values === given.data.children[i]!.values);
  expect(isShared).toEqual([true, false, true, true, true, true]);
  expect([Item.row(read, 7).price, Item.row(read, 8).price, Item.row(given, 7).price]).toEqual([-1, 8, 7]);
});
