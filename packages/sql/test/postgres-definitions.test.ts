/** Types, names and TRUNCATE mean what they do in PostgreSQL (SQ-19, SQ-20, SQ-27). */
import { Khonsu, MemoryStorage, type TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { type IngestTarget, sql } from "../src/index.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, ask } = await fixture();
const TOO_LONG = "too long for the column";
const PRESENT = { code: "KHONSU_TABLE_PRESENT" };

async function script(text: string): Promise<void> {
  for (const statement of text.split(";")) await ask(statement);
}

function ingest(target: Omit<IngestTarget, "ifAbsent">, batch: RecordBatch): Promise<number> {
  async function* batches(): AsyncGenerator<RecordBatch> {
    yield batch;
  }
  return session.ingest({ ...target, ifAbsent: "create" }, batch.schema, batches());
}

describe("float", () => {
  test.for([
    ["float", "DOUBLE"],
    ["FLOAT[]", "DOUBLE[]"],
    ["float array", "DOUBLE[]"],
    ["float(25)", "DOUBLE"],
    ["float(24)", "FLOAT"],
    ["real", "FLOAT"],
    ["float4", "FLOAT"],
    ["struct(a float, b real)", "STRUCT(a DOUBLE, b FLOAT)"],
  ])("%s is %s in every definition", async ([type, stored]) => {
    await script(`create or replace table f (a ${type}, b text); insert into f values (null, null);
      alter table f alter b type ${type}, add c ${type}`);
    expect(await ask("select typeof(a), typeof(b), typeof(c) from f")).toBe([stored, stored, stored].join());
  });

  test("a cast in a default or in USING keeps all digits", async () => {
    await script(`create or replace table f (a float8 default 47.3768866::float, b text default '47.3768866');
      insert into f default values; alter table f alter b type float8 using cast(b as float)`);
    expect(await ask("from f")).toBe("47.3768866,47.3768866");
  });
});

describe.for(["primary key", ""])("the length of text, with id int %s", (key) => {
  const create = (column: string) => ask(`create or replace table v (id int ${key}, s ${column})`);

  test.for([
    ["varchar(2)", "'é😀'", "'abc'"],
    ["character varying(2)", "'ab'", "'abc'"],
    ["char(2)", "'ab'", "'abc'"],
    ["char", "'a'", "'ab'"],
    ["varchar(2)[]", "array['ab', 'cd', 'ef']", "array['ab', 'cde']"],
  ])("%s takes %s and refuses %s", async ([type, fits, longer]) => {
    await create(type!);
    await ask(`insert into v values (1, ${fits})`);
    await expect(ask(`insert into v values (2, ${longer})`)).rejects.toThrow(TOO_LONG);
    await expect(ask(`update v set s = (select ${longer})`)).rejects.toThrow(TOO_LONG);
  });

  test("ALTER TYPE sets and removes the limit, and checks the stored rows", async () => {
    await create("character varying default 'x'");
    await ask("insert into v values (1, 'abc')");
    for (const type of ["varchar(2)", "varchar(3) using s || 'd'"])
      await expect(ask(`alter table v alter s type ${type}`)).rejects.toThrow(TOO_LONG);
    await ask("alter table v alter s type varchar(3)");
    await expect(ask("insert into v values (2, 'abcd')")).rejects.toThrow(TOO_LONG);
    await script("alter table v alter s type text; insert into v values (2, 'abcd'), (3, default)");
    expect(await ask("select s from v order by id")).toBe("abc; abcd; x");
  });

  test("a statement that was prepared before the limit obeys it", async () => {
    await create("text");
    const statement = await session.prepare("insert into v select 1, 'abc'");
    await ask("alter table v alter s type varchar(2)");
    await expect(statement.change(undefined)).rejects.toThrow(TOO_LONG);
  });

  test("a default that is too long is refused when a row takes it", async () => {
    await create("varchar(2) default 'abc'");
    await ask("insert into v values (1, 'a')");
    await expect(ask("insert into v (id) values (2)")).rejects.toThrow(TOO_LONG);
    await expect(ask("alter table v add t varchar(2) default 'abc'")).rejects.toThrow(TOO_LONG);
    await ask("alter table v alter s set default gen_random_uuid()");
    await expect(ask("insert into v (id) values (2)")).rejects.toThrow(TOO_LONG);
  });

  test("an ingest is checked, and a program writes batches that lack the limit", async () => {
    await create("varchar(2)");
    const row = (id: number, s: string) => rows("id: int32, s: utf8", { id, s });
    await ingest({ table: "v", ifPresent: "append" }, row(1, "ab"));
    await expect(ingest({ table: "v", ifPresent: "append" }, row(2, "abc"))).rejects.toThrow(TOO_LONG);
    await db.transact((tx) => tx.append("v", row(3, "cd")));
    expect(await ask("select s from v order by id")).toBe("ab; cd");
    await expect(ask("insert into v values (4, 'abc')")).rejects.toThrow(TOO_LONG);
  });

  test("the limit of an added column stays through renames and TRUNCATE", async () => {
    await create("text");
    await script(`alter table v add t varchar(2); alter table v rename t to u; truncate v;
      drop table if exists w; alter table v rename to w`);
    await expect(ask("insert into w values (1, 'a', 'abc')")).rejects.toThrow(TOO_LONG);
  });
});

test("the limit of a text survives a restart, and does not concern the rows of a program", async () => {
  const storage = new MemoryStorage();
  {
    await using first = await Khonsu.open({ storage });
    await sql(first, "create table v (id int primary key, s text)");
    await sql(first, "alter table v alter s type varchar(2)");
  }
  await using second = await Khonsu.open({ storage });
  await second.transact((tx) => tx.table("v").insert({ id: 1, s: "a" }));
  await expect(sql(second, "update v set s = 'abc'")).rejects.toThrow(TOO_LONG);
});

describe("TRUNCATE without an option", () => {
  test("changes no table that it does not name", async () => {
    await script(`create table parents (id int primary key);
      create table children (parent int references parents on delete cascade);
      insert into parents values (1); insert into children values (1)`);
    await expect(ask("truncate parents")).rejects.toThrow("add CASCADE");
    expect([await ask("truncate children"), await ask("from parents")]).toEqual(["1", "1"]);
  });

  test("works in a store without batchTable", async () => {
    await script(`create table plain as from range(3); create table owners (id int primary key);
      create table pets (owner int references owners on delete cascade)`);
    await db.transact(async (own) => {
      const tx = new Proxy<TransactionContext>(own, {
        get(target, name) {
          const member = name === "batchTable" ? undefined : Reflect.get(target, name);
          return typeof member === "function" ? member.bind(target) : member;
        },
      });
      expect(await ask("truncate plain", [], { tx })).toBe("3");
      await expect(ask("truncate owners", [], { tx })).rejects.toThrow("Use DELETE");
    });
    expect(await ask("from plain")).toBe("");
  });

  test.for(["khonsu_tables", "information_schema.tables"])("refuses %s", async (name) => {
    await expect(ask(`truncate ${name}`)).rejects.toMatchObject({ code: "KHONSU_SQL_UNSUPPORTED" });
  });
});

describe.for([
  ["public.orders", "orders", {}],
  ["orders", "public.orders", { schema: "public" }],
] as const)("a table that was created as %s is also %s", ([stored, named, schema]) => {
  const create = () =>
    script(`drop table if exists orders cascade; create table ${stored} (id serial primary key);
      insert into ${stored} values (1)`);

  test("in CREATE, DROP and RENAME TO", async () => {
    await create();
    await expect(ask(`create table ${named} (id int)`)).rejects.toMatchObject(PRESENT);
    await ask(`create table if not exists ${named} (id int)`);
    expect(await ask(`from ${named}`)).toBe("1");
    await ask(`create or replace table ${named} as select 2`);
    expect(await ask(`from ${stored}`)).toBe("2");
    await ask(`create table ${named}_new (id int)`);
    await expect(ask(`alter table ${named}_new rename to orders`)).rejects.toMatchObject(PRESENT);
    await expect(ask("drop schema public cascade")).rejects.toThrow("Drop its tables");
    await ask(`drop table if exists ${named}, ${named}_new`);
    await expect(ask(`from ${stored}`)).rejects.toMatchObject({ code: "KHONSU_TABLE_ABSENT" });
  });

  test("in ALTER, indexes, references, sequences and an ingest", async () => {
    await create();
    await ingest({ ...schema, table: "orders", ifPresent: "append" }, rows("id: int32", { id: 2 }));
    await script(`alter table if exists ${named} add parent int references ${named};
      create unique index one on ${named} (parent); drop index if exists ${named.replace("orders", "one")};
      create unique index two on ${named} (parent); drop index if exists ${named}.two;
      alter sequence ${named}_id_seq restart with 7; insert into ${named} (parent) values (1), (1)`);
    expect(await ask(`from ${stored} order by id`)).toBe("1,null; 2,null; 7,1; 8,1");
  });
});

test("if both `t` and `public.t` are stored, each name means its own", async () => {
  await db.transact((tx) => {
    tx.write("both", rows("id: int32", { id: 1 }));
    tx.write("public/both", rows("id: int32", { id: 2 }));
  });
  expect([await ask('from "both"'), await ask('from public."both"')]).toEqual(["1", "2"]);
  await ask('drop table if exists "both"');
  expect(await ask('from "both"')).toBe("2");
});
