/** Tests put, import --table, tables, describe, backup and restore, on a directory and on a node. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type BackupEntry, readBackup } from "@khonsu/cluster/internal";
import { decodeBatches } from "@khonsu/core/values";
import { writeBatches } from "@khonsu/files";
import { batchOfRows, parseSchema } from "@khonsu/files/values";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { openEmbedded } from "../../src/client/embedded-store.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import type { ClusterReport } from "../../src/report/cluster-report.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { testPath } from "../run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-tables-");
const place = (name: string): string => join(directory.path, name);
let cluster: LocalCluster;

function file(name: string, text: string): string {
  writeFileSync(place(name), text);
  return place(name);
}

/** About 5 MB of columns, in several batches: more than a message and than a part of a backup. */
const LARGE_ROWS = 100_000;
const large = file(
  "large.csv",
  `id,n,note\n${Array.from({ length: LARGE_ROWS }, (_, i) => `${i},${i % 7},${"x".repeat(24)}${i}\n`).join("")}`,
);
const lines = file("lines.csv", "order,position,item,code\n1,1,tea,a\n1,2,milk,b\n2,1,tea,c\n");

beforeAll(async () => {
  cluster = await LocalCluster.open(1, { limits: { messageBytes: 2 ** 20 } });
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

describe.each(["directory", "node"])("in a %s", (kind) => {
  const env = () =>
    kind === "node" ? { KHONSU_ADDRESS: cluster.node(1).address } : { KHONSU_DIR: place("store") };
  const run = (...args: string[]) => quickKhonsu({ env: env() }, ...args);
  async function must(...args: string[]): Promise<string> {
    const { status, stdout, stderr } = await run(...args);
    expect(status, stderr).toBe(0);
    return stdout;
  }
  const transact: StoreClient["transact"] = async (body) => {
    if (kind === "node") return cluster.node(1).transact(body);
    await using store = await openEmbedded(place("store"), false);
    return await store.transact(body);
  };
  const described = (key: string) => transact((tx) => tx.describeTable(key));

  test("put --append may repeat the column of an earlier --upsert, but not the key of a program", async () => {
    const words = file("words.csv", "id,word\n1,one\n2,two\n");
    for (const [key, schema] of [
      ["loose", "word: utf8"],
      ["loose", "word: utf8 not null"],
      ["strict", "word: utf8"],
      ["strict", "word: utf8 not null"],
    ] as const) {
      await must("put", key, words, "--schema", `id: int32, ${schema}`);
      if (key === "strict") await transact(async (tx) => tx.defineTable(key, { key: "word" }));
      await must("put", key, words, "--upsert", "--key-column", "word");
      const { stderr } = await run("put", key, words, "--append");
      expect(stderr).toMatch(key === "loose" ? /2 rows, committed/ : /KHONSU_CONSTRAINT_VIOLATED/);
      expect((await described(key))?.rowCount).toBe(key === "loose" ? 4 : 2);
      await must("delete", key);
    }
  });

  test.each(["--append", "--upsert"])("put %s --primary-key keeps which columns allow null", async (mode) => {
    const put = (text: string, schema: string, ...flags: string[]) =>
      run("put", "names", file("names.csv", text), "--primary-key", "id", "--schema", schema, ...flags);
    await put("id,a,b\n1,x,x\n", "id: int32, a: utf8 not null, b: utf8");
    const added = await put("id,a,b,c\n2,y,y,y\n", "id: int32, a: utf8, b: utf8 not null, c: utf8", mode);
    expect(added.status).toBe(0);
    expect(await must("describe", "names")).toMatch(/a,utf8,false.*b,utf8,true.*c,utf8,true/s);
    // The text of this file looks like numbers.
    await must("put", "names", file("names.csv", "id,a,b,c\n3,7,8,9\n"), "--primary-key", "id", mode);
    expect(await must("get", "names", "--format", "csv")).toBe("id,a,b,c\n1,x,x,\n2,y,y,y\n3,7,8,9\n");
    await must("delete", "names");
  });

  test("put and txn give UUIDs one spelling, and refuse text that is no UUID or no JSON", async () => {
    const id = (last: number) => `abcdef00-0000-0000-0000-00000000000${last}`;
    const rows = (key: string, doc = "[1]") => file("devices.csv", `id,doc\n${key},${doc}\n`);
    const script = (verb: string, key: string) =>
      file("devices.txt", `${verb} devices [{"id": "${key}", "doc": "[3]"}]\n`);
    const refusal = async (...args: string[]) => (await run(...args)).stderr;
    await must("put", "devices", lines);
    await must("sql", "create or replace table devices (id uuid primary key, doc json)");
    await must("put", "devices", rows(id(1).toUpperCase()));
    await must("put", "devices", rows(id(1).toUpperCase(), "[2]"), "--upsert");
    await must("txn", script("append", id(2).toUpperCase()));
    expect(await refusal("put", "devices", rows(id(1).toUpperCase()), "--append")).toMatch(/CONSTRAINT/);
    expect(await refusal("put", "devices", rows("pump"), "--append")).toMatch(/"pump" is not valid UUID/);
    expect(await refusal("put", "devices", rows(id(3), "{"), "--append")).toMatch(/"{" is not valid JSON/);
    expect(await refusal("txn", script("put", "pump"))).toMatch(/"pump" is not valid UUID/);
    expect(await must("get", "devices", "--format", "csv")).toBe(`id,doc\n${id(1)},[2]\n${id(2)},[3]\n`);
    await must("delete", "devices");
  });

  test("put --upsert merges by the key of a program, and not by a column id beside it", async () => {
    const schema = ["--schema", "id: int32, email: utf8"];
    await must("put", "logins", file("home.csv", "id,email\n7,home@example.org\n"), ...schema);
    await transact(async (tx) => tx.defineTable("logins", { key: "email" }));
    await must("put", "logins", file("work.csv", "id,email\n7,work@example.org\n"), "--upsert");
    expect(await described("logins")).toMatchObject({ key: ["email"], rowCount: 2 });
    await must("delete", "logins");
  });

  test("put declares a table with a composite key and indexes, which tables and describe show", async () => {
    await must(
      "put",
      "lines",
      lines,
      "--primary-key",
      "order,position",
      "--index",
      "item,order",
      "--unique",
      "byCode=code",
    );
    expect(await must("tables")).toMatch(
      /^table,rows,bytes,columns,primary_key,indexes\nlines,3,\d+,4,"order, position","item_order, byCode"\n$/,
    );
    expect((await must("describe", "lines")).split("\n")).toEqual([
      "column,type,nullable,primary_key,indexes",
      'order,int64,false,1,"item_order (item, order)"',
      "position,int64,false,2,",
      'item,utf8,true,,"item_order (item, order)"',
      "code,utf8,true,,byCode unique (code)",
      "",
    ]);
    expect(await transact((tx) => tx.table("lines").by("byCode").get("b"))).toMatchObject({ item: "milk" });
  });

  test("later writes obey the definition, and a rejected one changes nothing", async () => {
    const again = await run("put", "lines", lines, "--append");
    expect([again.status, again.stderr]).toEqual([1, expect.stringContaining("KHONSU_CONSTRAINT_VIOLATED")]);
    await must("put", "lines", file("more.csv", "order,position,item,code\n1,2,7,b\n3,1,8,d\n"), "--upsert");
    expect(await transact((tx) => tx.table("lines").get([1n, 2n]))).toMatchObject({ item: "7" });
    await must("put", "lines", place("more.csv"));
    expect(await described("lines")).toMatchObject({ rowCount: 2, key: ["order", "position"] });
  });

  test("mistakes in a declaration are reported", async () => {
    expect((await run("put", "t", lines, "--primary-key", "nope")).stderr).toMatch(
      /KEY_COLUMN_MISSING.*nope/,
    );
    expect((await run("put", "t", lines, "--primary-key", "code", "--index", "nope")).stderr).toContain(
      "nope",
    );
    expect((await run("put", "t", lines, "--primary-key", "item")).stderr).toMatch(
      /CONSTRAINT_VIOLATED.*tea/,
    );
    expect((await run("describe", "t")).stderr).toContain("KHONSU_KEY_ABSENT");
  });

  test("import --table loads a file above the message limit, and asks before it replaces", async () => {
    await must("import", large, "--table", "large", "--primary-key", "id", "--index", "n");
    expect(
      await transact((tx) =>
        tx
          .table("large")
          .by("n")
          .count({ prefix: [3n] }),
      ),
    ).toBe(14_286);
    expect((await run("import", large, "--table", "large")).stderr).toContain("KHONSU_KEY_EXISTS");
    const twice = await run("import", large, "--table", "large", "--exists", "append");
    expect(twice.stderr).toContain("KHONSU_CONSTRAINT_VIOLATED");
    const input = "id,n,note\n-1,0,12\n";
    await quickKhonsu({ env: env(), input }, "import", "-", "--table", "large", "--exists", "append");
    expect(await described("large")).toMatchObject({ rowCount: LARGE_ROWS + 1 });
  });

  test("tx.table reads and changes what put has loaded, whatever its types", async () => {
    const schema = parseSchema(
      "id: int32, at: timestamp[ns, UTC], day: date32, price: decimal(9, 2), kind: dictionary<utf8>, bytes: binary, stops: list<struct<name: utf8, late: bool>>",
    );
    const row = {
      at: "2026-01-02T10:00:00.000000001Z",
      day: "2026-01-02",
      price: "1.50",
      kind: "bus",
      bytes: null,
      stops: [{ name: "Oslo", late: true }],
    };
    await writeBatches(place("typed.parquet"), [batchOfRows([{ id: 1, ...row }], schema)]);
    await must("put", "typed", place("typed.parquet"));
    const before = await must("get", "typed");
    await transact(async (tx) => {
      expect(await tx.table("typed").get(1)).toMatchObject({ kind: "bus" });
      await tx.table("typed").update(1, { kind: "tram" } as never);
    });
    expect(await must("get", "typed")).toBe(before.replace("bus", "tram"));
  });

  test("BK-4: a restore replaces rows and definitions, with the names that were dropped", async () => {
    await transact((tx) => tx.alterTable("lines", { dropIndexes: ["byCode"] }));
    // One at a time, because a command waits only briefly for a directory that another has open.
    const describeAll = async () => [
      await must("describe", "large"),
      await must("describe", "lines"),
      await must("describe", "typed"),
    ];
    const before = await describeAll();
    const rows = await must("get", "large");
    const backup = place(`${kind}.khonsu`);
    await must("backup", backup);
    expect(readFileSync(backup).readUInt32LE(8)).toBe(3);
    await must("put", "large", lines, "--primary-key", "code");
    await must("put", "typed", lines, "--primary-key", "code");
    await must("delete", "lines");
    await must("restore", backup, "--exists", "replace");
    expect(await describeAll()).toEqual(before);
    expect((await must("get", "large")) === rows).toBe(true);
    const indexes = { byCode: { on: ["code"], unique: true } };
    await expect(
      transact((tx) => tx.defineTable("lines", { key: ["order", "position"], indexes })),
    ).rejects.toThrow('the unique index "byCode" was dropped');
    expect(Object.keys((await described("lines"))!.indexes)).toEqual(["item_order"]);
  });
});

test("readBackup returns a split value as one entry, with its definition", async () => {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield readFileSync(place("node.khonsu"));
  }
  const entries: BackupEntry[] = [];
  for await (const frame of readBackup(bytes())) entries.push(...frame);
  expect(
    entries.map(({ key, value, definition }) => [
      key,
      decodeBatches(new Uint8Array(value))[0]!.numRows,
      definition !== undefined,
    ]),
  ).toEqual([
    ["large", LARGE_ROWS + 1, true],
    ["lines", 2, true],
    ["typed", 1, false],
  ]);
});

test("the report of a node lists its largest tables", async () => {
  const response = await fetch(`http://${cluster.node(1).address}/cluster.json`);
  const { tables } = (await response.json()) as ClusterReport;
  expect(tables).toHaveLength(3);
  expect(tables![0]).toMatchObject({
    name: "large",
    rows: LARGE_ROWS + 1,
    primaryKey: ["id"],
    indexes: ["n"],
  });
  expect(tables![0]!.bytes).toBeGreaterThan(4e6);
});

test("a stored backup of format 2 is restored", async () => {
  const env = { KHONSU_DIR: place("stored") };
  await quickKhonsu({ env }, "restore", testPath("tables/format-2.khonsu"));
  expect((await quickKhonsu({ env }, "describe", "lines")).stdout).toContain(
    "code,utf8,true,,byCode unique (code)",
  );
  expect((await quickKhonsu({ env }, "get", "lines")).stdout).toBe(readFileSync(lines, "utf8"));
});

test("a declaration that does not fit the file creates no store", async () => {
  await quickKhonsu({ env: { KHONSU_DIR: place("none") } }, "put", "t", lines, "--primary-key", "nope");
  expect(existsSync(place("none"))).toBe(false);
});
