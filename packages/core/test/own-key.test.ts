/** Writes that name no key column go by the primary key, also if that has come since the snapshot. */
import { Int32, Utf8 } from "apache-arrow";
import { describe, expect, test, vi } from "vitest";
import { ROW_WRITES_MAX } from "../src/engine/batch-rows.ts";
import { Draft } from "../src/engine/draft.ts";
import { HashIndex } from "../src/engine/indexes/hash-index.ts";
import { Khonsu, rowType, type TransactionContext } from "../src/index.ts";

const Login = rowType({ email: new Utf8(), id: new Int32() }, { key: "email" });

const logins = (ids: Record<string, number>) =>
  Login.toBatch(Object.entries(ids).map(([email, id]) => ({ email, id })));
const many = (count: number) =>
  Login.toBatch(Array.from({ length: count }, (_, id) => ({ email: `n${id}`, id })));
const byEmail = (email: string, id: number) => (tx: TransactionContext) =>
  tx.table("t", Login).upsert({ email, id });
const read = (db: Khonsu) =>
  db.transact((tx) => Array.from(tx.read("t")!, ({ email, id }) => `${email}${id}`).sort());
const failure = (code: string) => expect.objectContaining({ code });

const DUPLICATE = /two rows would have|twice|duplicate/i;

async function withLogins(): Promise<Khonsu> {
  const db = await Khonsu.open();
  await db.transact((tx) => tx.write("t", logins({ a: 7, z: 9 })));
  return db;
}

describe.each(["write", "upsert"] as const)("a conflict of %s that append resolves", (method) => {
  test.each([true, false])("goes by the primary key; the snapshot has that key: %s", async (isEarly) => {
    await using db = await withLogins();
    if (isEarly) await db.transact(byEmail("a", 6));
    const tx = db.begin({ onConflict: "append" });
    tx[method]("t", logins({ a: 1, n: 9 }));
    await db.transact(byEmail("b", 2));
    await tx.commit();
    expect(await read(db)).toEqual(["a1", "b2", "n9", "z9"]);
  });

  test("goes by a key column that it names, if the table has no primary key", async () => {
    await using db = await withLogins();
    const tx = db.begin({ onConflict: "append", keyColumn: "id" });
    tx[method]("t", logins({ n: 9 }));
    await db.transact((other) => other.upsert("t", logins({ b: 2 }), { keyColumn: "email" }));
    await tx.commit();
    expect(await read(db)).toEqual(["a7", "b2", "n9"]);
  });

  test("is refused if its rows repeat the primary key", async () => {
    await using db = await withLogins();
    const tx = db.begin({ onConflict: "append" });
    tx[method]("t", Login.toBatch([1, 2].map((id) => ({ email: "n", id }))));
    await db.transact(byEmail("b", 2));
    await expect(async () => tx.commit()).rejects.toThrow(DUPLICATE);
  });
});

test("a handle without a row type does not apply the earlier changes of rows again", async () => {
  await using db = await withLogins();
  using change = vi.spyOn(Draft.prototype, "change");
  await db.transact((tx) => {
    tx.append("t", logins({ b: 1, c: 2 }));
    for (const id of [1, 2, 7]) tx.table("t").delete(id);
    expect(tx.describeTable("t")).toMatchObject({ key: ["id"], rowCount: 1 });
  });
  expect(change).toHaveBeenCalledOnce();
  expect(await read(db)).toEqual(["z9"]);
});

test("a large upsert looks for duplicates once, when it is called", async () => {
  await using db = await Khonsu.open();
  const rows = many(ROW_WRITES_MAX + 1);
  await db.transact((tx) => tx.write("t", rows));
  await db.transact((tx) => tx.upsert("t", logins({ a: -1 }), { keyColumn: "email" }));
  using add = vi.spyOn(HashIndex.prototype, "add");
  await db.transact((tx) => {
    const twice = Login.toBatch([
      ...Array.from(rows, ({ email, id }) => ({ email, id })),
      { email: "n0", id: -2 },
    ]);
    expect(() => tx.upsert("t", twice, { keyColumn: "email" })).toThrow(
      failure("KHONSU_KEY_COLUMN_DUPLICATE"),
    );
    add.mockClear();
    tx.upsert("t", rows, { keyColumn: "email" });
  });
  expect(add.mock.calls.length).toBe(rows.numRows);
});
