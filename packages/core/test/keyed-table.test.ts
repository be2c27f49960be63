/** Tests `tx.table`: single rows of a table, their conflicts, and invalid input. */
import { Int16, Int32, Int64, Utf8 } from "apache-arrow";
import { expect, expectTypeOf, test } from "vitest";
import { isKhonsuError, Khonsu, KhonsuError, optional, rowType } from "../src/index.ts";
import { RowType } from "../src/schema/row-type.ts";

const Flight = rowType({ id: new Int32(), delay: new Int16(), gate: optional(new Utf8()) }, { key: "id" });
const flight = (id: number, delay = 0, gate: string | null = null) => ({ id, delay, gate });

async function airport(...ids: number[]): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    for (const id of ids) flights.upsert(flight(id));
  });
  return db;
}

const all = (db: Khonsu) => db.transact((tx) => [...tx.table("flights", Flight).rows()]);

function code(act: () => unknown): string | undefined {
  try {
    act();
  } catch (error) {
    return isKhonsuError(error) ? error.code : String(error);
  }
  return undefined;
}

test("rows are read, added, changed and deleted by key, and a transaction sees its own changes", async () => {
  await using db = await airport(1, 2, 3);
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    expect(flights.get(2)).toEqual(flight(2));
    expect(flights.update(2, { gate: "B7" })).toBe(true);
    expect(flights.get(2)).toEqual(flight(2, 0, "B7"));
    expect(flights.update(9, { delay: 1 })).toBe(false);
    flights.delete(1);
    flights.delete(8);
    expect(flights.get(1)).toBeUndefined();
    flights.upsert(flight(4, 15));
    expect([...flights.rows()].map(({ id }) => id)).toEqual([2, 3, 4]);
  });
  expect(await all(db)).toEqual([flight(2, 0, "B7"), flight(3), flight(4, 15)]);
  expect(await db.transact((tx) => tx.readTable("flights")!.numRows)).toBe(3);
});

test("returned rows are copies that the caller owns", async () => {
  await using db = await airport(1);
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    flights.get(1)!.delay = 7;
    for (const row of flights.rows()) row.delay = 8;
    const row = flight(2);
    flights.upsert(row);
    row.delay = 9;
    expect([flights.get(1), flights.get(2)]).toEqual([flight(1), flight(2)]);
  });
});

test("types follow from the columns", () => {
  type Row = Parameters<(typeof Flight)["toBatch"]>[0][number];
  expectTypeOf<Row>().toEqualTypeOf<{ id: number; delay: number; gate: string | null }>();
  const Wide = rowType({ id: new Int64(), at: new Int32() }, { key: "id" });
  expectTypeOf<Parameters<(typeof Wide)["toBatch"]>[0][number]["id"]>().toEqualTypeOf<bigint>();
  // @ts-expect-error: there is no such column
  expect(code(() => rowType({ id: new Int32() }, { key: "ID" }))).toBe("KHONSU_KEY_COLUMN_MISSING");
  const isNullable = () => rowType({ id: optional(new Int32()) }, { key: "id" });
  expect(code(isNullable)).toBe("KHONSU_INVALID_BATCH");
});

test("rows that do not fit are rejected, and the table is unchanged", async () => {
  await using db = await airport(1);
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    const refused = (act: () => unknown) => expect(code(act)).toBe("KHONSU_INVALID_BATCH");
    // @ts-expect-error: the key is missing
    refused(() => flights.upsert({ delay: 1, gate: null }));
    // @ts-expect-error: the key is null
    refused(() => flights.upsert({ id: null, delay: 1, gate: null }));
    // @ts-expect-error: there is no column "date"
    refused(() => flights.upsert({ ...flight(1), date: 5 }));
    // @ts-expect-error: there is no column "date"
    refused(() => flights.update(1, { date: 5 }));
    // @ts-expect-error: the key stays
    refused(() => flights.update(1, { id: 5 }));
    // @ts-expect-error: keys are numbers
    refused(() => flights.get("1"));
    // @ts-expect-error: keys are numbers
    refused(() => flights.delete("1"));
    refused(() => flights.upsert(flight(1, 100_000)));
    refused(() => flights.upsert(flight(1, 0, "\ud800")));
    const Other = rowType({ id: new Int32(), city: new Utf8() }, { key: "id" });
    const cities = tx.table("flights", Other);
    expect(code(() => cities.get(1))).toBe("KHONSU_SCHEMA_MISMATCH");
    expect(code(() => cities.upsert({ id: 1, city: "Oslo" }))).toBe("KHONSU_SCHEMA_MISMATCH");
    expect(code(() => tx.table("", Flight))).toBe("KHONSU_INVALID_KEY");
    expect(code(() => tx.table("flights", Flight, { onConflict: () => "drop" }))).toBe(
      "KHONSU_INVALID_OPTION",
    );
  });
  expect(await all(db)).toEqual([flight(1)]);
});

