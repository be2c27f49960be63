/** What the row API and scans do with common mistakes, at compile time and at run time. */
import { Decimal, Int32, Int64, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import {
  date,
  type KeyedTable,
  Khonsu,
  list,
  optional,
  type PageOptions,
  RowCodec,
  type RowOf,
  rowType,
  struct,
  type TransactionContext,
} from "../src/index.ts";

const Ticket = rowType(
  { show: new Int64(), seat: new Int32(), owner: new Utf8(), at: date(), code: optional(new Utf8()) },
  {
    key: ["show", "seat"],
    indexes: { byOwner: { on: ["owner", "at"] }, byCode: { on: ["code"], unique: true } },
  },
);
const TICKET = { show: 1n, seat: 2, owner: "ann", at: new Date(5), code: "a" };

async function withTickets(body: (tickets: ReturnType<typeof ticketsOf>, tx: TransactionContext) => unknown) {
  await using db = await Khonsu.open();
  await db.transact((tx) => ticketsOf(tx).insert(TICKET));
  await db.transact((tx) => body(ticketsOf(tx), tx));
}

const ticketsOf = (tx: TransactionContext) => tx.table("tickets", Ticket);

test("the values of indexes and ranges have the types of their columns", () =>
  withTickets((tickets) => {
    const [byOwner, byCode] = [tickets.by("byOwner"), tickets.by("byCode")];
    expect([byOwner.get(["ann", TICKET.at]), byCode.get("a"), byCode.get(["a"])]).toEqual([
      TICKET,
      TICKET,
      TICKET,
    ]);
    expect(byCode.get(null)).toBeUndefined();
    expect(byOwner.count({ from: ["ann", TICKET.at, 1n], to: ["b"] })).toBe(1);
    expect(tickets.count({ prefix: [1n], from: [1n, 2] })).toBe(1);
    // @ts-expect-error A code is text.
    expect(() => byCode.get(7)).toThrow(/Cannot select rows/);
    // @ts-expect-error The index has two columns.
    expect(() => byOwner.get("ann")).toThrow(/Cannot select rows/);
    // @ts-expect-error The values are in the wrong order.
    expect(() => byOwner.count({ prefix: [TICKET.at, "ann"] })).toThrow(/Cannot select rows/);
    // @ts-expect-error A show is a bigint.
    expect(() => tickets.deleteRange({ to: [2] })).toThrow(/which holds whole numbers of 64 bits as bigints/);
    // @ts-expect-error The key has two columns.
    expect(() => tickets.page({ from: [1n, 2, 3] })).toThrow(/Cannot select rows/);
  }));

test("variables and annotations that do not know the columns still compile", async () => {
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    const tickets = tx.table("tickets", Ticket);
    tickets.insert(TICKET);
    const range = { prefix: ["ann"] };
    const options: PageOptions = { prefix: ["ann"] };
    const annotated: KeyedTable<
      RowOf<typeof Ticket>,
      "show" | "seat",
      readonly [bigint, number],
      "byOwner"
    > = tickets;
    expect(tickets.by("byOwner").count(range)).toBe(1);
    expect(tickets.by("byOwner").page(options).rows).toEqual([TICKET]);
    expect(annotated.by("byOwner").count({ prefix: ["ann"] })).toBe(1);
    // @ts-expect-error A code is text.
    expect(() => tickets.by("byCode").get(7)).toThrow();
    // @ts-expect-error A bound is an array.
    expect(() => tx.table("tickets").count({ prefix: 1n })).toThrow();
  });
});

test("a value that is typed as unknown, or a number for a date, selects rows", () =>
  withTickets(async (tickets) => {
    const [code, owner, show]: unknown[] = ["a", "ann", 1n];
    const byOwner = tickets.by("byOwner");
    expect([tickets.by("byCode").get(code), byOwner.get(["ann", 5])]).toEqual([TICKET, TICKET]);
    expect(byOwner.get([owner, TICKET.at])).toEqual(TICKET);
    expect((await byOwner.page({ prefix: [owner], from: ["ann", 5] })).rows).toEqual([TICKET]);
    expect([byOwner.count({ from: ["ann", 6] }), tickets.count({ prefix: [show] })]).toEqual([0, 1]);
    // @ts-expect-error A date is no text.
    expect(() => byOwner.get(["ann", "today"])).toThrow(/Cannot select rows/);
    // @ts-expect-error A bound is an array.
    expect(() => byOwner.count({ prefix: {} })).toThrow();
  }));

class Day {
  readonly #number = 5;
  valueOf() {
    return this.#number;
  }
}

test.each([
  new Date(5),
  new Map([["prefix", ["ann"]]]),
  new Set(),
  Promise.resolve({}),
  new Uint8Array(0),
  /ann/,
  new Day(),
  Object(5),
  undefined,
  null,
])("%o is no range, and never selects everything", (range) =>
  withTickets((tickets, tx) => {
    expect(() => tickets.by("byOwner").delete(range as never)).toThrow(/takes an object of options/);
    expect(() => tickets.deleteRange(range as never)).toThrow(/takes an object of options/);
    if (range !== undefined) expect(() => tx.scan(range as never)).toThrow(/Cannot select keys/);
    expect(tickets.count()).toBe(1);
  }),
);

