/** Partitioned tables through SQL, Flight and the commands, on three nodes with one replica of each shard. */
import { Readable } from "node:stream";
import { KeyMap } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { internalsOf, layoutOf } from "@khonsu/core/tables";
import { rowsOf } from "@khonsu/files/values";
import { live, SqlDatabase } from "@khonsu/sql";
import { connectCluster } from "@khonsu/transport-connect";
import { Dictionary, Int8, Int32, Table, Utf8 } from "apache-arrow";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { CoordinatorDriver } from "../../../../packages/cluster/src/coordination/coordinator-driver.ts";
import { all, pathOf, toFlightData, toTable } from "../../../../packages/flight/test/flight-data.ts";
import { connectFlight } from "../../../../packages/flight/test/serve-flight.ts";
import { descriptorOf } from "../../../../packages/flight/test/sql-client.ts";
import type { ClusterReport } from "../../src/report/cluster-report.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";

const cluster = await LocalCluster.open(3, { placement: { shards: 6, replicas: 1 } });
const { address } = cluster.node(1);
const flight = connectFlight(`http://${address}`);
const client = await connectCluster({
  addresses: cluster.addresses,
  timeouts: { totalMs: 2000, isFinal: true },
});
const database = new SqlDatabase(client, { memoryBytes: 2 ** 29 });
const session = database.openSession();
afterAll(async () => {
  flight.disconnect();
  await database.close();
  await client.close();
  await cluster.close();
});

async function khonsu(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await quickKhonsu({}, ...args, "--address", address);
  expect(status, stderr).toBe(0);
  expect(stdout).not.toMatch(/\0|u0000/);
  return stdout;
}

async function run(text: string, ...parameters: number[]): Promise<unknown> {
  const { rows, changed } = await session.execute(text, parameters);
  return rows === undefined ? changed : (await all(rows)).flatMap((batch) => [...rowsOf(batch)]);
}

const report = async () => (await (await fetch(`http://${address}/cluster.json`)).json()) as ClusterReport;
const get = async (name: string) => toTable(await all(flight.client.doGet({ ticket: Buffer.from(name) })))!;
const Sale = rowType({ shop: new Int32(), id: new Int32(), n: new Int32() }, { key: ["shop", "id"] });

await khonsu(
  "sql",
  `CREATE TABLE eu.sales (shop INT, id INT, n INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop);
   CREATE TABLE eu.prices (shop INT, id INT PRIMARY KEY, n INT) PARTITION BY COPY;
   CREATE TABLE eu.rest (shop INT, id INT, n INT);
   CREATE INDEX by_n ON eu.sales (n);
   INSERT INTO eu.sales SELECT range % 40, range // 40, 1 FROM range(200);
   INSERT INTO eu.prices SELECT 0, range, 10 FROM range(5)`,
);

test("the commands show one table, and the shard, rows and bytes of each partition", async () => {
  expect(await khonsu("tables")).toMatch(
    /partitioning\neu\/prices,5,.*,copied to 16 partitions\neu\/rest,0,.*,\neu\/sales,200,.*into 16 partitions\n$/,
  );
  expect(await khonsu("describe", "eu/rest")).toMatch(/^column,type,nullable,primary_key,indexes\n/);
  expect(await khonsu("describe", "eu/sales", "--format", "table")).toMatch(/by \(shop\).*partition.*shard/s);
  const lines = (await khonsu("describe", "eu/sales", "--partitions")).trim().split("\n").slice(1);
  await vi.waitFor(async () => {
    const { partitions = [], tables } = await report();
    const own = partitions.filter(({ table }) => table === "eu/sales");
    expect(own.map(({ number, shard, rows, bytes }) => [number, shard, rows, bytes].join())).toEqual(lines);
    expect(tables!.map(({ name, rows, partitions }) => [name, rows, partitions]).sort()).toEqual([
      ["eu/prices", 5, 16],
      ["eu/rest", 0, undefined],
      ["eu/sales", 200, 16],
    ]);
  }, 10_000);
  expect((await khonsu("status")).match(/eu\/sales +│ +\d+ │ +\d │ +\d+ │ +[\d.]+ (Ki)?B/g)).toHaveLength(16);
});

