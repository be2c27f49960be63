/** Defaults, references and checks: the statements that define them, and those that obey them. */
import { createdAt, date, decimal, Khonsu, list, rowType, serial, uuid, withDefault } from "@khonsu/core";
import { Binary, Int32, type RecordBatch, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { type SqlCall, sql } from "../src/index.ts";
import { referenceText } from "../src/internal.ts";
import { fixture, rows } from "./fixture.ts";

const { ask, db, run, session } = await fixture();

const codeOf = (text: string, call?: SqlCall) => ask(text, [], call).catch((error) => error.code);
const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";

async function script(text: string): Promise<void> {
  for (const statement of text.split(";")) await ask(statement);
}

async function shop(onDelete: string): Promise<void> {
  await script(`drop table if exists items, carts;
    create table carts (id int primary key, owner text unique);
    create table items (id int primary key, cart int references carts ${onDelete}, n int check (n > 0));
    insert into carts values (1, 'a'), (2, 'b');
    insert into items values (1, 1, 1), (2, 2, 1)`);
}

test("each form of INSERT numbers its rows without gaps, and returns the keys (SQ-18)", async () => {
  await ask("create table notes (id serial primary key, tag text unique default 'none')");
  expect(await ask("insert into notes default values returning id")).toBe("1");
  expect(await ask("insert into notes (tag) values ('a'), ('b') returning id")).toBe("2; 3");
  expect(await ask("insert into notes values (default, 'c'), (-1, 'd') returning id")).toBe("4; -1");
  expect(await ask("insert into notes values (default, lower('E')), (-2, 'f') returning id * 2")).toBe(
    "10; -4",
  );
  expect(await ask("insert into notes (tag) select range::text from range(3000)")).toBe("3000");
  expect(await ask("insert into notes by name select 'g' as tag returning id")).toBe("3006");
  const tags = rows("tag: utf8", { tag: "h" }, { tag: "i" });
  expect(await run("insert into notes (tag) values (?)", tags)).toBe(2);
  expect(await run("insert into notes (tag) values (upper(?))", tags)).toBe(2);
  expect(await ask("update notes set id = default where id = -1 returning id")).toBe("3011");
  const upsert =
    "insert into notes (tag) values ('j'), ('a') on conflict (tag) do update set tag = 'k' returning id";
  expect((await ask(upsert)).split("; ").sort()).toEqual(["2", "3012"]);
});

test("statements that draw from one sequence at once get distinct keys (SQ-18)", async () => {
  await ask("create table draws (id bigserial primary key, copy int)");
  const insert = () => ask("insert into draws (copy) from range(50) returning id + 0");
  const returned = (await Promise.all([insert(), insert(), insert()])).flatMap((ids) => ids.split("; "));
  expect(returned.sort()).toEqual((await ask("select id from draws")).split("; ").sort());
  expect(new Set(returned).size).toBe(150);
});

test("rows with explicit keys do not make later inserts fail", async () => {
  await script(
    "create table loaded (id integer primary key autoincrement, n int); insert into loaded select range, 0 from range(2, 5)",
  );
  await script(
    "insert into loaded (n) from range(3); insert into loaded (n) values (1) on conflict do nothing",
  );
  expect(await ask("select count(*) from loaded")).toBe("7");
});

test.for(["1", "abs(1)"])("the time and UUIDs are generated beside the value %s", async (value) => {
  await ask(`create or replace table stamps (n int, a timestamp(0) default current_timestamp, b date default now(),
    c timestamptz(6) default (now() at time zone 'utc'), u uuid default gen_random_uuid(), v text default uuidv7())`);
  await ask(`insert into stamps (n) values (${value}), (2)`);
  const isRecent = "bool_and(a > now() - interval 1 hour and b >= today() - 1 and c <= now())";
  const versions = "min((u::text)[15]), min(v[15]), count(distinct u), count(distinct v)";
  expect(await ask(`select ${isRecent}, ${versions} from stamps`)).toBe("true,4,7,2,2");
});

test.for(["1", "abs(1)"])("the defaults of a row type apply beside the value %s", async (value) => {
  const columns = {
    id: serial(),
    n: new Int32(),
    token: uuid(),
    at: createdAt(),
    state: withDefault(new Utf8(), "it's"),
    price: withDefault(decimal(6, 2), "10.50"),
    since: withDefault(date(), new Date("2020-01-02T03:04:05.006Z")),
    bytes: withDefault(new Binary(), Uint8Array.of(0, 255)),
    ...(value !== "1" && { sizes: withDefault(list(new Int32()), [1, 2]) }),
  };
  await ask("drop table if exists typed");
  await db.transact((tx) => tx.defineTable("typed", rowType(columns as never, { key: "id" as never })));
  await ask(`insert into typed (n) values (${value})`);
  expect(await ask("select id, len(token), state, price::text, since::text, hex(bytes) from typed")).toBe(
    "1,36,it's,10.50,2020-01-02 03:04:05.006,00FF",
  );
  if (value !== "1") expect(await ask("select sizes::text from typed")).toBe("[1, 2]");
});

test("a violation names its rule, changes nothing, and leaves the transaction usable", async () => {
  await shop("");
  const call = { transaction: await session.begin() };
  await expect(ask("insert into items values (3, 1, 1), (4, 9, 1)", [], call)).rejects.toThrow(
    "items_cart_fkey",
  );
  await expect(ask("update items set n = n - 1", [], call)).rejects.toThrow("items_n_check");
  for (const text of ["delete from carts", "truncate carts", "update carts set id = 5 where id = 1"])
    expect(await codeOf(text, call), text).toBe(VIOLATED);
  await ask("update carts set id = 3 - id", [], call);
  await call.transaction.commit();
  expect(await ask("select i.id, owner from items i join carts c on c.id = cart order by 1")).toBe(
    "1,b; 2,a",
  );
});

test("a deferred reference is verified by the commit, and by SET CONSTRAINTS", async () => {
  await shop("deferrable initially deferred");
  const [early, never] = [{ transaction: await session.begin() }, { transaction: await session.begin() }];
  await ask("insert into items values (3, 3, 1)", [], early);
  expect(await codeOf("set constraints all immediate", early)).toBe(VIOLATED);
  await ask("insert into carts values (3, 'c')", [], early);
  await early.transaction.commit();
  await ask("insert into items values (4, 4, 1)", [], never);
  await expect(never.transaction.commit()).rejects.toMatchObject({ code: VIOLATED });
});

test("only a real deletion cascades, and later statements see it (SQ-20)", async () => {
  await shop("on delete cascade on update cascade");
  const items = (call?: SqlCall) => ask("select id, cart + 0 from items order by id", [], call);
  // This loads the engine's copy.
  expect(await items()).toBe("1,1; 2,2");
  await ask("insert or replace into carts values (7, 'x'), (2, 'y'), (1, 'z')");
  await ask(
    "insert into carts values (8, 'w'), (1, 'v') on conflict (id) do update set owner = excluded.owner",
  );
  expect(await items()).toBe("1,1; 2,2");
  const call = { transaction: await session.begin() };
  await ask("update carts set id = id + 1 where id < 3", [], call);
  expect(await items(call)).toBe("1,2; 2,3");
  expect(await ask("delete from carts where id = 2", [], call)).toBe("1");
  expect([await items(call), await items()]).toEqual(["2,3", "1,1; 2,2"]);
  await call.transaction.commit();
  expect(await items()).toBe("2,3");
  await ask("delete from carts");
  expect(await items()).toBe("");
});

test("a change of several keys obeys their rules as one statement", async () => {
  await script(`create table a.x (id int primary key, n int check (n < 5)); create table a.y (id int primary key, n int);
    create table b (id int primary key, x int references a.y); insert into a.x values (1, 4); insert into a.y values (1, 1);
    insert into b values (1, 1)`);
  const call = { transaction: await session.begin() };
  expect(await codeOf('update "a/*" set n = n + 1', call)).toBe(VIOLATED);
  expect(await codeOf('delete from "a/*"', call)).toBe(VIOLATED);
  expect(await ask('select n from "a/*" order by 1', [], call)).toBe("1; 4");
  await ask("alter table a.y add foreign key (n) references a.x on update cascade", [], call);
  expect(await codeOf('update "a/*" set id = 2', call)).toBe("KHONSU_SQL_UNSUPPORTED");
  await call.transaction.rollback();
});

test("the actions of ALTER TABLE take effect together or not at all (SQ-16)", async () => {
  await shop("");
  const call = { transaction: await session.begin() };
  for (const last of ["add check (n > 1)", "add unique (n)", "alter cart type int using cart + 1"])
    expect(
      await codeOf(`alter table items add m int default 3, drop constraint items_n_check, ${last}`, call),
      last,
    ).toBe(VIOLATED);
  expect(await codeOf("insert into items values (3, 1, 0)", call)).toBe(VIOLATED);
  await ask(
    "alter table items add m serial, alter n type double using n::double / 4 + m, drop cart",
    [],
    call,
  );
  await ask("insert into items (id, n) values (3, 0.5)", [], call);
  await call.transaction.commit();
  expect(await ask("from items order by id")).toBe("1,1.25,1; 2,2.25,2; 3,0.5,3");
  await ask("drop table carts");
});

test("what another table refers to is dropped only with CASCADE", async () => {
  const drops = [
    "drop table carts",
    "alter table carts drop constraint carts_pkey",
    "alter table carts drop id",
  ];
  for (const drop of drops) {
    await shop("on delete cascade");
    expect(await codeOf(drop), drop).toMatch(/^KHONSU_/);
    await ask(`${drop} cascade`);
    await ask("insert into items values (3, 9, 1)");
    expect(await ask("select count(*) from items")).toBe("3");
  }
});

test("under read committed, an INSERT that meets a new column type is planned again", async () => {
  await using store = await Khonsu.open({ isolation: "read-committed" });
  await sql(store, "create table t (id serial primary key, n int check (n > 0))");
  let [isAltering, inserted] = [true, 0];
  const insert = async () => {
    for (; isAltering; inserted += 2) await sql(store, "insert into t (n) select range + 1 from range(2)");
  };
  const alter = async () => {
    for (let i = 0; i < 10; i++) await sql(store, `alter table t alter n type ${i % 2 ? "int" : "bigint"}`);
  };
  await Promise.all([insert(), insert(), alter().finally(() => (isAltering = false))]);
  expect((await sql(store, "from t")).numRows).toBe(inserted);
});

test("a violation names a row without a key by its checked values (SQ-17)", async () => {
  await ask("create table sizes (low int, note text, high int, check (low < high))");
  await expect(ask("insert into sizes values (7, 'x', 3)")).rejects.toThrow('The row [7, 3] of "sizes"');
});

test("a hidden key shows nowhere, and ADD PRIMARY KEY replaces it (SQ-17)", async () => {
  await script(`create table pairs (a int, b int); insert into pairs values (1, 1), (null, 2), (null, 2);
    create unique index on pairs (a); alter table pairs add c int`);
  expect(await ask("insert into pairs values (2, 2, 2) returning *")).toBe("2,2,2");
  expect(await codeOf("insert into pairs values (2, 0, 0)")).toBe(VIOLATED);
  await ask(
    "insert into pairs values (1, 0, 5), (null, 3, 3), (null, 4, 4) on conflict (a) do update set c = excluded.c",
  );
  expect(await ask("insert or ignore into pairs values (2, 9, 9)")).toBe("0");
  expect(await ask("update pairs set b = 7 where a = 2 returning *")).toBe("2,7,2");
  expect(await ask("from pairs")).toBe("1,1,5; null,2,null; null,2,null; 2,7,2; null,3,3; null,4,4");
  expect(await ask("select count(*) from information_schema.columns where table_name = 'pairs'")).toBe("3");
  expect(await session.tables()).toContainEqual({ schema: "main", name: "pairs", primaryKey: [] });
  await script("delete from pairs where a is null; alter table pairs add primary key (b)");
  const { columns, key, rules } = (await db.transact((tx) => tx.describeTable("pairs")))!;
  expect([columns.map(({ name }) => name), key, rules]).toEqual([["a", "b", "c"], ["b"], undefined]);
});

test("a sequence keeps the start that it was created with, and belongs to one column", async () => {
  await script(
    "create sequence counter start with 70; create table counted (n int default nextval('counter'))",
  );
  expect(await ask("insert into counted default values returning n")).toBe("70");
  expect(await codeOf("from counter")).toBe("KHONSU_TABLE_ABSENT");
  await ask("alter sequence counter restart with 90");
  expect(await ask("insert into counted default values returning n")).toBe("90");
  await script("create sequence later start 200; alter table counted alter n set default nextval('later')");
  expect(await ask("insert into counted default values returning n")).toBe("200");
  expect(await ask("show tables")).not.toMatch(/later|sequences/);
  for (const text of ["create table second (n int default nextval('later'))", "select setval('other', 1)"])
    expect(await codeOf(text), text).toBe("KHONSU_SQL_UNSUPPORTED");
});

test.for([
  ["0 < a and a <= b", "(1, 1)", "(2, 1)"],
  ["a not between 1 and 3", "(4, 0)", "(3, 0)"],
  ["a not in (1, -2) or b is null", "(-2, null)", "(-2, 0)"],
  ["not (a = 1 and b != 2)", "(1, null)", "(1, 3)"],
  ["(a)::numeric > '-3'::integer + 1", "(-1, 0)", "(-2, 0)"],
  ["a < 9007199254740993", "(9007199254740992, 0)", "(9007199254740993, 0)"],
  [
    "s = any (array['x'::text]) and d >= date '2020-01-01' and ok and y <> '\\x00'::blob",
    "(0, 0)",
    undefined,
  ],
  ["ok is not true", undefined, "(0, 0)"],
] as const)("CHECK (%s) takes %s and refuses %s", async ([condition, good, bad]) => {
  await ask(`create or replace table checked (a bigint, b bigint, s text default 'x', d date default '2020-01-01',
    ok bool default true, y blob default 'a', check (${condition}))`);
  if (good !== undefined) expect(await codeOf(`insert into checked (a, b) values ${good}`)).toBe("1");
  if (bad !== undefined) expect(await codeOf(`insert into checked (a, b) values ${bad}`)).toBe(VIOLATED);
});

test.for([false, true])(
  "an ingest gets defaults and obeys the rules; in a transaction: %s",
  async (isShared) => {
    await shop("");
    await script(`alter table items alter id add generated by default as identity (start 10), alter n set default 4,
    add m int not null default 6, add at timestamp default now()`);
    const ingest = async (batch: RecordBatch) => {
      const transaction = isShared ? await session.begin() : undefined;
      const batches = (async function* () {
        yield batch;
      })();
      const target = { table: "items", ifAbsent: "fail", ifPresent: "append" } as const;
      await session
        .ingest(target, batch.schema, batches, { transaction })
        .finally(() => transaction?.commit());
    };
    await ingest(rows("cart: int64", { cart: 1 }, { cart: 2 }));
    for (const row of [
      { cart: 3, n: 1 },
      { cart: 1, n: 0 },
    ])
      await expect(ingest(rows("cart: int64, n: int64", row))).rejects.toMatchObject({ code: VIOLATED });
    expect(await ask('select id, n, m, "at" is null from items where id > 2 order by id')).toBe(
      "10,4,6,false; 11,4,6,false",
    );
  },
);

test("information_schema and the session show the rules", async () => {
  await script(`create table c.p (id serial, code text, constraint own primary key (id), unique (code));
    create table c.k (p int references c.p on delete set null deferrable initially deferred,
      code text references c.p (code) on update cascade, check (p > 0 or code in ('a', 'b')))`);
  const view = (columns: string, name: string) =>
    ask(`select ${columns} from information_schema.${name} where constraint_schema = 'c' order by all`);
  expect(await view("constraint_name, constraint_type, initially_deferred", "table_constraints")).toBe(
    "k_check,CHECK,NO; k_code_fkey,FOREIGN KEY,NO; k_p_fkey,FOREIGN KEY,YES; own,PRIMARY KEY,NO; p_code_key,UNIQUE,NO",
  );
  expect(
    await view(
      "constraint_name, unique_constraint_name, update_rule, delete_rule",
      "referential_constraints",
    ),
  ).toBe("k_code_fkey,p_code_key,CASCADE,NO ACTION; k_p_fkey,own,NO ACTION,SET NULL");
  expect(await view("check_clause", "check_constraints")).toBe("p > 0 OR code IN ('a', 'b')");
  expect(await view("constraint_name, table_name, column_name", "key_column_usage")).toContain(
    "k_p_fkey,k,p",
  );
  expect(await view("constraint_name, table_name, column_name", "constraint_column_usage")).toContain(
    "k_p_fkey,p,id",
  );
  const defaults =
    "select column_default from information_schema.columns where table_name = 'p' and column_name = 'id'";
  expect(await ask(defaults)).toBe("nextval('p_id_seq')");
  const { foreignKeys } = (await session.tables()).find(({ name }) => name === "k")!;
  expect(foreignKeys).toContainEqual({
    name: "k_p_fkey",
    columns: ["p"],
    parent: { schema: "c", name: "p", keyName: "own", columns: ["id"] },
    onDelete: "set null",
    onUpdate: "restrict",
  });
});

test("a clause that would be ignored is refused", async () => {
  await ask("create table clauses (id int generated by default as identity (restart 7) primary key, n int)");
  expect(await ask("insert into clauses (n) values (1) returning id")).toBe("7");
  for (const text of [
    "insert into clauses overriding user value values (1, 1)",
    "truncate clauses restart identity",
  ])
    expect(await codeOf(text), text).toBe("KHONSU_SQL_UNSUPPORTED");
  const twice =
    "alter table clauses add foreign key (n) references clauses on delete restrict on delete cascade";
  expect(await codeOf(twice)).toBe("KHONSU_SQL_INVALID");
  expect(await ask("from clauses")).toBe("7,1");
});

test("SET NULL takes the columns that it sets", async () => {
  await ask("create table members (tenant int, id int, primary key (tenant, id))");
  const create = (
    list: string,
  ) => `create table tickets (tenant int, id int, assignee int, primary key (tenant, id),
    foreign key (tenant, assignee) references members on delete set null ${list} on update cascade)`;
  expect(await codeOf(create("(id)"))).toBe("KHONSU_SQL_INVALID");
  for (const list of ["", "(tenant)"]) expect(await codeOf(create(list))).toBe("KHONSU_SCHEMA_MISMATCH");
  await script(`${create("(Assignee)")};
    insert into members values (1, 7), (2, 7);
    insert into tickets values (1, 1, 7), (2, 1, 7);
    alter table tickets rename assignee to owner;
    alter table tickets rename constraint tickets_tenant_assignee_fkey to owned;
    alter table tickets rename to tasks;
    delete from members where tenant = 1;
    update members set tenant = 3, id = 8`);
  expect(await ask("from tasks order by tenant")).toBe("1,1,null; 3,1,8");
  const [reference] = (await db.transact((tx) => tx.describeTable("tasks")))!.rules!.references;
  expect(referenceText(reference!)).toContain("ON DELETE SET NULL (owner) ON UPDATE CASCADE");
  const tasks = (await session.tables()).find(({ name }) => name === "tasks");
  expect(tasks?.foreignKeys).toMatchObject([{ name: "owned", onDelete: "set null", setNull: ["owner"] }]);
});