test("transactions that change different rows commit, and one of two that change the same row", async () => {
  await using db = await airport(1, 2, 3);
  const [a, b, c] = [db.begin(), db.begin(), db.begin()];
  a.table("flights", Flight).update(1, { delay: 1 });
  b.table("flights", Flight).update(2, { delay: 2 });
  c.table("flights", Flight).update(1, { delay: 3 });
  await a.commit();
  await b.commit();
  await expect(c.commit()).rejects.toMatchObject({
    code: "KHONSU_WRITE_CONFLICT",
    message: expect.stringContaining('the row "1" of "flights"'),
    conflicts: [{ kind: "write-write", key: "flights", row: "1" }],
  });
  expect((await all(db)).map(({ delay }) => delay)).toEqual([1, 2, 0]);
  expect(db.stats()).toMatchObject({ keys: 1, trackedRows: 0 });
});

test("a row change concurrent with a full table read is detected, even after another change", async () => {
  await using db = await airport(1, 2);
  const [sum, other] = [db.begin(), db.begin()];
  const total = [...sum.table("flights", Flight).rows()].reduce((minutes, { delay }) => minutes + delay, 1);
  sum.table("flights", Flight).update(1, { delay: total });
  const seen = other.table("flights", Flight).get(1)!.delay;
  other.table("flights", Flight).update(2, { delay: seen + 1 });
  await sum.commit();
  await expect(other.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
});

test("a conflict is resolved row by row", async () => {
  await using db = await airport(1, 2);
  const race = async (onConflict: "ignore" | "replace" | "append") => {
    const [early, late] = [db.begin(), db.begin()];
    early.table("flights", Flight).upsert(flight(1, 1));
    const flights = late.table("flights", Flight, { onConflict });
    flights.upsert(flight(1, 2));
    flights.upsert(flight(2, 2));
    await early.commit();
    await late.commit();
    return [(await all(db)).map(({ delay }) => delay), late.ignoredKeys];
  };
  expect(await race("ignore")).toEqual([[1, 2], ["flights"]]);
  expect(await race("replace")).toEqual([[2, 2], []]);
  expect(await race("append")).toEqual([[2, 2], []]);
});

test("rows for a concurrently replaced table are applied, dropped, or abort the transaction", async () => {
  const outcomes = new Map<string, unknown>();
  for (const onConflict of ["replace", "ignore", "fail"] as const) {
    await using db = await airport(1, 2);
    const late = db.begin();
    late.table("flights", Flight, { onConflict }).upsert(flight(2, 2));
    await db.transact((tx) => tx.write("flights", Flight.toBatch([flight(5)])));
    const error = await late.commit().then(
      () => undefined,
      ({ code }) => code,
    );
    outcomes.set(onConflict, error ?? (await all(db)).map(({ id }) => id));
  }
  expect([...outcomes.values()]).toEqual([[5, 2], [5], "KHONSU_WRITE_CONFLICT"]);
});

test("retry wakes when a row that was read changes, or the whole table, and not when others do", async () => {
  await using db = await airport(1, 2);
  let runs = 0;
  const delayed = db.transact((tx) => {
    runs++;
    const row = tx.table("flights", Flight).get(1);
    tx.check(row === undefined || row.delay > 0);
    return row;
  });
  const settled = () => new Promise((resolve) => setImmediate(resolve));
  await settled();
  await db.transact((tx) => tx.table("flights", Flight).update(2, { delay: 5 }));
  await settled();
  expect(runs).toBe(1);
  await db.transact((tx) => tx.table("flights", Flight).update(1, { delay: 5 }));
  expect(await delayed).toEqual(flight(1, 5));
  const gone = db.transact((tx) => tx.check(tx.table("flights", Flight).get(1) === undefined));
  await settled();
  await db.transact((tx) => tx.delete("flights"));
  await gone;
});

test("savepoints and nested transactions undo changes of rows", async () => {
  await using db = await airport(1, 2);
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    flights.upsert(flight(1, 1));
    tx.savepoint("here");
    flights.upsert(flight(1, 2));
    flights.delete(2);
    tx.rollbackTo("here");
    expect([flights.get(1)?.delay, flights.get(2)?.delay]).toEqual([1, 0]);
    flights.upsert(flight(3, 3));
    const failing = () =>
      tx.nested((inner) => {
        inner.table("flights", Flight).delete(3);
        throw new Error("no");
      });
    expect(failing).toThrow("no");
  });
  expect((await all(db)).map(({ delay }) => delay)).toEqual([1, 0, 3]);
});

