import { Khonsu } from "@khonsu/core";
import { sqlRows } from "@khonsu/sql";
import { count, sql as drizzleSql, eq } from "drizzle-orm";
import * as pg from "drizzle-orm/pg-core";
import { Kysely, sql } from "kysely";
import { afterAll, expect, test } from "vitest";
import { khonsuDialect } from "../src/dialect.ts";
import { connect } from "../src/drizzle.ts";

const store = await Khonsu.open();
afterAll(() => store.close());
await sqlRows(
  store,
  `create table events (id int primary key, clock time, span interval, moment timestamp, exact timestamp,
     zoned timestamptz, zoned_text timestamptz, day date, day_text date, body json, label jsonb,
     price numeric(9, 2), big bigint, small bigint)`,
);
const events = pg.pgTable("events", {
  id: pg.integer().primaryKey(),
  clock: pg.time(),
  span: pg.interval(),
  moment: pg.timestamp(),
  exact: pg.timestamp({ mode: "string" }),
  zoned: pg.timestamp({ withTimezone: true }),
  zoned_text: pg.timestamp({ withTimezone: true, mode: "string" }),
  day: pg.date({ mode: "date" }),
  day_text: pg.date(),
  body: pg.json(),
  label: pg.jsonb(),
  price: pg.numeric({ precision: 9, scale: 2 }),
  big: pg.bigint({ mode: "bigint" }),
  small: pg.bigint({ mode: "number" }),
});
const event: typeof events.$inferSelect = {
  id: 1,
  clock: "04:05:06.05",
  span: "1 year 2 mons 3 days 04:05:06",
  moment: new Date("2026-01-02T03:04:05.678Z"),
  exact: "1969-12-31 23:59:59.000001",
  zoned: new Date("2026-07-02T03:04:05.678Z"),
  zoned_text: "2026-07-02 03:04:05.123456+00",
  day: new Date("2026-01-02"),
  day_text: "2026-01-03",
  body: { tags: ["a", 1] },
  label: "123",
  price: "19.90",
  big: 2n ** 60n + 1n,
  small: 7,
};
const drizzle = connect(store);
const kysely = new Kysely<{ events: Record<string, unknown> }>({ dialect: khonsuDialect(store) });
await drizzle.insert(events).values(event);

test("Drizzle reads what it has written, with and without DuckDB", async () => {
  expect(await drizzle.select().from(events).where(eq(events.id, 1))).toEqual([event]);
  expect(await drizzle.select().from(events).where(drizzleSql`abs(id) = 1`)).toEqual([event]);
});

test("Drizzle gets its columns in order, whatever their names", async () => {
  const columns = { id: events.id, price: events.price, unread: drizzleSql`0`, again: events.id };
  expect(await drizzle.select(columns).from(events).where(eq(events.id, 1))).toEqual([
    { id: 1, price: "19.90", unread: 0, again: 1 },
  ]);
});

test("Drizzle changes and counts rows in a transaction of the store", async () => {
  await store.transact(async (tx) => {
    const db = connect(store, tx);
    expect(await db.insert(events).values({ id: 2 }).returning({ clock: events.clock })).toEqual([
      { clock: null },
    ]);
    expect(await db.select({ n: count() }).from(events)).toEqual([{ n: 2 }]);
    expect(await db.delete(events).where(eq(events.id, 2))).toEqual([{ count: 1n }]);
  });
});

test("Kysely gets times and intervals as text, and JSON parsed", async () => {
  const { clock, span, moment, body, label } = event;
  const query = kysely.selectFrom("events").select(["clock", "span", "moment", "body", "label"]);
  expect(await query.where("id", "=", 1).execute()).toEqual([{ clock, span, moment, body, label }]);
  const { rows } = await sql`select [interval '0 days', interval '-1 day -90 minutes'] as spans`.execute(
    kysely,
  );
  expect(rows).toEqual([{ spans: ["00:00:00", "-1 days -01:30:00"] }]);
});

test("Kysely gets the number of changed rows of raw statements too, and none of a query", async () => {
  const run = (text: string) => sql.raw(text).execute(kysely);
  const update = "update events set small = 7 where id = 1";
  expect(await run(update)).toEqual({ rows: [], numAffectedRows: 1n });
  expect(await run(`${update} returning id`)).toEqual({ rows: [{ id: 1 }], numAffectedRows: 1n });
  expect(await run("select 5 as count")).toEqual({ rows: [{ count: 5 }] });
});
