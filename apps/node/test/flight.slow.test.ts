/** Arrow Flight and Flight SQL on the port of a node, with its tokens. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Table, tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test } from "vitest";
import * as pb from "../../../packages/flight/src/gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { all, pathOf, toFlightData, toTable } from "../../../packages/flight/test/flight-data.ts";
import { connectFlight } from "../../../packages/flight/test/serve-flight.ts";
import { descriptorOf, SqlClient } from "../../../packages/flight/test/sql-client.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { LocalCluster } from "./node/local-cluster.ts";

const TOKEN = "a-token-of-some-length";
const directory = new TemporaryDirectory("khonsu-flight-");
let cluster: LocalCluster;
let connection: ReturnType<typeof connectFlight>;
let client: SqlClient;

beforeAll(async () => {
  const tokens = join(directory.path, "tokens.json");
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "tests", token: TOKEN }] }));
  cluster = await LocalCluster.open(1, { tokens, limits: { messageBytes: 2 ** 20 } });
  connection = connectFlight(`http://${cluster.node(1).address}`);
  client = new SqlClient(connection.client, { authorization: `Bearer ${TOKEN}` });
});
afterAll(async () => {
  connection.disconnect();
  await cluster.close();
  directory[Symbol.dispose]();
});

const rows = tableFromArrays({ id: Int32Array.of(1, 2), v: Int32Array.of(0, 0) });
const { APPEND, REPLACE } = pb.CommandStatementIngest_TableDefinitionOptions_TableExistsOption;
const idOf = (table: Table | undefined) => table?.getChild("id")?.toArray();

async function put(table: Table, command: object | string): Promise<void> {
  const descriptor = typeof command === "string" ? pathOf(...command.split("/")) : descriptorOf(command);
  async function* stream() {
    yield* toFlightData(table, descriptor);
  }
  await all(client.flight.doPut(stream(), client.options));
}

async function refused(work: Promise<unknown>): Promise<readonly [Code, string]> {
  const error = await work.then(() => new Error("It was not refused"), ConnectError.from);
  return error instanceof ConnectError ? [error.code, error.rawMessage] : [Code.Unknown, error.message];
}

const get = async (name: string) =>
  toTable(await all(client.flight.doGet({ ticket: Buffer.from(name) }, client.options)));
const select = async (query: string) =>
  (await client.ask(pb.CommandStatementQuerySchema, { query })).toArray().map((row) => row.toJSON());
const change = (query: string, transactionId: Uint8Array) =>
  client.put(
    pb.CommandStatementUpdateSchema,
    { query, transactionId },
    undefined,
    pb.DoPutUpdateResultSchema,
  );

test("a key and a prefix are flights; rows are written, appended and merged", async () => {
  await put(rows, "a/one");
  await put(rows, { key: "a/one", mode: "append" });
  expect(idOf(await get("a/one"))).toEqual(Int32Array.of(1, 2, 1, 2));
  await put(rows, "a/one");
  await put(rows.slice(1), "a/two");
  await put(tableFromArrays({ id: Int32Array.of(2, 3), v: Int32Array.of(9, 9) }), {
    key: "a/one",
    mode: "upsert",
  });
  expect(idOf(await get("a"))).toEqual(Int32Array.of(1, 2, 3, 2));
  const flights = await all(client.flight.listFlights({ expression: Buffer.from("a/t") }, client.options));
  expect(flights.map(({ flightDescriptor }) => flightDescriptor?.path)).toEqual([["a", "two"]]);
});

test("SQL sees what Flight writes, in real transactions that report a conflict early", async () => {
  await put(rows, "s/counters");
  const [first, second] = [await client.begin(), await client.begin()];
  const message = { query: "select sum(v)::int as v from s.counters", transactionId: second };
  expect((await client.ask(pb.CommandStatementQuerySchema, message)).toArray().map(String)).toEqual([
    '{"v": 0}',
  ]);
  expect(await change("update s.counters set v = 1 where id = 1", first)).toMatchObject({ recordCount: 1n });
  expect(await select("select v from s.counters where id = 1")).toEqual([{ v: 0 }]);
  await client.end(first, "COMMIT");
  const late = change("update s.counters set v = 5 where id = 1", second);
  expect(await refused(late)).toEqual([
    Code.Aborted,
    expect.stringMatching(/^KHONSU_SERIALIZATION_FAILURE: /),
  ]);
  await client.end(second, "ROLLBACK");
  expect(await select("select v from s.counters where id = 1")).toEqual([{ v: 1 }]);
});

test("a write gives UUIDs one spelling, and refuses other text", async () => {
  await change("create table devices (id uuid primary key)", new Uint8Array(0));
  const id = "abcdef00-0000-0000-0000-000000000001";
  const add = (text: string) => put(tableFromArrays({ id: [text] }), { key: "devices", mode: "upsert" });
  await add(id);
  await add(id.toUpperCase());
  expect(await refused(add("pump"))).toEqual([
    Code.InvalidArgument,
    expect.stringContaining("not valid UUID"),
  ]);
  expect(idOf(await get("devices"))).toEqual([id]);
});

test("a write and an ingest may exceed a message, and only an ingest that replaces drops the definition", async () => {
  const node = cluster.node(1);
  const id = Int32Array.from({ length: 700_000 }, (_, i) => i);
  const large = tableFromArrays({ id, v: id.slice() });
  const describe = () => node.transact((tx) => tx.describeTable("large"));
  await node.transact((tx) => tx.defineTable("large", { schema: large.schema, key: "id" }));
  await put(large, "large");
  expect(await describe()).toMatchObject({ rowCount: 700_000, isDeclared: true });
  const ingest = (ifExists: typeof APPEND | typeof REPLACE) =>
    client.put(
      pb.CommandStatementIngestSchema,
      { table: "large", tableDefinitionOptions: { ifExists } },
      large,
      pb.DoPutUpdateResultSchema,
    );
  expect((await refused(ingest(APPEND)))[1]).toContain("KHONSU_CONSTRAINT_VIOLATED");
  await ingest(REPLACE);
  await ingest(APPEND);
  expect(await describe()).toMatchObject({ rowCount: 1_400_000, isDeclared: false });
  await node.transact((tx) => tx.delete("large"));
});

test("unsupported requests are rejected with a code, and the node keeps running", async () => {
  await put(rows, "b/one");
  const other = tableFromArrays({ other: Int32Array.of(1) });
  const query = (text: string) => refused(select(text));
  const refusals = [
    await refused(put(other, { key: "b/one", mode: "append" })),
    await refused(put(rows, { key: "b/one", mode: "mix" })),
    await refused(put(tableFromArrays({ text: ["x".repeat(2 ** 23)] }), "b/large")),
    await refused(get("b/none")),
    await query("selec 1"),
    await query("select * from b.none"),
    await query("create view x as select 1"),
    await query(`select ${"(".repeat(10_000)}1${")".repeat(10_000)}`),
    await refused(client.flight.getFlightInfo({ cmd: new Uint8Array(5 * 2 ** 20) }, client.options)),
    await refused(client.flight.getFlightInfo(pathOf("b", "one"))),
  ].map(([code, text]) => `${Code[code]} ${text.split(":")[0]}`);
  expect(refusals).toEqual([
    "InvalidArgument KHONSU_SCHEMA_MISMATCH",
    "InvalidArgument KHONSU_FLIGHT_INVALID",
    "InvalidArgument KHONSU_TRANSACTION_TOO_LARGE",
    "NotFound KHONSU_FLIGHT_UNKNOWN",
    "InvalidArgument KHONSU_SQL_INVALID",
    "NotFound KHONSU_TABLE_ABSENT",
    "Unimplemented KHONSU_SQL_UNSUPPORTED",
    "ResourceExhausted KHONSU_SQL_TOO_LARGE",
    "ResourceExhausted KHONSU_FRAME_TOO_LARGE",
    "Unauthenticated KHONSU_UNAUTHENTICATED",
  ]);
  expect(idOf(await get("b/one"))).toEqual(Int32Array.of(1, 2));
});