test("khonsu watch names the table and the partition", async () => {
  await client.transact((tx) => tx.has("eu/sales"));
  const from = await client.begin().commit();
  await run("UPDATE eu.sales SET n = 2 WHERE shop = 1 AND id = 0");
  await run("UPDATE eu.sales SET n = 1 WHERE shop = 1 AND id = 0");
  const line = await khonsu("watch", "--only", "eu/sales", "--from-timestamp", String(from), "--count", "1");
  expect(JSON.parse(line)).toMatchObject({ key: "eu/sales", partition: expect.any(Number), partitions: 16 });
});

test("Flight lists, reads and writes one table", async () => {
  const listed = await all(flight.client.listFlights({ expression: Buffer.from("eu/") }));
  expect(listed.map((each) => [each.flightDescriptor!.path.join("/"), each.totalRecords])).toEqual([
    ["eu/prices", 5n],
    ["eu/rest", 0n],
    ["eu/sales", 200n],
  ]);
  expect((await flight.client.getFlightInfo(pathOf("eu", "sales"))).totalRecords).toBe(200n);
  const sales = await get("eu/sales");
  expect([sales.numRows, sales.batches.length > 10, (await get("eu/prices")).numRows]).toEqual([
    200,
    true,
    5,
  ]);

  await run("CREATE TABLE us.a (shop INT, id INT, n INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)");
  await run("CREATE TABLE us.b (shop INT, id INT, n INT, PRIMARY KEY (shop, id))");
  const rows = (id: number) => new Table(Sale.toBatch([1, 2, 3].map((shop) => ({ shop, id, n: 0 }))));
  async function* stream(key: string, mode: string, id: number) {
    yield* toFlightData(rows(id), descriptorOf({ key, mode }));
  }
  for (const [mode, id] of [
    ["append", 0],
    ["write", 1],
    ["append", 2],
    ["upsert", 2],
  ] as const)
    for (const key of ["us/a", "us/b"]) await all(flight.client.doPut(stream(key, mode, id)));
  const target = { schema: "us", table: "a", ifAbsent: "fail", ifPresent: "append" } as const;
  await session.ingest(target, rows(3).schema, Readable.from(rows(3).batches));
  expect((await get("us")).numRows).toBe(15);
  expect(await run("SELECT id, count(*)::INT AS n FROM us.a GROUP BY id ORDER BY id")).toEqual(
    [1, 2, 3].map((id) => ({ id, n: 3 })),
  );
});

test("Flight sends partitions whose dictionaries have different index types", async () => {
  const Tag = rowType(
    { shop: new Int32(), id: new Int32(), tag: new Dictionary(new Utf8(), new Int8()) },
    { key: ["shop", "id"], partitionBy: ["shop"], partitions: 4 },
  );
  const rows = Array.from({ length: 320 }, (_, id) => ({ shop: id < 300 ? 0 : id, id, tag: `t${id}` }));
  await client.transact(async (tx) => {
    await tx.defineTable("tags", Tag);
    for (let start = 0; start < rows.length; start += 80)
      await tx.append("tags", Tag.toBatch(rows.slice(start, start + 80)));
  });
  expect([...(await get("tags")).getChild("tag")!].sort()).toEqual(rows.map(({ tag }) => tag).sort());
});

test("a prepared statement finds the rows after another client has converted its table", async () => {
  await run("CREATE TABLE late (id INT PRIMARY KEY)");
  await run("INSERT INTO late FROM range(20)");
  const statement = await session.prepare("SELECT count(*)::INT AS n FROM late");
  for (const layout of ["PARTITION BY HASH (id)", "PARTITION BY COPY", "REMOVE PARTITIONING"]) {
    await khonsu("sql", `ALTER TABLE late ${layout}`);
    const [batch] = await all(await statement.query(undefined));
    expect([...rowsOf(batch!)]).toEqual([{ n: 20 }]);
  }
});

