/**
 * Every short schedule of a read, another commit, a second read and a write of one row under read committed
 * (RW-11). The expected outcome follows from the rows that the program has seen, whatever the value is.
 */
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";

type Step = (tx: Transaction) => unknown;

const columns = { id: new Int32(), code: new Int32(), n: new Int32() };
const Row = rowType(columns, { key: "id" });
const ByCode = rowType(columns, { key: "code" });
const row = (id: number, n: number) => ({ id, code: 3 - id, n });
const table = (tx: Transaction) => tx.table("t", Row);
const write = (tx: Transaction, first: number, second: number) =>
  tx.write("t", Row.toBatch([row(1, first), row(2, second)]));
const WRITTEN = 99;

const VALUES: Record<string, Step> = {
  absent: () => {},
  plain: (tx) => write(tx, 0, 0),
  upserted: (tx) => [1, 2].map((id) => tx.upsert("t", Row.toBatch([row(id, 0)]))),
  declared: (tx) => [tx.defineTable("t", Row), write(tx, 0, 0)],
};
const READS: Record<string, Step> = {
  get: (tx) => table(tx).get(1),
  read: (tx) => tx.read("t"),
  scan: (tx) => [...tx.scan()],
  page: (tx) =>
    table(tx)
      .page()
      .rows.find(({ id }) => id === 1) ?? table(tx).get(1),
  "get by code": (tx) => tx.table("t", ByCode).get(2),
};
/** None of them returns the first row. */
const LOOKUPS: Record<string, Step> = {
  nothing: () => {},
  has: (tx) => tx.has("t"),
  describe: (tx) => tx.describeTable("t"),
  "get of another row": (tx) => table(tx).get(2),
  "get of another row by code": (tx) => tx.table("t", ByCode).get(1),
  "own row": (tx) => {
    tx.savepoint("s");
    tx.upsert("t", Row.toBatch([row(1, 7)]));
    table(tx).get(1);
    tx.read("t");
    tx.rollbackTo("s");
  },
};
const COMMITS: Record<string, Step> = {
  "first row": (tx) => table(tx).upsert(row(1, 1)),
  "second row": (tx) => table(tx).upsert(row(2, 1)),
  deletion: (tx) => table(tx).delete(1),
  "whole, first row": (tx) => write(tx, 1, 0),
  "whole, second row": (tx) => write(tx, 0, 1),
  index: (tx) => tx.defineTable("t", rowType(columns, { key: "id", indexes: { byN: { on: ["n"] } } })),
  drop: (tx) => tx.delete("t"),
};

async function outcomeOf(
  value: string,
  onConflict: "fail" | "ignore",
  first: Step,
  other: Step,
  second: Step,
) {
  await using db = await Khonsu.open();
  await db.transact(VALUES[value]!);
  const stored = () => db.transact((tx) => table(tx).get(1)?.n);
  const tx = db.begin({ isolation: "read-committed", onConflict });
  first(tx);
  const definition = () => db.transact((tx) => JSON.stringify(tx.describeTable("t")?.key));
  const [before, keyBefore] = [await stored(), await definition()];
  await db.transact(other);
  const hasChanged = before !== (await stored());
  const isRedefined = value === "upserted" && keyBefore !== (await definition());
  const isDeclared = await db.transact((reader) => reader.describeTable("t")?.isDeclared === true);
  second(tx);
  table(tx).upsert(row(1, WRITTEN));
  const error = await tx.commit().then(
    () => undefined,
    ({ code }) => code,
  );
  const outcome = error ?? ((await stored()) === WRITTEN ? "written" : "ignored");
  // A write that declares the table writes all of it, so any commit since the first read may abort it.
  return { hasChanged, isRedefined, outcome, isAborted: !isDeclared && outcome === "KHONSU_WRITE_CONFLICT" };
}

const CASES = Object.keys(VALUES).flatMap((value) =>
  (["fail", "ignore"] as const).map((policy) => [value, policy] as const),
);

test.each(CASES)("a row conflicts if it has changed since it was read: %s, %s", async (value, policy) => {
  for (const [read, first] of Object.entries(READS)) {
    for (const [commit, other] of Object.entries(COMMITS)) {
      for (const [lookup, second] of Object.entries(LOOKUPS)) {
        const { hasChanged, isRedefined, outcome, isAborted } = await outcomeOf(
          value,
          policy,
          first,
          other,
          second,
        );
        const isUncertain = /by code|own row/.test(read + lookup);
        const conflict = policy === "fail" || isUncertain ? "KHONSU_WRITE_CONFLICT" : "ignored";
        // RW-4: a replacement conflicts with all rows until the program has looked at the new value.
        const keepsTable = commit === "second row" && value !== "upserted";
        const isSeen = keepsTable || (lookup !== "nothing" && lookup !== "own row");
        if (!isAborted && !(isRedefined && outcome === "KHONSU_WRITE_CONFLICT") && (hasChanged || isSeen))
          expect.soft(outcome, `${read}; ${commit}; ${lookup}`).toBe(hasChanged ? conflict : "written");
      }
    }
  }
});

test.each(CASES)("a row that is read again does not conflict: %s, %s", async (value, policy) => {
  const { "get by code": _, ...reads } = READS;
  for (const [read, first] of Object.entries(READS)) {
    for (const [commit, other] of Object.entries(COMMITS)) {
      for (const [again, second] of Object.entries(reads)) {
        const { outcome, isAborted } = await outcomeOf(value, policy, first, other, second);
        if (!isAborted) expect.soft(outcome, `${read}; ${commit}; ${again}`).toBe("written");
      }
    }
  }
});

test.each(["ignore", "append"] as const)(
  "%s does not alter a whole write after a second get",
  async (onConflict) => {
    await using db = await Khonsu.open();
    await db.transact(VALUES.plain!);
    const tx = db.begin({ isolation: "read-committed", onConflict });
    table(tx).get(1);
    await db.transact((other) => write(other, 1, 0));
    write(tx, table(tx).get(1)!.n + 1, 0);
    await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  },
);

test.each(["absent", "plain", "declared"])("ignore keeps a row that was not read: %s", async (value) => {
  const { outcome } = await outcomeOf(
    value,
    "ignore",
    (tx) => table(tx).get(2),
    COMMITS["first row"]!,
    () => {},
  );
  expect(outcome).toBe("written");
});

test.each(Object.keys(VALUES))("ensure conflicts with a write of any row: %s", async (value) => {
  for (const isOwn of [true, false]) {
    await using db = await Khonsu.open();
    await db.transact(VALUES[value]!);
    const tx = db.begin({ isolation: "read-committed" });
    if (isOwn) {
      table(tx).upsert(row(1, WRITTEN));
      tx.ensure("t");
    } else {
      table(tx).get(1);
      await db.transact((other) => other.ensure("t"));
    }
    await db.transact(COMMITS["second row"]!);
    if (!isOwn) table(tx).upsert(row(1, WRITTEN));
    await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  }
});