test("row changes and whole-table writes apply in order within one transaction", async () => {
  await using db = await airport(1, 2);
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    flights.delete(1);
    tx.append("flights", Flight.toBatch([flight(3), flight(4)]));
    flights.upsert(flight(3, 9));
    flights.delete(4);
    expect([...flights.rows()]).toEqual([flight(2), flight(3, 9)]);
    tx.write("other", Flight.toBatch([flight(7), flight(8)]));
    const others = tx.table("other", Flight);
    others.delete(7);
    expect(others.get(8)).toEqual(flight(8));
    tx.delete("other");
    others.upsert(flight(9));
    others.delete(1);
  });
  expect((await all(db)).map(({ id }) => id)).toEqual([2, 3]);
  expect(await db.transact((tx) => Flight.rows(tx.read("other")!))).toEqual([flight(9)]);
  await db.transact((tx) => tx.table("nowhere", Flight).delete(1));
  expect(await db.transact((tx) => tx.has("nowhere"))).toBe(false);
});

test("a row type with another key can read the table, but not change it", async () => {
  await using db = await airport(1, 2);
  await db.transact((tx) => tx.table("flights", Flight).update(1, { gate: "B7" }));
  const Gate = rowType({ id: new Int32(), delay: new Int16(), gate: new Utf8() }, { key: "gate" });
  using tx = db.begin();
  expect(tx.table("flights", Gate).get("B7")?.id).toBe(1);
  const upsert = () => tx.table("flights", Gate).upsert({ id: 1, delay: 9, gate: "B7" });
  expect(code(upsert)).toBe("KHONSU_SCHEMA_MISMATCH");
});

test("a watch reports which rows a commit has changed", async () => {
  await using db = await airport(1, 2, 3);
  const watch = db.watch({ key: "flights" });
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    flights.update(2, { delay: 5 });
    flights.upsert(flight(4));
    flights.delete(3);
    flights.delete(9);
  });
  await db.transact((tx) => tx.write("flights", Flight.toBatch([flight(7)])));
  const [changed, replaced] = [await watch.next(), await watch.next()].map(({ value }) => value!.changes[0]!);
  expect(Flight.rows(changed!.rows!.put)).toEqual([flight(2, 5), flight(4)]);
  expect(changed!.rows!.deletedKeys).toEqual([3]);
  expect(Flight.rows(changed!.batch!)).toEqual([flight(1), flight(2, 5), flight(4)]);
  expect(replaced!.rows).toBeUndefined();
  expect(Flight.rows(replaced!.batch!)).toEqual([flight(7)]);
  await watch.return();
});

