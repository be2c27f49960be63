/** Tests Flight SQL as its clients use it, over a database that records its calls. */

import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Table, tableFromArrays } from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { CancelFlightInfoRequestSchema } from "../src/gen/arrow/flight/protocol/flight_pb.ts";
import * as pb from "../src/gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { all, toFlightData } from "./flight-data.ts";
import { RecordedSql } from "./recorded-sql.ts";
import { type ServedFlight, serveFlight } from "./serve-flight.ts";
import { commandOf, oneColumn, SqlClient } from "./sql-client.ts";

let database: RecordedSql;
let served: ServedFlight;
let client: SqlClient;
/** For each connection, whether its client would lose state if it closed. */
let inUse: (() => boolean)[];
let adbc: SqlClient;

beforeEach(async () => {
  database = new RecordedSql();
  inUse = [];
  const onConnection = (_session: unknown, isInUse: () => boolean) => inUse.push(isInUse);
  served = await serveFlight({ sql: async () => database, ingestBytesMax: 4000, onConnection });
  client = new SqlClient(served.client);
  adbc = new SqlClient(served.client, { "user-agent": "ADBC Flight SQL Driver v1 grpc-go/1.84.0" });
});
afterEach(() => served.close());

/** The database's calls since the last check. */
const logged = () => database.log.splice(0);

const refused = async (work: Promise<unknown>): Promise<readonly [Code, string]> => {
  const error = await work.then(() => new Error("It was not refused"), ConnectError.from);
  return error instanceof ConnectError ? [error.code, error.rawMessage] : [Code.Unknown, error.message];
};

const textOf = (table: Table | undefined) => table?.toArray().map((row) => JSON.stringify(row));

test("a query runs before its rows are fetched, which happens once", async () => {
  const info = await client.info(pb.CommandStatementQuerySchema, { query: "select 3" });
  expect(logged()).toEqual(["session serializable", "-: prepare select 3", "-: select 3"]);
  expect(textOf(await client.rows(info))).toEqual(['{"n":0}', '{"n":1}', '{"n":2}']);
  expect(await refused(client.rows(info))).toEqual([
    Code.NotFound,
    expect.stringContaining("KHONSU_FLIGHT_UNKNOWN"),
  ]);
  expect(database.open).toBe(0);
});

test("a change that comes as a query runs once, and has no rows to fetch", async () => {
  const prepared = await client.prepare("insert");
  expect(prepared.datasetSchema).toHaveLength(0);
  const info = await client.run(prepared);
  expect(info).toMatchObject({ totalRecords: 1n, endpoint: [] });
  expect(info.schema.length).toBeGreaterThan(8);
  expect(logged()).toEqual(["session serializable", "-: prepare insert", "-: insert"]);
});

test("parameters are bound, and several rows of them are one change", async () => {
  const query = await client.prepare("select ?");
  expect(Buffer.from(query.parameterSchema).readUInt32LE()).toBe(0xffff_ffff);
  const { preparedStatementHandle } = query;
  const bound = await client.put(
    pb.CommandPreparedStatementQuerySchema,
    { preparedStatementHandle },
    oneColumn(2),
    pb.DoPutPreparedStatementResultSchema,
  );
  // JDBC continues with this handle, even if it is absent.
  expect(bound).toMatchObject({ preparedStatementHandle });
  expect((await client.rows(await client.run(query)))?.numRows).toBe(2);

  const change = await client.prepare("insert ?");
  const update = (rows: Table | undefined) =>
    client.put(
      pb.CommandPreparedStatementUpdateSchema,
      { preparedStatementHandle: change.preparedStatementHandle },
      rows,
      pb.DoPutUpdateResultSchema,
    );
  expect(await update(oneColumn(1, 2, 3))).toMatchObject({ recordCount: 3n });
  expect(await update(oneColumn())).toMatchObject({ recordCount: 0n });
  expect(await update(undefined)).toMatchObject({ recordCount: 1n });
});

test("statements run in the transaction that they name, sequentially", async () => {
  const id = await client.begin();
  const run = (query: string) =>
    client.put(
      pb.CommandStatementUpdateSchema,
      { query, transactionId: id },
      undefined,
      pb.DoPutUpdateResultSchema,
    );
  await Promise.all([run("insert"), run("delete"), client.end(id, "COMMIT")]);
  expect(logged().at(-1)).toBe("1: commit");
  expect(await refused(run("insert"))).toEqual([Code.NotFound, expect.anything()]);
  await client.end(id, "ROLLBACK");
  expect(await refused(client.end(id, "COMMIT"))).toEqual([Code.NotFound, expect.anything()]);
});

