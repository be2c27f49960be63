/** The row API keeps stored values intact, and rejects values that it cannot store. */
import assert from "node:assert/strict";
import { type ColumnType, optional, rowType } from "@khonsu/core";
import {
  Binary,
  DateMillisecond,
  Decimal,
  FixedSizeBinary,
  Float16,
  Int32,
  makeData,
  RecordBatch,
  Struct,
  TimestampNanosecond,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { account, accountsOf, allAccounts, openAccounts } from "./accounts.ts";
import { type Cases, keysOf, look, rejectsWith, run, setUp } from "./steps.ts";

const NANOSECONDS = 1_772_359_200_123_456_789n;
const tick = { id: new Int32(), at: new TimestampNanosecond(), text: new Utf8(), n: new Int32() };
const Tick = rowType(tick, { key: "id" });

/** One row with values that JavaScript cannot hold: nanoseconds, and text that is not UTF-8. */
function exactTick(): RecordBatch {
  const children = [
    makeData({ type: tick.id, data: Int32Array.of(1) }),
    makeData({ type: tick.at, data: BigInt64Array.of(NANOSECONDS), length: 1 }),
    makeData({ type: tick.text, data: Uint8Array.of(0xe9), valueOffsets: Int32Array.of(0, 1), length: 1 }),
    makeData({ type: tick.n, data: Int32Array.of(0) }),
  ];
  return new RecordBatch(
    Tick.schema,
    makeData({ type: new Struct(Tick.schema.fields), length: 1, children }),
  );
}

const Note = rowType({ id: new Int32(), text: optional(new Utf8()) }, { key: "id" });

class Draft {
  id = 0;
  #text = "";

  get text(): string {
    return this.#text;
  }

  /** It has no column. */
  get length(): number {
    return this.#text.length;
  }

  /** A copy that followed every getter would never end. */
  get next(): Draft {
    return new Draft().become(this.id + 1);
  }

  get previous(): Draft {
    return new Draft().become(this.id - 1);
  }

  toArray(): unknown[] {
    return [this.id, this.#text];
  }

  get title(): string {
    throw new Error("A draft has no title");
  }

  become(id: number): this {
    [this.id, this.#text] = [id, `note ${id}`];
    return this;
  }
}

export const ROW_VALUE_CASES: Cases = {
  "a row may be an instance of a class, with getters, that the caller uses again": async (stores) => {
    await run(stores, (tx) => tx.table("notes", Note).insert(new Draft().become(1)));
    await run(stores, async (tx) => {
      const draft = new Draft();
      for (const id of [2, 3]) tx.table("notes").upsert(draft.become(id) as never);
      for (const id of [4, 5]) tx.table("notes", Note).upsert(draft.become(id));
    });
    assert.deepEqual(
      await run(stores, async (tx) => [...(await tx.table("notes", Note).rows())]),
      [1, 2, 3, 4, 5].map((id) => ({ id, text: `note ${id}` })),
    );
  },

  "structs of any class and custom values are taken at the call": async (stores) => {
    const letters: ColumnType<Set<string>> = {
      arrowType: new Utf8(),
      toStored: (value) => [...value].join(""),
      fromStored: (value) => new Set(value as string),
    };
    const note = new Struct(Note.schema.fields);
    const Card = rowType({ name: letters, tags: letters, note }, { key: "name" });
    const [name, tags, draft] = [new Set("a"), new Set("x"), new Draft()];
    await run(stores, (tx) => tx.table("cards", Card).upsert({ name, tags, note: draft.become(1) as never }));
    await run(stores, async (tx) => {
      const cards = tx.table("cards", Card);
      const row = (letter: string, id: number) => ({
        name: name.add(letter),
        tags,
        note: draft.become(id) as never,
      });
      const writes = [
        cards.update(name, { tags: tags.add("y") }),
        cards.insert(row("b", 2)),
        cards.upsert(row("c", 3)),
      ];
      row("d", 4).tags.add("z");
      await Promise.all(writes);
    });
    const { rows } = await run(stores, (tx) => tx.table("cards", Card).page());
    assert.deepEqual(
      rows.map((row) => [[...row.name].join(""), [...row.tags].join(""), { ...row.note }]),
      ["a", "ab", "abc"].map((key, i) => [key, "xy", { id: i + 1, text: `note ${i + 1}` }]),
    );
  },

  "update takes its options at the call": async (stores) => {
    await run(stores, (tx) => tx.write("notes", Note.toBatch([])));
    const updating = run(stores, (tx) => {
      const options = { ifAbsent: true };
      const result = tx.update("notes", () => Note.toBatch([]), options);
      options.ifAbsent = false;
      return result;
    });
    await rejectsWith(updating, "KHONSU_VERSION_MISMATCH");
  },

  "a date beyond the safe integers can be read again": async (stores) => {
    const Event = rowType({ id: new Int32(), at: new DateMillisecond() }, { key: "id" });
    await run(stores, (tx) => tx.table("events", Event).insert({ id: 1, at: 1.7e18 }));
    assert.deepEqual(await run(stores, (tx) => tx.table("events", Event).get(1)), { id: 1, at: 1.7e18 });
  },

  "update keeps the exact bits of the columns that it does not name": async (stores) => {
    await run(stores, (tx) => tx.write("ticks", exactTick()));
    for (const n of [1, 3]) {
      await run(stores, async (tx) => {
        await tx.table("ticks", Tick).update(1, { n });
        await tx.table("ticks", Tick).update(1, { n: n + 1 });
      });
    }
    const [, at, text, n] = (await run(stores, (tx) => tx.read("ticks")))!.data.children;
    assert.deepEqual([at!.values[0], text!.values[0], n!.values[0]], [NANOSECONDS, 0xe9, 4]);
  },

  "a row whose key a number cannot hold is rejected, not rounded": async (stores) => {
    await run(stores, (tx) => tx.write("ticks", exactTick()));
    const reading = run(stores, async (tx) => [
      ...(await tx.table("ticks", rowType(tick, { key: "at" })).rows()),
    ]);
    await rejectsWith(reading, "KHONSU_UNSUPPORTED_TYPE");
  },

  "undefined in update leaves the column unchanged, and null erases it": async (stores) => {
    await openAccounts(stores);
    await run(stores, async (tx) => {
      for (const id of [1, 2]) await accountsOf(tx).update(id, { note: "gift" });
      await accountsOf(tx).update(1, { n: 5, note: undefined });
      await accountsOf(tx).update(2, { n: undefined, note: null });
    });
    assert.deepEqual(await allAccounts(stores), [account(1, 5, "gift"), account(2)]);
  },

  "changing the arrays of a row that was read does not change the table": async (stores) => {
    const columns = { id: new Int32(), a: new Binary(), b: new FixedSizeBinary(1), c: new Decimal(0, 9) };
    const Blob = rowType(columns, { key: "id" });
    const blob = (id: number) => ({ id, a: Uint8Array.of(0), b: Uint8Array.of(0), c: new Uint32Array(4) });
    const many = Array.from({ length: 100 }, (_, id) => blob(id));
    await run(stores, (tx) => tx.write("blobs", Blob.toBatch(many)));
    await run(stores, (tx) => tx.table("blobs", Blob).upsert(blob(1)));
    await run(stores, async (tx) => {
      const blobs = tx.table("blobs", Blob);
      blobs.upsert(blob(2));
      const read = [await blobs.get(0), await blobs.get(1), await blobs.get(2), ...(await blobs.rows())];
      for (const row of read) for (const array of [row!.a, row!.b, row!.c]) array[0] = 1;
    });
    const rows = await run(stores, (tx) => tx.table("blobs", Blob).rows());
    assert.deepEqual(
      new Set(Array.from(rows, ({ a, b, c }) => `${a[0]} ${b[0]} ${c[0]}`)),
      new Set(["0 0 0"]),
    );
  },

  "a number beyond the range of a half float is rejected": async (stores) => {
    const Feature = rowType({ id: new Int32(), value: new Float16() }, { key: "id" });
    const put = (value: number) =>
      run(stores, (tx) => tx.table("features", Feature).upsert({ id: 1, value }));
    for (const value of [65_520, 70_000, -1e10]) await rejectsWith(put(value), "KHONSU_INVALID_BATCH");
    for (const value of [65_504, Number.NEGATIVE_INFINITY]) {
      await put(value);
      assert.equal((await run(stores, (tx) => tx.table("features", Feature).get(1)))?.value, value);
    }
  },

  "a schema mismatch names the column": async (stores) => {
    await openAccounts(stores);
    const Other = rowType({ id: new Int32(), n: new Utf8(), note: optional(new Utf8()) }, { key: "id" });
    const row = { id: 3, n: "much", note: null };
    const mismatch = { code: "KHONSU_SCHEMA_MISMATCH", message: /"n": utf8/ };
    await assert.rejects(
      run(stores, (tx) => tx.table("accounts", Other).upsert(row)),
      mismatch,
    );
    await assert.rejects(
      run(stores, (tx) => tx.upsert("accounts", Other.toBatch([row]))),
      mismatch,
    );
    await assert.rejects(
      run(stores, (tx) => tx.append("accounts", Other.toBatch([row]))),
      mismatch,
    );
  },

  "rows of two row types with different columns are rejected, not written with the columns of one": async (
    stores,
  ) => {
    const Other = rowType({ id: new Int32(), other: optional(new Int32()) }, { key: "id" });
    const writing = run(stores, (tx) => {
      accountsOf(tx).upsert(account(1, 5));
      tx.table("accounts", Other).upsert({ id: 2, other: 1 });
    });
    await rejectsWith(writing, "KHONSU_SCHEMA_MISMATCH");
  },

  "the result of rows() can be iterated twice": async (stores) => {
    await openAccounts(stores);
    const rows = await run(stores, (tx) => accountsOf(tx).rows());
    assert.deepEqual([[...rows].length, [...rows].length], [2, 2]);
  },

  "a scan rejects text or an array in place of its options": async (stores) => {
    await setUp(stores, { a: 1 });
    for (const options of ["session/", ["a"], /a/, null, 7]) {
      const deleting = run(stores, async (tx) => {
        for (const key of await keysOf(tx, options as never)) tx.delete(key);
      });
      await rejectsWith(deleting, "KHONSU_INVALID_RANGE");
    }
    assert.equal(await look(stores, "a"), 1);
  },
};