test("keys and rows may have any character: none is mistaken for the name of a row", async () => {
  await using db = await Khonsu.open();
  const Name = rowType({ name: new Utf8(), age: new Int32() }, { key: "name" });
  await db.transact((tx) => tx.table("🐀", Name).upsert({ name: "🀀", age: 1 }));
  const [one, two] = [db.begin(), db.begin()];
  one.table("🐀", Name).upsert({ name: "🀀🐀", age: 2 });
  two.table("🐀", Name).upsert({ name: "🠀", age: 3 });
  await Promise.all([one.commit(), two.commit()]);
  const found = await db.transact((tx) => [...tx.scan()].map(([key, batch]) => [key, batch.numRows]));
  expect(found).toEqual([["🐀", 3]]);
});

test("deleting an absent row changes nothing, but is still part of the serial order", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    tx.table("flights", Flight).upsert(flight(2));
    tx.table("others", Flight).upsert(flight(1));
  });
  const deleting = db.begin({ onConflict: "replace" });
  deleting.table("others", Flight).upsert(flight(1, 5));
  deleting.table("flights", Flight).delete(1);
  await db.transact((tx) => tx.delete("flights"));
  const adding = db.begin({ onConflict: "replace" });
  adding.table("flights", Flight).upsert(flight(1));
  await deleting.commit().catch(() => {});
  const isBefore = adding.table("others", Flight).get(1)!.delay === 0;
  const isAdded = await adding.commit().then(
    () => true,
    () => false,
  );
  expect(isAdded && isBefore && deleting.status === "committed").toBe(false);
});

test("a full disk rejects new rows but allows deletes", async () => {
  let isFull = false;
  const refusal = () => (isFull ? new KhonsuError("KHONSU_STORAGE_FULL", "full") : undefined);
  await using db = await Khonsu.open({ storage: { write: () => {}, refusal } });
  await db.transact((tx) => tx.table("flights", Flight).upsert(flight(1)));
  await db.transact((tx) => tx.table("flights", Flight).upsert(flight(2)));
  isFull = true;
  const adding = db.transact((tx) => tx.table("flights", Flight).upsert(flight(3)));
  await expect(adding).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
  await db.transact((tx) => tx.table("flights", Flight).delete(2));
  expect(await all(db)).toEqual([flight(1)]);
});

test("a full disk allows a delete that declares the table, but no insert that does", async () => {
  let isFull = false;
  const refusal = () => (isFull ? new KhonsuError("KHONSU_STORAGE_FULL", "full") : undefined);
  await using db = await Khonsu.open({ storage: { write: () => {}, refusal } });
  await db.transact((tx) => tx.write("flights", Flight.toBatch([flight(1), flight(2)])));
  isFull = true;
  const adding = db.transact((tx) => tx.table("flights", Flight).upsert(flight(3)));
  await expect(adding).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
  await db.transact((tx) => tx.table("flights", Flight).delete(2));
  expect(await all(db)).toEqual([flight(1)]);
});

test("a transaction sees its own changes through another key column", async () => {
  await using db = await airport(1);
  const ByDelay = new RowType<ReturnType<typeof flight>, "delay">(Flight.schema, "delay");
  await db.transact((tx) => {
    tx.table("flights", Flight).update(1, { delay: 5 });
    expect(tx.table("flights", ByDelay).get(5)).toEqual(flight(1, 5));
    expect(tx.table("flights", ByDelay).get(0)).toBeUndefined();
  });
});

test.each(["absent", "written whole", "changed by key"])(
  "reading and changing many rows of a table that was %s takes a few steps for each",
  async (kind) => {
    const ids = Array.from({ length: 1000 }, (_, id) => id);
    await using db = await airport(...(kind === "changed by key" ? ids : []));
    if (kind === "written whole") {
      await db.transact((tx) => tx.write("flights", Flight.toBatch(ids.map((id) => flight(id)))));
    }
    const tx = db.begin();
    const flights = tx.table("flights", Flight);
    const { set } = Map.prototype;
    let steps = 0;
    Map.prototype.set = function (key, value) {
      steps++;
      return set.call(this, key, value);
    };
    try {
      for (const id of [...ids, ...ids]) flights.upsert(flight(id, (flights.get(id)?.delay ?? 0) + 1));
    } finally {
      Map.prototype.set = set;
    }
    await tx.commit();
    expect(steps).toBeLessThan(10 * ids.length);
    expect(await all(db)).toEqual(ids.map((id) => flight(id, 2)));
  },
);