test("an instance of a class is a range if it has a bound", () =>
  withTickets((tickets) => {
    class Owner {
      get prefix() {
        return ["bob"] as const;
      }
    }
    expect(tickets.by("byOwner").count(new Owner())).toBe(0);
    expect(tickets.by("byOwner").count(Object.create(null))).toBe(1);
  }));

test("the error for a value of a range names its option and column", () =>
  withTickets((tickets) => {
    // @ts-expect-error `from` starts with the owner.
    expect(() => tickets.by("byOwner").page({ prefix: ["ann"], from: [TICKET.at] })).toThrow(
      /^Cannot select rows: value 1 of from is for the column "owner", which holds [\w -]+\. Give values for owner, at,/,
    );
  }));

test("rows() is an array as JSON", () =>
  withTickets((_, tx) => {
    const rows = tx.table("tickets", rowType({ seat: new Int32() }, { key: "seat" })).rows();
    expect(JSON.stringify({ rows })).toBe('{"rows":[{"seat":2}]}');
    expect([...(rows as Iterable<unknown>)]).toEqual([{ seat: 2 }]);
  }));

test("update takes a changed copy of the row, unless its key differs", () =>
  withTickets((tickets) => {
    expect(tickets.update([1n, 2], { ...TICKET, owner: "bob" })).toBe(true);
    expect(tickets.get([1n, 2])).toEqual({ ...TICKET, owner: "bob" });
    for (const moved of [
      { ...TICKET, show: 2n },
      { ...TICKET, seat: 3 },
    ])
      expect(() => tickets.update([1n, 2], moved)).toThrow(/it is the key of the row/);
  }));

test("a decimal with more digits than its column is refused, and a stored one can stay", async () => {
  const amount = new Decimal(2, 5, 128);
  const columns = { id: new Int32(), amount, parts: list(struct({ amount })) };
  const Price = rowType(columns, { key: "id" });
  const words = (units: bigint) => new Uint32Array(BigInt64Array.of(units, units >> 64n).buffer);
  const row = { id: 1, amount: words(-99_999n), parts: [{ amount: words(99_999n) }] };
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    const prices = tx.table("prices", Price);
    prices.insert(row);
    const stored = Price.toBatch([{ ...row, id: 2 }]);
    stored.data.children[1]!.values.set(words(100_000n));
    tx.append("prices", stored);
    expect(prices.update(2, { parts: [] })).toBe(true);
    for (const unfit of [{ amount: words(-100_000n) }, { parts: [{ amount: words(100_000n) }] }]) {
      expect(() => prices.upsert({ ...row, ...unfit })).toThrow(/up to 5 digits, not 6/);
      expect(() => tx.table("prices").update(1, unfit)).toThrow(/up to 5 digits, not 6/);
      expect(() => Price.toBatch([{ ...row, ...unfit }])).toThrow(/up to 5 digits, not 6/);
    }
    const codec = new RowCodec(Price.schema.select(["amount"]));
    expect(() => codec.toBatch([{ amount: words(100_000n) }])).toThrow(/up to 5 digits/);
  });
});

test("a scan refuses unknown bounds, and other unknown options beside a bound", () =>
  withTickets((_, tx) => {
    const scan = (options: object) => [...(tx.scan(options) as Iterable<unknown>)];
    for (const options of [
      { start: "a", end: "b" },
      { prefx: "a", limit: 5 },
      { from: "a", lt: "b" },
    ])
      expect(() => scan(options)).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_RANGE" }));
    expect(() => scan({ prefix: "t", label: "report" })).toThrow('scan has no option "label"');
  }));

test("a watch refuses unknown bounds instead of following every key", async () => {
  await using db = await Khonsu.open();
  for (const options of [
    { start: "a", end: "b" },
    { prefx: "a", bufferCommits: 5 },
    { from: "a", lt: "b" },
  ] as object[])
    expect(() => db.watch(options)).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_RANGE" }));
  db.watch({ fromTimestamp: 0 as never, bufferCommits: 5, signal: new AbortController().signal });
});

test("alterTable names the option if rename is null", async () => {
  await using db = await Khonsu.open();
  const altering = db.transact((tx) => tx.alterTable("t", { rename: null as never }));
  await expect(altering).rejects.toMatchObject({
    code: "KHONSU_INVALID_OPTION",
    message: expect.stringContaining("rename must be an object"),
  });
});

test("toBatch reads a column from a getter, also beside a custom column", () => {
  class Visit {
    readonly id = 1;
    get at() {
      return new Date(5);
    }
  }
  const type = rowType({ id: new Int32(), at: optional(date()) }, { key: "id" });
  expect(type.row(type.toBatch([new Visit()]))).toEqual({ id: 1, at: new Date(5) });
});