test("a join does not prune by partition columns that another client has replaced (SQ-22)", async () => {
  await run("CREATE TABLE j (shop INT, id INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)");
  await run("INSERT INTO j SELECT 1, range FROM range(5)");
  const statement = await session.prepare(
    "SELECT count(*)::INT AS n FROM j JOIN eu.prices USING (id) WHERE j.shop = 1",
  );
  await khonsu("sql", "ALTER TABLE j PARTITION BY HASH (id)");
  expect([...rowsOf((await all(await statement.query(undefined)))[0]!)]).toEqual([{ n: 5 }]);
});

test("a change of one value commits in one shard, also if it reads a copied table", async () => {
  await run("CREATE TABLE c (shop INT, id INT, n INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)");
  const commit = vi.spyOn(CoordinatorDriver.prototype, "commit");
  onTestFinished(() => commit.mockRestore());
  const distributed = () => commit.mock.calls.filter(([, requests]) => requests.size > 1).length;
  for (const shop of [1, 2, 3, 4]) {
    await run("INSERT INTO c VALUES (?, 1, 1)", shop);
    await run(`INSERT INTO c VALUES (${shop}, 1, 1), (${shop}, 2, 1) ON CONFLICT DO UPDATE SET n = 2`);
    await run("UPDATE c SET n = abs(n) + 1 WHERE shop = ?", shop);
    const call = { transaction: await session.begin() };
    await session.execute("DELETE FROM c WHERE shop = ? AND id = 2", [shop], call);
    await all((await session.execute("SELECT sum(n) FROM eu.prices", [], call)).rows!);
    await call.transaction.commit();
  }
  expect(distributed()).toBe(0);
  await run("UPDATE c SET n = 0");
  expect(distributed()).toBe(1);
});

test("every definition works on a partitioned table, also beside the transaction's own rows", async () => {
  await run(
    "CREATE TABLE d (shop INT, id BIGSERIAL, n INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)",
  );
  const actions = [
    "ADD note TEXT DEFAULT 'x'",
    "ADD CHECK (n > 0), ALTER n SET NOT NULL, ADD UNIQUE (id, shop)",
    "ALTER shop TYPE BIGINT",
    "DROP note",
    "ALTER id RESTART 1000",
    "PARTITION BY COPY PARTITIONS 4",
    "RENAME CONSTRAINT d_pkey TO own",
    "DROP CONSTRAINT own, ADD PRIMARY KEY (id), PARTITION BY HASH (id)",
    "REMOVE PARTITIONING, ADD m INT UNIQUE",
    "DROP m, PARTITION BY HASH (id) PARTITIONS 8",
    "RENAME TO e",
  ];
  for (const [i, action] of actions.entries()) {
    const call = { transaction: await session.begin() };
    await session.execute("INSERT INTO d (shop, n) SELECT range, 1 FROM range(10)", [], call);
    await session.execute(`ALTER TABLE d ${action}`, [], call);
    const count = `SELECT sum(n)::INT AS n FROM ${action === "RENAME TO e" ? "e" : "d"}`;
    const [own] = await all((await session.execute(count, [], call)).rows!);
    await call.transaction.commit();
    expect([...rowsOf(own!), ...((await run(count)) as object[])], action).toEqual([
      { n: 10 * (i + 1) },
      { n: 10 * (i + 1) },
    ]);
  }
  expect(await run("TRUNCATE e")).toBe(110);
  expect(await client.transact((tx) => tx.describeTable("e"))).toMatchObject({ rowCount: 0, partitions: 8 });
  await run("DROP TABLE e");
});

