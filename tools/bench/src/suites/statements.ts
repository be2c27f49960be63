/**
 * The SQL statements of a booking service through `sqlRows`, beside prepared statements of node:sqlite. Both
 * are in memory and return plain rows. The keys are UUIDs, and the tables have references and a check.
 */
import { deepStrictEqual } from "node:assert";
import { DatabaseSync } from "node:sqlite";
import { Khonsu } from "@khonsu/core";
import { sqlRows } from "@khonsu/sql";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import type { SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

type Value = string | number;
type Run = (text: string, values: Value[]) => Promise<readonly object[]> | readonly object[];

const [GUESTS, BOOKINGS] = [2000, 40_000];
const ROWS_PER_INSERT = 500;
const COMPARED = 20;

const SCHEMA = [
  "create table guests (id uuid primary key, email text not null unique, name text, stays int not null default 0)",
  `create table bookings (id uuid primary key, guest uuid not null references guests, night int not null,
    price numeric(9, 2) not null check (price >= 0), state text not null default 'held', changed timestamptz)`,
  "create index by_guest on bookings (guest, night)",
  "create index by_night on bookings (night)",
];

const uuid = (i: number) =>
  `${(Math.imul(i + 1, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0")}-0000-4000-8000-${String(i).padStart(12, "0")}`;
const guest = (i: number) => (i * 7919) % GUESTS;
const booking = (i: number) => uuid((i * 7919) % BOOKINGS);
const email = (number: number) => `guest${number}@example.com`;

const STATEMENTS: readonly (readonly [name: string, text: string, valuesOf: (i: number) => Value[]])[] = [
  ["a row by its key", "select guest, night, price, state from bookings where id = ?", (i) => [booking(i)]],
  [
    "a row by a unique value",
    "select id, name from guests where (email = ? and name is not null) limit 1",
    (i) => [email(guest(i))],
  ],
  [
    "the latest rows of a parent",
    "select id, price from bookings where guest = ? order by night desc limit 5",
    (i) => [uuid(guest(i))],
  ],
  [
    "a page with a join",
    "select b.night, g.name from bookings b join guests g on g.id = b.guest where b.night > ? order by b.night limit 10",
    (i) => [(i * 7919) % BOOKINGS],
  ],
  [
    "a count",
    "select count(*) from bookings where guest = ? and state in ('held', 'paid')",
    (i) => [uuid(guest(i))],
  ],
  [
    "an insert",
    "insert into bookings (id, guest, night, price) values (?, ?, ?, ?) returning state",
    (i) => [uuid(BOOKINGS + i), uuid(guest(i)), BOOKINGS + i, "80.25"],
  ],
  [
    "an update",
    "update bookings set price = price + 1, changed = current_timestamp where id = ? and state <> 'gone' returning price",
    (i) => [booking(i)],
  ],
  [
    "an upsert",
    "insert into guests (id, email) values (?, ?) on conflict (email) do update set stays = guests.stays + 1 returning stays",
    (i) => [uuid(GUESTS + i), email(guest(i))],
  ],
];

export async function statements({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  await using db = await Khonsu.open();
  using sqlite = new DatabaseSync(":memory:");
  const khonsu: Run = (text, values) => sqlRows(db, text, values);
  const once: Run = (text, values) => sqlite.prepare(text).all(...values);
  for (const run of [khonsu, once]) await load(run);
  const cases: BenchCase[] = [];
  for (const [name, text, valuesOf] of STATEMENTS) {
    for (let i = 0; i < COMPARED; i++)
      deepStrictEqual(linesOf(await khonsu(text, valuesOf(i))), linesOf(await once(text, valuesOf(i))), name);
    const prepared = sqlite.prepare(text);
    const subjects = [
      subjectOf("khonsu", (i) => khonsu(text, valuesOf(i))),
      subjectOf("node:sqlite", (i) => prepared.all(...valuesOf(i))),
    ];
    cases.push({ name, operations: quick ? 5000 : 20_000, subjects });
  }
  return {
    rows: await compare(cases, { suite: "statements", rounds: quick ? 3 : 5, progress }),
    details: [],
  };
}

async function load(run: Run): Promise<void> {
  const insert = async (start: string, count: number, rowOf: (i: number) => string) => {
    for (let from = 0; from < count; from += ROWS_PER_INSERT)
      await run(
        `${start} values ${Array.from({ length: ROWS_PER_INSERT }, (_, i) => `(${rowOf(from + i)})`)}`,
        [],
      );
  };
  for (const text of SCHEMA) await run(text, []);
  await insert(
    "insert into guests (id, email, name)",
    GUESTS,
    (i) => `'${uuid(i)}', '${email(i)}', 'Guest ${i}'`,
  );
  await insert(
    "insert into bookings (id, guest, night, price)",
    BOOKINGS,
    (i) => `'${uuid(i)}', '${uuid(i % GUESTS)}', ${i}, ${i % 300}.75`,
  );
}

function linesOf(rows: readonly object[]): readonly string[] {
  return rows.map((row) => Object.values(row).join());
}

function subjectOf(name: string, operation: (i: number) => unknown): Subject {
  let next = COMPARED;
  const run = async (count: number) => {
    for (let i = 0; i < count; i++) {
      const result = operation(next++);
      if (result instanceof Promise) await result;
    }
  };
  return { name, prepare: () => ({ run }) };
}