test("ADBC runs a prepared statement in whatever transaction is open on its connection", async () => {
  const first = await adbc.begin();
  const prepared = await adbc.prepare("insert", first);
  await adbc.run(prepared);
  await adbc.end(first, "COMMIT");
  const second = await adbc.begin();
  await adbc.run(prepared);
  await adbc.end(second, "ROLLBACK");
  await adbc.run(prepared);
  expect(logged().filter((line) => /insert$|commit|rollback/.test(line))).toEqual([
    ...["1: prepare insert", "1: insert", "1: commit", "2: insert", "2: rollback", "-: insert"],
  ]);
  const [third, fourth] = [await adbc.begin(), await adbc.begin()];
  expect(await refused(adbc.run(prepared))).toEqual([Code.InvalidArgument, expect.anything()]);
  for (const id of [third, fourth]) await adbc.end(id, "ROLLBACK");
});

test("a connection is in use while a transaction has run a statement, or rows are waiting to be fetched", async () => {
  const id = await client.begin();
  const states = [inUse[0]!()];
  const prepared = await client.prepare("select 1", id);
  states.push(inUse[0]!());
  const info = await client.run(prepared);
  await client.end(id, "COMMIT");
  states.push(inUse[0]!());
  await client.rows(info);
  expect([...states, inUse[0]!(), inUse.length]).toEqual([false, true, true, false, 1]);
});

test("for other clients, a prepared statement ends with its transaction", async () => {
  const id = await client.begin();
  const inside = await client.prepare("insert", id);
  const outside = await client.prepare("delete");
  await client.run(outside);
  await client.end(id, "COMMIT");
  expect(await refused(client.run(inside))).toEqual([Code.NotFound, expect.stringContaining("it has ended")]);
  expect(logged()).toContain("-: delete");
});

test("a conflict is reported by the statement, since Go clients lose a connection whose commit fails", async () => {
  const id = await client.begin();
  database.failing = "validate";
  const message = { query: "insert", transactionId: id };
  const change = client.put(pb.CommandStatementUpdateSchema, message, undefined, pb.DoPutUpdateResultSchema);
  expect((await refused(change))[1]).toMatch(/^KHONSU_WRITE_CONFLICT: /);
  database.failing = "commit";
  expect((await refused(client.end(id, "COMMIT")))[1]).toMatch(/^KHONSU_WRITE_CONFLICT: /);
  await client.end(id, "ROLLBACK");
});

test("rows are stored with the client's options, and too many rows are rejected", async () => {
  const {
    TableDefinitionOptions_TableExistsOption: Present,
    TableDefinitionOptions_TableNotExistOption: Absent,
  } = {
    TableDefinitionOptions_TableExistsOption:
      pb.CommandStatementIngest_TableDefinitionOptions_TableExistsOption,
    TableDefinitionOptions_TableNotExistOption:
      pb.CommandStatementIngest_TableDefinitionOptions_TableNotExistOption,
  };
  const ingest = (rows: Table | undefined, options = {}, more = {}) =>
    client.put(
      pb.CommandStatementIngestSchema,
      { table: "t", schema: "s", tableDefinitionOptions: options, ...more },
      rows,
      pb.DoPutUpdateResultSchema,
    );
  const rows = tableFromArrays({ id: [1, 2] });
  expect(await ingest(rows)).toMatchObject({ recordCount: 2n });
  await ingest(rows, { ifNotExist: Absent.FAIL, ifExists: Present.APPEND });
  await ingest(rows.slice(0, 0), { ifNotExist: Absent.CREATE, ifExists: Present.REPLACE });
  expect(logged().slice(1)).toEqual([
    "-: ingest s.t create fail",
    "-: ingest s.t fail append",
    "-: ingest s.t create replace",
  ]);
  const large = tableFromArrays({ id: new Float64Array(1000) });
  expect(await refused(ingest(large))).toEqual([
    Code.ResourceExhausted,
    expect.stringContaining("4000 bytes"),
  ]);
  expect(await refused(ingest(undefined))).toEqual([Code.InvalidArgument, expect.anything()]);
  expect(await refused(ingest(rows, {}, { temporary: true }))).toEqual([
    Code.Unimplemented,
    expect.anything(),
  ]);
  expect(logged()).toEqual([]);
});

