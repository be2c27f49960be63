/** CL-11: real clients with a read-only token read, and every kind of write is rejected. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { BEFORE_ANY } from "@khonsu/core/internal";
import { connectCluster } from "@khonsu/transport-connect";
import { connectCluster as connectFromPage } from "@khonsu/transport-connect/browser";
import { tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import * as pb from "../../../../packages/flight/src/gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { all, toFlightData } from "../../../../packages/flight/test/flight-data.ts";
import { connectFlight } from "../../../../packages/flight/test/serve-flight.ts";
import { commandOf, SqlClient } from "../../../../packages/flight/test/sql-client.ts";
import { RemoteCluster } from "../../../../packages/transport-connect/src/clients/remote-cluster.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";

const token = "r".repeat(20);
const directory = new TemporaryDirectory("khonsu-read-only-");
const table = tableFromArrays({ id: Int32Array.of(1) });
let cluster: LocalCluster;

beforeAll(async () => {
  const tokens = join(directory.path, "tokens.json");
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "viewer", token, readOnly: true }] }));
  cluster = await LocalCluster.open(1, { tokens });
  await cluster.node(1).transact((tx) => tx.write("t", table));
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

test.each([
  ["Node", connectCluster],
  ["a page", connectFromPage],
])("a client in %s reads, and its writes are rejected", async (_, connect) => {
  await using client = await connect({ addresses: cluster.addresses, token });
  const denied = { code: "KHONSU_PERMISSION_DENIED", message: expect.stringContaining('"viewer"') };
  await expect(client.transact((tx) => tx.delete("t"))).rejects.toMatchObject(denied);
  await expect(client.transact((tx) => tx.append("t", table))).rejects.toMatchObject(denied);
  const keys = await client.transact(async (tx) => {
    const found: [string, number][] = [];
    for await (const [key, { numRows }] of tx.scan()) found.push([key, numRows]);
    return found;
  });
  expect(keys).toEqual([["t", 1]]);
});

test("TX-56: a client cannot make writers wait for it", async () => {
  using calls = vi.spyOn(RemoteCluster.prototype, "ask");
  await using client = await connectCluster({ addresses: cluster.addresses, token });
  await client.transact((tx) => tx.read("t"));
  const request = { token: 1, since: BEFORE_ANY, holdMs: 1000, keys: ["t"], ranges: [], rows: [] };
  const claiming = (calls.mock.contexts[0] as RemoteCluster).ask(0, { kind: "claim", request });
  await expect(claiming).rejects.toMatchObject({ code: "KHONSU_PERMISSION_DENIED" });
});

test("TB-15: a client cannot have an index built", async () => {
  using calls = vi.spyOn(RemoteCluster.prototype, "ask");
  await using client = await connectCluster({ addresses: cluster.addresses, token });
  await client.transact((tx) => tx.read("t"));
  const building = (calls.mock.contexts[0] as RemoteCluster).ask(0, { kind: "build", writes: [] });
  await expect(building).rejects.toMatchObject({ code: "KHONSU_PERMISSION_DENIED" });
});

test("Flight SQL runs queries, and rejects changes and bulk loads", async () => {
  const connection = connectFlight(`http://${cluster.node(1).address}`);
  const client = new SqlClient(connection.client, { authorization: `Bearer ${token}` });
  const run = (query: string) => client.ask(pb.CommandStatementQuerySchema, { query });
  const denied = { code: Code.PermissionDenied };
  await expect(run("delete from t")).rejects.toMatchObject(denied);
  async function* load() {
    yield* toFlightData(table, commandOf(pb.CommandStatementIngestSchema, { table: "u" }));
  }
  await expect(all(client.flight.doPut(load(), client.options))).rejects.toMatchObject(denied);
  expect((await run("select * from t")).numRows).toBe(1);
  connection.disconnect();
});