test("a nested transaction that fails undoes its rows among many", async () => {
  await using db = await airport(1);
  await db.transact(async (tx) => {
    const flights = tx.table("flights", Flight);
    for (let id = 1; id < 20; id++) flights.upsert(flight(id, flights.get(id)?.delay ?? 1));
    await tx.orElse(
      (inner) => {
        inner.table("flights", Flight).update(5, { delay: 9 });
        inner.table("flights", Flight).upsert(flight(99));
        return inner.retry();
      },
      () => {},
    );
    expect([flights.get(5), flights.get(99)]).toEqual([flight(5, 1), undefined]);
  });
  expect(await all(db)).toHaveLength(19);
});

test("more rows than the maximum argument count commit while another transaction is open", async () => {
  await using db = await airport(1);
  using _reader = db.begin();
  await db.transact((tx) => {
    const flights = tx.table("flights", Flight);
    for (let id = 0; id < 150_000; id++) flights.upsert(flight(id));
  });
  expect(await db.transact((tx) => tx.readTable("flights")!.numRows)).toBe(150_000);
});

test("a handle sees each change that its transaction makes through a handle with another key", async () => {
  const columns = { id: new Int32(), code: new Int32(), stock: new Int32() };
  const [ById, ByCode] = [rowType(columns, { key: "id" }), rowType(columns, { key: "code" })];
  const db = await Khonsu.open();
  await db.transact((tx) => tx.table("parts", ById).insert({ id: 1, code: 7, stock: 0 }));
  using tx = db.begin();
  const [byId, byCode] = [tx.table("parts", ById), tx.table("parts", ByCode)];
  for (const stock of [1, 2, 3]) {
    byId.update(1, { stock });
    expect(byCode.get(7)?.stock).toBe(stock);
  }
});

test("under read committed, a transaction that has changed a row no longer sees a dropped table", async () => {
  const Part = rowType({ id: new Int32(), stock: new Int32() }, { key: "id" });
  const db = await Khonsu.open();
  await db.transact((tx) => {
    for (const id of [1, 2]) tx.table("parts", Part).insert({ id, stock: 0 });
  });
  using tx = db.begin({ isolation: "read-committed" });
  const parts = tx.table("parts", Part);
  parts.update(1, { stock: 5 });
  await db.transact((other) => other.delete("parts"));
  expect(parts.get(2)).toBeUndefined();
  expect(parts.page().rows).toEqual([{ id: 1, stock: 5 }]);
});