test.each(["COMMIT", "ROLLBACK"] as const)(
  "an ingest of ADBC in any mode belongs to the transaction of its connection, until its %s",
  async (how) => {
    const { FAIL, APPEND, REPLACE } = pb.CommandStatementIngest_TableDefinitionOptions_TableExistsOption;
    const ingest = (by: SqlClient, ifExists: typeof FAIL | typeof APPEND | typeof REPLACE = APPEND) =>
      by.put(
        pb.CommandStatementIngestSchema,
        { schema: "s", table: "t", tableDefinitionOptions: { ifExists } },
        oneColumn(1),
        pb.DoPutUpdateResultSchema,
      );
    const transactionId = await adbc.begin();
    for (const mode of [FAIL, APPEND, REPLACE]) await ingest(adbc, mode);
    await ingest(client);
    await adbc.end(transactionId, how);
    await ingest(adbc);
    expect(logged().filter((line) => /ingest|commit|rollback/.test(line))).toEqual([
      "1: ingest s.t create fail",
      "1: ingest s.t create append",
      "1: ingest s.t create replace",
      "-: ingest s.t create append",
      `1: ${how.toLowerCase()}`,
      "-: ingest s.t create append",
    ]);
  },
);

test("a rollback does not wait for the rows of an ingest that joins its transaction", async () => {
  const transactionId = await adbc.begin();
  await adbc.info(pb.CommandStatementQuerySchema, { query: "delete from t", transactionId });
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const { promise: sent, resolve: onSent } = Promise.withResolvers<void>();
  async function* stalled() {
    yield* toFlightData(oneColumn(1), commandOf(pb.CommandStatementIngestSchema, { table: "t" }));
    onSent();
    await ended;
  }
  const putting = all(adbc.flight.doPut(stalled(), adbc.options));
  await sent;
  await adbc.info(pb.CommandStatementQuerySchema, { query: "delete from u", transactionId });
  await adbc.end(transactionId, "ROLLBACK");
  end();
  await expect(putting).rejects.toThrow(/it has ended/);
  expect(logged().filter((line) => line.includes("ingest"))).toEqual([]);
}, 10_000);

test("a query that is cancelled or closed holds nothing", async () => {
  const query = { query: "select 1" };
  const info = await client.info(pb.CommandStatementQuerySchema, query);
  const body = toBinary(CancelFlightInfoRequestSchema, create(CancelFlightInfoRequestSchema, { info }));
  await all(served.client.doAction({ type: "CancelFlightInfo", body }));
  expect(database.open).toBe(0);
  const prepared = await client.prepare("select 1");
  await client.run(prepared);
  await client.run(prepared);
  expect(database.open).toBe(1);
  const { preparedStatementHandle } = prepared;
  await client.act("ClosePreparedStatement", pb.ActionClosePreparedStatementRequestSchema, {
    preparedStatementHandle,
  });
  expect(database.open).toBe(0);
  expect(await refused(client.run(prepared))).toEqual([Code.NotFound, expect.anything()]);
});

test("the isolation of a session is a header", async () => {
  const weak = new SqlClient(served.client, { isolation: "read-committed" });
  await weak.prepare("insert");
  expect(logged()[0]).toBe("session read-committed");
});

test("a client's resources are released with its connection, except for cheap ones", async () => {
  const { client: other, disconnect } = served.connect();
  const gone = new SqlClient(other);
  const [idle, used] = [await gone.begin(), await gone.begin()];
  const prepared = await gone.prepare("select 1", used);
  await gone.run(prepared);
  expect(database.open).toBe(1);
  disconnect();
  // Each response shows that the server's event loop has run in the meantime.
  while (database.open > 0 || !database.log.includes("2: rollback")) await client.begin();
  expect(await refused(client.run(prepared))).toEqual([
    Code.NotFound,
    expect.stringContaining("rolled it back"),
  ]);
  expect(await refused(client.end(used, "COMMIT"))).toEqual([Code.NotFound, expect.anything()]);
  await client.prepare("insert", idle);
  await client.end(idle, "COMMIT");
  expect(logged().slice(-2)).toEqual(["1: prepare insert", "1: commit"]);
});
