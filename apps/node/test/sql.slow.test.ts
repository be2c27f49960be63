/** `khonsu sql` on a cluster: statements as arguments, from standard input, and at the prompt. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { Khonsu } from "@khonsu/core";
import { batchOfRows, rowsOf } from "@khonsu/files/values";
import { afterAll, beforeAll, expect, test } from "vitest";
import { clientOf } from "../src/client/embedded-store.ts";
import { NodeTransaction, runOnNode } from "../src/client/sql/node-statements.ts";
import { runPrompt } from "../src/client/sql/prompt.ts";
import { openShell } from "../src/client/sql/shell.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

let cluster: LocalCluster;
const sql = (input: string, ...args: string[]) =>
  quickKhonsu({ env: { KHONSU_ADDRESS: cluster.nodes[0]!.address }, input }, "sql", ...args);

afterAll(() => cluster.close());
beforeAll(async () => {
  cluster = await LocalCluster.open(1);
  const env = { KHONSU_ADDRESS: cluster.nodes[0]!.address };
  await quickKhonsu({ env, input: "id,name\n1,Ada\n2,Grace\n" }, "put", "people/all", "-");
});

test("a statement with values, and its rows in any format", async () => {
  const query = "select id, name from people.all where name = ?";
  expect(await sql("", query, "Ada")).toEqual({ status: 0, stdout: "id,name\n1,Ada\n", stderr: "" });
  expect((await sql("", query, "Ada", "--format", "json")).stdout).toBe('{"id":1,"name":"Ada"}\n');
  expect((await sql("", query, "nobody")).stdout).toBe("id,name\n");
});

test("a script is one transaction between BEGIN and COMMIT, and undone without COMMIT", async () => {
  const insert = "insert into people.all values (3, 'Edsger')";
  expect(await sql(`begin; ${insert}`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("COMMIT"),
  });
  const script = `begin; ${insert}; commit; select count(*) as n from people.all;`;
  expect(await sql(script)).toEqual({ status: 0, stdout: "n\n3\n", stderr: "1 row changed\ncommitted\n" });
});

test("comments in a script hide neither a condition nor the end of a transaction", async () => {
  const script = `create table jobs as from range(3); -- now\r\nbegin; delete from jobs -- one\rwhere range = 0;
    /* a /* b */ c */ commit; select count(*) as n from jobs`;
  expect(await sql(script)).toMatchObject({ status: 0, stdout: "n\n2\n" });
  expect((await sql("delete from jobs /* where range = 1")).stderr).toContain("unterminated");
});

test("an error shows its place in the statement", async () => {
  const { status, stderr } = await sql("", "select\n  nme from people.all");
  expect(status).toBe(1);
  expect(stderr).toMatch(/^khonsu: KHONSU_SQL_INVALID: .*"nme".*\n {4}nme from people.all\n {4}\^\n$/s);
  expect(await sql("  ")).toMatchObject({ status: 1, stderr: "khonsu: There is no statement to run\n" });
});

test("statements run on the node, and a transaction afterwards sees their changes", async () => {
  const script = `create table parts (no int primary key, name text); insert into parts values (1, 'a');
    begin; update parts set name = 'b' where no = 1; commit; delete from parts returning name`;
  expect(await sql(script)).toMatchObject({ status: 0, stdout: "name\nb\n" });
  const connection = {
    addresses: [cluster.nodes[0]!.address],
    token: undefined,
    tls: undefined,
    timeoutMs: undefined,
  };
  const insert = () =>
    runOnNode(connection, { text: "insert into parts values (?, 'c')", values: ["2"] }, undefined);
  expect(await insert()).toEqual({ changed: 1 });
  await expect(insert()).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
});

test("the prompt describes a table", async () => {
  await using db = await Khonsu.open();
  using folder = new TemporaryDirectory("khonsu-describe-");
  const output = join(folder.path, "columns.csv");
  await using shell = await openShell(db, { address: [], output, isolation: "serializable" });
  await shell.run("create table eu.t (a int primary key, b text default 'x')");
  await shell.describe("eu.t");
  expect(readFileSync(output, "utf8")).toBe(
    "column,type,nullable,default,constraints\na,INTEGER,NO,,t_pkey\nb,VARCHAR,YES,'x',\n",
  );
});

test("the prompt continues after an error, and a statement may take several lines", async () => {
  using home = new TemporaryDirectory("khonsu-prompt-");
  process.env.KHONSU_HOME = home.path;
  const db = await Khonsu.open();
  await db.transact((tx) => tx.write("t", batchOfRows([{ id: 1 }])));
  const store = clientOf(db);
  await using shell = await openShell(store, { address: [], output: "-", isolation: "serializable" });
  const input = new PassThrough();
  const output = new PassThrough();
  input.write(
    "insert into t\nvalues (2); selec;\n.help\nbegin;\ninsert into t values (3);\nrollback;\n.exit\nno more",
  );
  await runPrompt(shell, { input, output });
  output.end();
  const shown = await text(output);
  expect(shown).toContain('syntax error at or near "selec"');
  expect(shown).toContain("khonsu*> ");
  const kept = await db.transact((tx) => [...rowsOf(tx.read("t")!)]);
  expect(kept).toEqual([{ id: 1n }, { id: 2n }]);
});

test("a transaction runs on the node, conflicts at its commit, and stays lost with its connection", async () => {
  const connection = { addresses: cluster.addresses, token: undefined, tls: undefined, timeoutMs: undefined };
  const begin = async () => (await NodeTransaction.begin(connection, "serializable"))!;
  const text = "update counter set n = n + 1 where id = 1";
  await sql("create table counter (id int primary key, n int); insert into counter values (1, 0)");
  const [first, second, third] = [await begin(), await begin(), await begin()];
  for (const each of [first, second, third])
    expect(await each.run({ text }, undefined)).toEqual({ changed: 1 });
  await expect(first.run({ text: "selec" }, undefined)).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
  await first.commit();
  await expect(second.commit()).rejects.toMatchObject({
    code: expect.stringMatching(/CONFLICT|SERIALIZATION/),
  });
  await cluster.stop(1);
  await (await cluster.start(1)).ready();
  await expect(third.run({ text }, undefined)).rejects.toThrow(/transaction was rolled back/);
  await expect(third.commit()).rejects.toThrow(/transaction was rolled back/);
  const script = `-- a comment\nbegin; ${text}; rollback to savepoint a`;
  expect((await sql("", "--", script)).stderr).toMatch(/^1 row changed\n.*ROLLBACK is not supported/);
  expect((await sql("select n from counter")).stdout).toBe("n\n1\n");
});
