/**
 * Concurrent serializable transactions get the results and the errors of some serial order, also if they
 * change definitions and catch refusals (RW-21). The reference is the same store without concurrency.
 */
import { howMany, isLong } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import {
  isKhonsuError,
  Khonsu,
  type OpenOptions,
  optional,
  rowType,
  type Transaction,
} from "../src/index.ts";

const COLUMNS = { id: new Int32(), code: new Int32(), size: optional(new Int32()) };
const Plain = rowType(COLUMNS, { key: "id" });
const Indexed = rowType(COLUMNS, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });
const ByCode = rowType(COLUMNS, { key: "code" });
const Sized = rowType({ ...COLUMNS, size: new Int32() }, { key: "id" });
const Priced = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id" });
const ByPrice = rowType({ ...COLUMNS, price: new Int32() }, { key: "price" });
const WithoutCode = rowType({ id: COLUMNS.id, size: COLUMNS.size }, { key: "id" });

type Call = (tx: Transaction) => unknown;

const ROWS = [0, 1].map((id) => ({ id, code: id, size: id || null }));
const NEW_ROW = { id: 2, code: 2, size: 2 };
const PRICED_ROW = { ...NEW_ROW, price: 2 };
const SAME_CODE = { ...NEW_ROW, code: 0 };

const contents: Call = (tx) => [tx.describeTable("t"), tx.read("t")?.toArray().map(String).sort()];

const STARTS: Record<string, Call> = {
  absent: () => {},
  plain: (tx) => tx.write("t", Plain.toBatch(ROWS)),
  "with a duplicate key": (tx) => tx.write("t", Plain.toBatch([...ROWS, ...ROWS])),
  "without a key": (tx) =>
    tx.write("t", rowType({ code: new Int32() }, { key: "code" }).toBatch([{ code: 0 }])),
  keyed: (tx) => ROWS.map((row) => tx.table("t", Plain).insert(row)),
  declared: (tx) => ROWS.map((row) => tx.table("t", Indexed).insert(row)),
};

const WRITES: Call[] = [
  (tx) => tx.table("t", Plain).update(0, { code: 9, size: 9 }),
  (tx) => tx.table("t", Plain).upsert(SAME_CODE),
  (tx) => tx.table("t", Indexed).insert(SAME_CODE),
  (tx) => tx.table("t", Plain).delete(0),
  (tx) => tx.table("t", Priced).upsert(PRICED_ROW),
  (tx) => tx.table("t", Priced).update(0, { price: 1 }),
  (tx) => tx.table("t", ByCode).upsert(NEW_ROW),
  (tx) => tx.table("t", WithoutCode).upsert({ id: 2, size: 1 }),
  (tx) => tx.write("t", Plain.toBatch([NEW_ROW])),
  (tx) => tx.write("t", Plain.toBatch([...ROWS, SAME_CODE])),
  (tx) => tx.write("t", Priced.toBatch([PRICED_ROW])),
  (tx) => tx.upsert("t", Plain.toBatch([NEW_ROW])),
  (tx) => tx.upsert("t", Priced.toBatch([PRICED_ROW])),
  (tx) => tx.upsert("t", Plain.toBatch([NEW_ROW]), { keyColumn: "code" }),
  (tx) => tx.append("t", Plain.toBatch([NEW_ROW])),
  (tx) => tx.table("t", Indexed).upsert(NEW_ROW),
  (tx) => tx.table("t", Indexed).update(1, { code: 2 }),
  (tx) => tx.table("t", Indexed).delete(1),
  (tx) => tx.table("t", Sized).upsert(NEW_ROW),
  (tx) => tx.delete("t"),
  (tx) => [tx.delete("t"), tx.write("t", Priced.toBatch([PRICED_ROW]))],
  (tx) => [tx.delete("t"), tx.table("t", Indexed).insert(NEW_ROW)],
  (tx) => [tx.delete("t"), tx.defineTable("t", ByCode)],
  (tx) => tx.defineTable("t", Indexed),
  (tx) => tx.defineTable("t", Sized),
  (tx) => tx.defineTable("t", Priced),
  (tx) => tx.defineTable("t", ByCode),
  (tx) => tx.alterTable("t", { dropIndexes: ["byCode"] }),
  (tx) => tx.alterTable("t", { rename: { price: "cost" } }),
];
const CALLS: Call[] = [
  ...WRITES,
  contents,
  (tx) => tx.table("t").get(0),
  (tx) => tx.table("t", Sized).get(0),
  (tx) => tx.table("t", ByPrice).get(2),
  (tx) => tx.table("t", Indexed).by("byCode").get(0),
];