test("of two transactions that count the rows and insert one, only the first commits", async () => {
  await using db = await airport(1, 2);
  const [first, second] = [db.begin(), db.begin()];
  for (const [i, tx] of [first, second].entries()) {
    const flights = tx.table("flights", Flight);
    flights.insert(flight(10 + i, flights.count()));
  }
  await first.commit();
  await expect(second.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
});

test("has and describeTable do not conflict with updates of rows", async () => {
  await using db = await airport(1, 2);
  const both = [db.begin(), db.begin()];
  for (const [i, tx] of both.entries()) {
    expect(tx.has("flights")).toBe(true);
    expect(tx.describeTable("flights")).toMatchObject({ rowCount: 2 });
    tx.table("flights", Flight).update(1 + i, { delay: 5 });
  }
  for (const tx of both) await tx.commit();
  expect(await all(db)).toEqual([flight(1, 5), flight(2, 5)]);
});

test("IS-5: a transaction whose resolved deletion finds no row is still ordered at its commit", async () => {
  const db = await Khonsu.open({ onConflict: "replace" });
  for (const name of ["flights", "other"])
    await db.transact((tx) => tx.table(name, Flight).upsert(flight(1)));
  const [first, dropper, deleter] = [db.begin(), db.begin(), db.begin()];
  first.table("flights", Flight).get(1);
  first.table("other", Flight).update(1, { delay: 5 });
  dropper.read("flights");
  dropper.write("flights", Flight.toBatch([]));
  deleter.table("other", Flight).get(1);
  deleter.table("flights", Flight).delete(1);
  await dropper.commit();
  await deleter.commit();
  // It would have to precede the dropper, and follow the deleter, which follows the dropper.
  await expect(first.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
});

test("the thousandth write and read of a large table behave like the first", async () => {
  await using db = await Khonsu.open();
  const Wide = rowType(
    { gate: optional(new Utf8()), extra: optional(new Int32()), id: new Int32(), delay: new Int16() },
    { key: "id" },
  );
  // It has its columns in another order, lacks one of the table, and has one that the table lacks.
  const Other = rowType(
    { id: new Int32(), delay: new Int16(), gate: optional(new Utf8()), remark: optional(new Utf8()) },
    { key: "id" },
  );
  await db.transact((tx) => tx.defineTable("t", Wide));
  const exercise = (id: number) =>
    db.transact((tx) => {
      const rows = tx.table("t", Other);
      const any = rows as unknown as { insert(row: object): void; update(id: number, row: object): boolean };
      const codes = [
        () => any.insert({ id, delay: 0.5 }),
        () => any.insert({ id, delay: 1, gates: "A" }),
        () => any.insert({ id, delay: 1, gate: "A", remark: "late" }),
        () => any.insert({ id, delay: 1 }),
        () => any.update(id, { gate: "Ä1", delay: undefined }),
        () => any.update(id, { delay: 2, id }),
        () => any.update(id, { delay: 3, id: id + 1 }),
        () => any.update(id, { delay: 4, gates: "A" }),
        () => any.update(id, { delay: null }),
        () => any.update(id, { remark: "late" }),
      ].map(code);
      return { codes, row: { ...tx.table("t", Wide).get(id), id: 0 } };
    });
  const first = await exercise(0);
  expect(first.row).toEqual({ id: 0, delay: 2, gate: "Ä1", extra: null });
  expect(first.codes.filter((each) => each === undefined)).toHaveLength(3);
  await db.transact((tx) => {
    for (let id = 1; id <= 5000; id++) tx.table("t", Other).insert({ ...flight(id, id % 100), remark: null });
  });
  expect(await exercise(5001)).toEqual(first);
  const { rows } = await db.transact((tx) => tx.table("t", Other).page({ from: [1], limit: 5000 }));
  expect(rows).toEqual(
    Array.from({ length: 5000 }, (_, i) => ({ ...flight(i + 1, (i + 1) % 100), remark: null })),
  );
});

test("a row that replaces a concurrently deleted one is inserted again", async () => {
  await using db = await airport(1, 2);
  const late = db.begin({ isolation: "repeatable-read", onConflict: "replace" });
  late.table("flights", Flight).update(1, { delay: 5 });
  await db.transact((tx) => tx.table("flights", Flight).delete(1));
  await late.commit();
  expect(await all(db)).toEqual([flight(2), flight(1, 5)]);
});

test("a getter that writes the row whose value it gives does not duplicate the key", async () => {
  await using db = await airport(1);
  await db.transact((tx) =>
    tx.table("flights", Flight).upsert({
      id: 7,
      get delay() {
        tx.table("flights", Flight).upsert(flight(7));
        return 5;
      },
      gate: null,
    }),
  );
  expect(await all(db)).toEqual([flight(1), flight(7, 5)]);
});

test("a deferrable transaction that gives up its snapshot leaves no undo records", async () => {
  await using db = await airport(1, 2);
  const writer = db.begin();
  writer.table("flights", Flight).get(1);
  await db.transact((tx) => tx.table("flights", Flight).update(1, { delay: 1 }));
  const reading = db.transact((tx) => tx.table("flights", Flight).get(2), { deferrable: true });
  writer.table("flights", Flight).update(2, { delay: 2 });
  await writer.commit();
  expect(await reading).toEqual(flight(2, 2));
  expect(db.stats().trackedRows).toBe(0);
});
