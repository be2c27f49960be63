/** A constant default that SQL defines gives every writer the value that INSERT gets (TB-30). */
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { cellsOfRow } from "../../core/src/cells/cell-types.ts";
import { fixture, rows } from "./fixture.ts";

const { ask, db } = await fixture();

const Narrow = rowType({ id: new Int32() }, { key: "id" });

const DEFAULTS = [
  "text default 'it''s ü'",
  "text default 'NULL'",
  "boolean default true",
  "bigint default 9007199254740993",
  "hugeint default 1e30",
  "numeric(9, 2) default -1.5",
  "numeric default 0.000058",
  "real default 0.1",
  "double default '-inf'",
  "uuid default '00000000-0000-0000-0000-00000000000A'",
  `json default '{"a": [1, "x,y"]}'`,
  String.raw`bytea default '\x00\xFFa'`,
  "date default '2027-02-03'",
  "date default '-infinity'",
  "date default '0044-03-15 (BC)'",
  "date default '12345-01-01'",
  "time default '24:00:00'",
  "timestamp default 'infinity'",
  "timestamp default '0001-02-03 (BC) 04:05:06.7'",
  "timestamp_ns default '2027-01-01 00:00:00.123456789'",
  "timestamptz default '2027-01-01 00:00:00+02'",
  "interval default '1 year 2 months -3 days 04:05:06.789'",
  "interval default '-100 hours'",
  "interval default '1 day'",
  "text[] default '{}'",
  String.raw`text[] default ['a b', 'it''s', 'x,y', 'NULL', null, '', 'q"\z', ' p', '[', 'k=v', 'a:b']`,
  "int[][] default [[1], [], [2, null]]",
  "real[2] default [1, 2.5]",
  `json[] default ['{"a":[1,"it''s ]"]}', '"x"', '[1,2]']`,
  String.raw`bytea[] default ['\x00'::blob]`,
  "timestamp[] default ['2027-01-01 10:00:00']",
  `struct(a int, "b ' c" text, d date[]) default {a: null, "b ' c": 'x}y:', d: ['2027-01-01']}`,
  "map(text, interval) default map {'a b': '1 day 01:00', 'c=': null}",
];

test.for(["", "not null"])("rows and batches get a default of each type: %s", async (clause) => {
  const columns = DEFAULTS.map((text, i) => `c${i} ${text} ${clause}`);
  await ask(`create or replace table typed (id int primary key, ${columns})`);
  await ask("insert into typed (id) values (0)");
  await db.transact((tx) => tx.table("typed", Narrow).insert({ id: 1 }));
  await db.transact((tx) => tx.table("typed", Narrow).upsert({ id: 2 }));
  await db.transact((tx) => tx.append("typed", Narrow.toBatch([{ id: 3 }])));
  const stored = (await db.transact((tx) => tx.read("typed")))!;
  const valuesOf = (row: number) =>
    cellsOfRow(stored.schema, stored, row)
      .slice(1)
      .map((cell, i) => [DEFAULTS[i], cell]);
  for (const row of [1, 2, 3]) expect(valuesOf(row)).toEqual(valuesOf(0));
});

test("the defaults of a table without a key bind batches, and follow ALTER TABLE", async () => {
  await ask("create table events (n int, kind text default 'plain')");
  await db.transact((tx) => tx.append("events", rows("n: int32", { n: 1 })));
  await ask("alter table events alter kind set default 'other'");
  await db.transact((tx) => tx.append("events", rows("n: int32", { n: 2 })));
  expect(await ask("from events")).toBe("1,plain; 2,other");
});

test("a constant default leaves the definition in the format of released clients", async () => {
  await ask("create table tasks (id int primary key, state text default 'open')");
  expect((await db.transact((tx) => tx.describeTable("tasks")))!.rules).toBeUndefined();
});