function outcomeOf(tx: Transaction, call: Call): string | undefined {
  try {
    return JSON.stringify(call(tx));
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    return error.code;
  }
}

const commits = (tx: Transaction) =>
  tx.commit().then(
    () => true,
    (error) => (isKhonsuError(error) ? false : Promise.reject(error)),
  );

/**
 * `other` commits first, and reads a key that `own` writes, so it has to be first in the serial order too.
 * Undefined if either fails to commit.
 */
async function run(start: Call, own: Call[], other: Call, isConcurrent: boolean, options: OpenOptions) {
  await using db = await Khonsu.open(options);
  await db.transact(start);
  const early = isConcurrent ? db.begin() : undefined;
  const first = db.begin();
  first.has("mark");
  outcomeOf(first, other);
  if (!(await commits(first))) return undefined;
  const second = early ?? db.begin();
  const outcomes = own.map((call) => outcomeOf(second, call));
  second.write("mark", Plain.toBatch([]));
  return (await commits(second))
    ? [...outcomes, await db.transact((tx) => outcomeOf(tx, contents))]
    : undefined;
}

/** Returns whether both have committed. */
async function check(start: Call, own: Call[], other: Call, options: OpenOptions = {}): Promise<boolean> {
  const concurrent = await run(start, own, other, true, options);
  if (concurrent === undefined) return false;
  expect
    .soft(concurrent, `${own.join("; ")} beside ${other}`)
    .toEqual(await run(start, own, other, false, options));
  return true;
}

test.each(Object.entries(STARTS))("each call beside each write of a table that is %s", async (_, start) => {
  let committed = 0;
  for (const call of CALLS)
    for (const other of WRITES) committed += Number(await check(start, [call], other));
  expect(committed).toBeGreaterThan(CALLS.length);
});

test.each(Object.entries(STARTS))(
  "each write that replaces another, in a table that is %s",
  async (_, start) => {
    let committed = 0;
    for (const write of WRITES)
      for (const other of WRITES)
        committed += Number(await check(start, [write], other, { onConflict: "replace" }));
    expect(committed).toBeGreaterThan(4 * WRITES.length);
  },
);

/** Without the write, no write conflict hides a missing read. Only a refusal of the call counts. */
function refusalAfter(write: Call, call: Call): Call {
  const both: Call = (tx) => {
    tx.savepoint("start");
    try {
      write(tx);
      call(tx);
    } finally {
      tx.rollbackTo("start");
    }
    // That a blind write was accepted is no read.
    tx.version("t");
  };
  return Object.assign(both, { toString: () => `${write}; ${call}` });
}

test("a call that is refused after a write, both undone, beside each change of a definition", async () => {
  const others: Call[] = [
    (tx) => tx.alterTable("t", { dropIndexes: ["byCode"] }),
    (tx) => tx.defineTable("t", rowType({ ...COLUMNS, code: optional(new Int32()) }, { key: "id" })),
  ];
  const writes: Call[] = [(tx) => tx.write("t", Plain.toBatch(ROWS)), (tx) => tx.table("t", Plain).delete(2)];
  const readDuplicate: Call = (tx) => [tx.table("t", Plain).upsert(SAME_CODE), tx.read("t")];
  for (const write of writes)
    for (const call of [...CALLS, readDuplicate])
      for (const other of others)
        expect.soft(await check(STARTS.declared!, [refusalAfter(write, call)], other), `${call}`).toBe(false);
});

