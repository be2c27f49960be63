/** Schemas in the styles of other tools load through `khonsu sql`, and their rules bind other commands. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-migrations-");
const cluster = await LocalCluster.open(1, { placement: { shards: 3 } });
afterAll(() => cluster.close().finally(() => directory[Symbol.dispose]()));

const schemaOf = (tool: string) => readFileSync(new URL(`schemas/${tool}.sql`, import.meta.url), "utf8");

describe.for([
  ["a directory", ["--dir", directory.path]],
  ["a node", ["--address", cluster.node(1).address]],
] as const)("in %s", ([, store]) => {
  const khonsu = (input: string, ...args: string[]) => quickKhonsu({ input }, ...args, ...store);
  const output = async (input: string, ...args: string[]) => {
    const { status, stdout, stderr } = await khonsu(input, ...args);
    expect(status, stderr).toBe(0);
    return stdout.trim().split("\n");
  };
  const refusal = async (input: string, ...args: string[]) => {
    const { status, stderr } = await khonsu(input, ...args);
    expect([status, stderr]).toEqual([1, expect.stringContaining("KHONSU_CONSTRAINT_VIOLATED")]);
    return stderr;
  };

  test("a dump loads, also over itself", async () => {
    const use = `insert into readers (name) values ('Ole') returning id;
      insert into archive.books (title) values ('Moss') returning id, topics[2] as topic;
      delete from archive.books where id = 500; select * exclude (due) from loans`;
    await output(schemaOf("dump"), "sql");
    expect(await output(schemaOf("dump") + use, "sql")).toEqual([
      ...["id", "41", "id,topic", "501,not read"],
      ...["reader,book,state,fee", "7,,out,1.50"],
    ]);
    expect(await refusal("insert into loans (reader, state) values (7, 'lost')", "sql")).toContain(
      "loans_state_check",
    );
  });

  test("the arrays and bytes of a dump keep their values", async () => {
    const query =
      "select title, topics, hex(cover) as cover, hex(scans[1]) as scan from archive.books order by id";
    expect((await output(query, "sql", "--format", "json")).map((line) => JSON.parse(line))).toEqual([
      { title: "\\xdead", topics: ["sea", 'a "b", {c}', "it's", null, ""], cover: "DEAD", scan: "BEEF" },
      { title: "{x}", topics: [], cover: "", scan: null },
      { title: "Moss", topics: ["new", "not read"], cover: "0A0B", scan: null },
    ]);
  });

  test("files and scripts get the defaults, and obey the rules", async () => {
    await output("name\nPia\n", "put", "public/readers", "-", "--append");
    using files = new TemporaryDirectory("khonsu-migrations-");
    for (const name of ["Quin", "Rui"]) writeFileSync(join(files.path, `${name}.csv`), `name\n${name}\n`);
    await output("", "import", files.path, "--table", "public/readers", "--exists", "append");
    await output('append public/loans [{"reader": 7, "fee": 2.5}]', "txn", "-");
    expect(await refusal("reader\n99\n", "put", "public/loans", "-", "--append")).toContain(
      "loans_reader_fkey",
    );
    const counts = "select count(distinct card) as n from readers union all select count(due) from loans";
    expect(await output(counts, "sql")).toEqual(["n", "5", "2"]);
  });

  test("an export leaves out the marks of sequences, unless it names them", async () => {
    await output("create table kinds (id serial primary key); insert into kinds default values", "sql");
    const exported = (prefix: string) => output("", "export", "-", "--format", "csv", "--prefix", prefix);
    expect(await exported("k")).toEqual(["id", "1"]);
    expect((await exported("khonsu."))[0]).toBe("id,next");
  });

  test("describe shows the rules", async () => {
    const describing = async (table: string) =>
      (await output("", "describe", table, "--format", "json")).map((line) => JSON.parse(line));
    expect((await describing("public/readers"))[0]).toMatchObject({
      default: "nextval('readers_id_seq')",
      referenced_by: "public/loans (reader)",
    });
    expect((await describing("public/loans")).slice(0, 3)).toMatchObject([
      { references: "loans_reader_fkey (reader) REFERENCES public.readers (id) ON DELETE CASCADE" },
      { checks: null },
      { default: "'out'", checks: "loans_state_check (state IN ('out', 'back'))" },
    ]);
  });

  test("migrations in the style of Prisma load", async () => {
    const use = `update "Singer" set id = 9; insert into "Solo" default values;
      select "singerId", turn, bars from "Solo" order by turn; delete from "Solo"; from "_Covers"`;
    expect(await output(schemaOf("prisma") + use, "sql")).toEqual([
      "singerId,turn,bars",
      "9,1,8",
      ",2,9",
      "A,B",
    ]);
  });

  test("migrations in the style of Drizzle load", async () => {
    const use = `insert into plants (name) values ('fern'); insert into beds values (1, 1), (1, 2);
      insert into pots values (default, 1, default, default) returning id, litres`;
    expect(await output(schemaOf("drizzle") + use, "sql")).toEqual(["id,litres", "100,2"]);
    expect(await refusal("delete from plants", "sql")).toContain("pots_plant_plants_id_fk");
  });

  test("migrations in the style of Django load", async () => {
    const use =
      "insert into ferry_harbour (code) values ('OSLO') returning id; select deck, harbour_id from ferry_trip";
    expect(await output(schemaOf("django") + use, "sql")).toEqual(["id", "12", "deck,harbour_id", "c,1"]);
    expect(await refusal("begin; delete from ferry_harbour; commit", "sql")).toContain(
      "ferry_trip_port_id_77aa_fk",
    );
  });
});