test("a live query of SQL follows its partition, also over a conversion", async () => {
  await run("CREATE TABLE f (shop INT, id INT, PRIMARY KEY (shop, id)) PARTITION BY HASH (shop)");
  const results = live(client, "SELECT count(*)::INT AS n FROM f WHERE shop IN (1, 2)");
  const reach = async (count: number) => {
    while ((await results.next()).value!.get(0)!.n !== count);
  };
  await reach(0);
  for (const [id, layout] of [
    "PARTITION BY HASH (id)",
    "PARTITION BY COPY",
    "REMOVE PARTITIONING",
  ].entries()) {
    await run(`INSERT INTO f VALUES (1, ${id}), (3, ${id})`);
    await reach(2 * id + 1);
    await run(`ALTER TABLE f ${layout}`);
    await run(`INSERT INTO f VALUES (2, ${id})`);
    await reach(2 * id + 2);
  }
  await results.return();
});

test("the data page shows one table, in the order of its key", async () => {
  const view = async (path: string) => (await fetch(`http://${address}/data/${path}`)).json();
  expect(await view("tables.json?prefix=eu/s")).toMatchObject({ tables: [{ name: "eu/sales", rows: 200 }] });
  const { rows } = (await view("rows.json?table=eu/sales&from=7")) as { rows: string[][] };
  expect(rows.map(([shop]) => Number(shop))).toEqual(
    Array.from({ length: 50 }, (_, i) => 7 + Math.floor(i / 5)),
  );
});

test("while the shard of the marker is down, only statements that need its rows fail", async () => {
  const { shards } = await report();
  const nodeOf = (shard: number) => shards.find((each) => each.shard === shard)!.leader!;
  const [table] = await client.transact((tx) => internalsOf(tx).listTables({ key: "eu/sales" }));
  const layout = layoutOf("eu/sales", table!.definition)!;
  const down = nodeOf(new KeyMap({ shardCount: 6 }).shardOf("eu/sales"));
  const isDown = (shop: number) =>
    nodeOf(table!.partitions![layout.numberOf(["shop"], [shop])!]!.shard!) === down;
  const shops = [...Array(40).keys()];
  const [lost, [shop, other]] = [shops.find(isDown)!, shops.filter((each) => !isDown(each))];
  await run("SELECT count(*) FROM eu.sales, eu.prices");
  await cluster.stop(down);

  const count = "SELECT count(*)::INT AS n FROM eu.sales";
  expect(await run(`${count} WHERE shop = ?`, shop!)).toEqual([{ n: 5 }]);
  expect(await run(`${count} WHERE shop IN (${shop}, ${other}) AND n = 1`)).toEqual([{ n: 10 }]);
  expect(await run(`${count} s JOIN eu.prices p USING (id) WHERE s.shop = ${other}`)).toEqual([{ n: 5 }]);
  expect(await run(`INSERT INTO eu.sales VALUES (${shop}, 9, 1)`)).toBe(1);
  expect(await run(`INSERT INTO eu.sales VALUES (${shop}, 9, 1) ON CONFLICT DO UPDATE SET n = 2`)).toBe(1);
  expect(await run(`UPDATE eu.sales SET n = abs(n) + 1 WHERE shop IN (${shop}, ${other})`)).toBe(11);
  expect(await run(`DELETE FROM eu.sales WHERE shop = ${shop} AND id = 9`)).toBe(1);
  expect(await run("SELECT sum(n)::INT AS n FROM eu.prices")).toEqual([{ n: 50 }]);
  // The other nodes have not all met the table.
  for (const { address } of cluster.nodes) {
    const { stdout, stderr } = await quickKhonsu(
      {},
      "sql",
      `${count} WHERE shop = ${shop}`,
      "--address",
      address,
    );
    expect(stdout, stderr).toBe("n\n5\n");
  }
  const failing = [count, `${count} WHERE shop = ${lost}`].map((text) => run(text).catch(codeOf));
  expect(await Promise.all(failing)).toEqual(["KHONSU_UNAVAILABLE", "KHONSU_UNAVAILABLE"]);
}, 60_000);