test.each([
  { hasLooked: true, onConflict: "fail", isCommitted: false },
  { hasLooked: false, onConflict: "fail", isCommitted: true },
  { hasLooked: false, onConflict: "ignore", isCommitted: true },
] as const)(
  "under read committed, a refusal is no baseline: %o",
  async ({ hasLooked, onConflict, isCommitted }) => {
    await using db = await Khonsu.open();
    const tx = db.begin({ isolation: "read-committed", onConflict });
    const refuse = () => expect(() => tx.upsert("t", Plain.toBatch([NEW_ROW, NEW_ROW]))).toThrow();
    if (hasLooked) tx.has("t");
    else refuse();
    await db.transact(STARTS.plain!);
    if (hasLooked) refuse();
    tx.write("t", Plain.toBatch([NEW_ROW]));
    expect(await commits(tx)).toBe(isCommitted);
    expect(await db.transact((tx) => Plain.rows(tx.read("t")!))).toEqual(isCommitted ? [NEW_ROW] : ROWS);
  },
);

const drop: Call = (tx) => tx.delete("t");
const writeOne: Call = (tx) => tx.write("t", Plain.toBatch([NEW_ROW]));
const appendOne: Call = (tx) => tx.append("t", Plain.toBatch([NEW_ROW]));
const upsertByCode: Call = (tx) => tx.upsert("t", Plain.toBatch([NEW_ROW]), { keyColumn: "code" });
const upsertSameCode: Call = (tx) => tx.table("t", Plain).upsert(SAME_CODE);
const upsertPriced: Call = (tx) => tx.table("t", Priced).upsert(PRICED_ROW);
const defineIndexed: Call = (tx) => tx.defineTable("t", Indexed);
const getByCode: Call = (tx) => tx.table("t", Indexed).by("byCode").get(0);
const definePriced: Call = (tx) => tx.defineTable("t", Priced);

/** The random calls below reach these only in their large size. */
test.each<[string, Call[], Call]>([
  ["a discarded definition", [defineIndexed, drop], (tx) => tx.defineTable("t", ByCode)],
  ["a discarded batch", [(tx) => tx.upsert("t", Priced.toBatch([PRICED_ROW])), drop], upsertSameCode],
  ["discarded rows by two keys", [upsertByCode, upsertPriced, drop], upsertSameCode],
  ["rows on top of a whole write", [writeOne, upsertByCode, definePriced], definePriced],
  ["a definition after rows", [(tx) => tx.table("t", Plain).delete(0), definePriced, getByCode], drop],
  [
    "a definition that own rows have met",
    [(tx) => tx.table("t", Indexed).upsert(NEW_ROW), defineIndexed],
    (tx) => tx.table("t", Sized).upsert(NEW_ROW),
  ],
  [
    "a deletion that declares, and a row that does not",
    [(tx) => tx.table("t", Indexed).delete(1), upsertSameCode],
    drop,
  ],
  ["a deletion that declares, and a batch", [(tx) => tx.table("t", Indexed).delete(1), appendOne], drop],
  ["a batch, and a deletion by key", [appendOne, (tx) => tx.table("t", Plain).delete(0)], drop],
  ["a whole write after a definition that rows refuse", [upsertSameCode, defineIndexed, writeOne], writeOne],
])("%s, beside a write that it replaces", async (_, own, other) => {
  for (const start of Object.values(STARTS)) await check(start, own, other, { onConflict: "replace" });
});

test("a definition and a whole write replace those of another first writer", async () => {
  const both: Call = (tx) => [defineIndexed(tx), writeOne(tx)];
  expect(await check(STARTS.absent!, [both], both, { onConflict: "replace" })).toBe(true);
});

if (isLong)
  test.each(Object.entries(STARTS))(
    "each two calls that replace each write of a table that is %s",
    async (_, start) => {
      for (const write of WRITES)
        for (const call of CALLS)
          for (const other of WRITES) await check(start, [write, call], other, { onConflict: "replace" });
    },
  );

test.each(Object.entries(STARTS))("three calls beside a write of a table that is %s", async (_, start) => {
  const random = new Random(1);
  for (let n = howMany(400, 10_000); n > 0; n--)
    await check(
      start,
      [WRITES, CALLS, CALLS].map((calls) => random.pick(calls)),
      random.pick(WRITES),
      { onConflict: n % 2 === 0 ? "fail" : "replace" },
    );
});
