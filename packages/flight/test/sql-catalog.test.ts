/** Tests the metadata that tools request before they display a database. */
import { afterAll, beforeAll, expect, test } from "vitest";
import * as pb from "../src/gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { matcher } from "../src/sql/catalog/name-pattern.ts";
import { RecordedSql } from "./recorded-sql.ts";
import { type ServedFlight, serveFlight } from "./serve-flight.ts";
import { SqlClient } from "./sql-client.ts";

let served: ServedFlight;
let client: SqlClient;
beforeAll(async () => {
  served = await serveFlight({ sql: new RecordedSql(), product: { name: "Khonsu", version: "1.2" } });
  client = new SqlClient(served.client);
});
afterAll(() => served.close());

const types = ({
  schema,
}: {
  schema: { fields: readonly { name: string; type: unknown; nullable: boolean }[] };
}) => schema.fields.map(({ name, nullable, type }) => `${name}: ${type}${nullable ? "" : " not null"}`);

test("tables are found by patterns, with their columns if a client wants them", async () => {
  const find = async (message: object) =>
    (await client.ask(pb.CommandGetTablesSchema, message)).toArray().map((row) => row.toJSON());
  expect((await find({})).map(({ table_name: name }) => name)).toEqual(["a", "b%1", "b_1"]);
  const [only, ...others] = await find({ dbSchemaFilterPattern: "_", tableNameFilterPattern: "b\\_%" });
  expect(only).toEqual({ catalog_name: null, db_schema_name: "x", table_name: "b_1", table_type: "TABLE" });
  expect(others).toEqual([]);
  const [described] = await find({ tableTypes: ["TABLE"], includeSchema: true });
  expect(Buffer.from(described!.table_schema).readUInt32LE()).toBe(0xffff_ffff);
  for (const nothing of [{ tableTypes: ["VIEW"] }, { catalog: "other" }])
    expect(await find(nothing)).toEqual([]);
});

test("SqlInfo has exactly the schema that ADBC requires", async () => {
  const info = await client.ask(pb.CommandGetSqlInfoSchema, {});
  expect(types(info)).toEqual([
    "info_name: Uint32 not null",
    expect.stringMatching(
      /^value: Union<Utf8 \| Bool \| Int64 \| Int32 \| List<Utf8> \| Map<\{key:Int32, value:List<Int32>\}>> not null$/,
    ),
  ]);
  const values = new Map(info.toArray().map((row) => [row.info_name, row.value]));
  const { SqlInfo } = pb;
  expect(values.get(SqlInfo.FLIGHT_SQL_SERVER_NAME)).toBe("Khonsu");
  expect(values.get(SqlInfo.FLIGHT_SQL_SERVER_TRANSACTION)).toBe(1);
  expect(values.get(SqlInfo.SQL_DEFAULT_TRANSACTION_ISOLATION)).toBe(4n);
  expect(values.get(SqlInfo.SQL_OUTER_JOINS_SUPPORT_LEVEL)).toBe(0b110);
  expect(values.get(SqlInfo.SQL_SUPPORTS_COLUMN_ALIASING)).toBe(true);
  expect(values.get(SqlInfo.SQL_MAX_CONNECTIONS)).toBe(0n);
  expect([...values.get(SqlInfo.SQL_SYSTEM_FUNCTIONS)]).toContain("coalesce");
  expect(values.size).toBe(Object.keys(SqlInfo).length);
  const few = await client.ask(pb.CommandGetSqlInfoSchema, { info: [8, 99_999] });
  expect(few.numRows).toBe(1);
});

test("schemas, keys, table types and types are reported", async () => {
  const rows = async (...[schema, message]: Parameters<SqlClient["ask"]>) =>
    (await client.ask(schema, message)).toArray().map((row) => Object.values(row.toJSON()));
  expect(await rows(pb.CommandGetCatalogsSchema, {})).toEqual([]);
  expect(await rows(pb.CommandGetDbSchemasSchema, {})).toEqual([
    [null, "main"],
    [null, "x"],
  ]);
  expect(await rows(pb.CommandGetTableTypesSchema, {})).toEqual([["TABLE"]]);
  expect(await rows(pb.CommandGetPrimaryKeysSchema, { table: "a" })).toEqual([
    [null, "main", "a", "id", 1, null],
  ]);
  expect(await rows(pb.CommandGetImportedKeysSchema, { table: "a" })).toEqual([]);
  const all = await client.ask(pb.CommandGetXdbcTypeInfoSchema, {});
  const codes = all.toArray().map((row) => row.data_type);
  expect(codes).toEqual(codes.toSorted((a, b) => a - b));
  const texts = await client.ask(pb.CommandGetXdbcTypeInfoSchema, { dataType: 12 });
  expect(texts.toArray().map((row) => row.type_name)).toEqual(["VARCHAR"]);
});

test("references are reported from either side", async () => {
  const rows = async (...[schema, message]: Parameters<SqlClient["ask"]>) =>
    (await client.ask(schema, message)).toArray().map((row) => Object.values(row.toJSON()).join());
  const [first, second] = [
    [",main,a,m,,x,b%1,p,1,b%1 to a,a_key,0,3", ",main,a,n,,x,b%1,q,2,b%1 to a,a_key,0,3"],
    [",main,a,m,,x,b_1,p,1,b_1 to a,a_key,0,2", ",main,a,n,,x,b_1,q,2,b_1 to a,a_key,0,2"],
  ];
  expect(await rows(pb.CommandGetExportedKeysSchema, { table: "a" })).toEqual([...first, ...second]);
  expect(await rows(pb.CommandGetImportedKeysSchema, { dbSchema: "x", table: "b_1" })).toEqual(second);
  expect(await rows(pb.CommandGetCrossReferenceSchema, { pkTable: "a", fkTable: "b%1" })).toEqual(first);
  expect(await rows(pb.CommandGetCrossReferenceSchema, { pkTable: "b_1", fkTable: "a" })).toEqual([]);
  for (const other of [{ dbSchema: "x" }, { catalog: "other" }])
    expect(await rows(pb.CommandGetExportedKeysSchema, { table: "a", ...other })).toEqual([]);
});

test("GetSchema returns the schema of the rows", async () => {
  const { info, ask } = { info: pb.CommandGetTablesSchema, ask: { includeSchema: true } };
  const flight = await client.info(info, ask);
  const { schema } = await served.client.getSchema(flight.flightDescriptor!);
  expect(schema).toEqual(flight.schema);
});

test.each([
  [undefined, "anything", true],
  ["%", "", true],
  ["a%", "abc\ndef", true],
  ["a_", "a", false],
  ["a.", "ab", false],
  ["[a-z]/\\%", "[a-z]/%", true],
  ["_", "😀", true],
  ["a%b%c", "a-b-b-c", true],
  ["a%b%c", "a-c-b", false],
  ["%a".repeat(500), "a".repeat(499), false],
])("the pattern %j matches %j: %j", (pattern, name, fits) => {
  expect(matcher(pattern)(name)).toBe(fits);
});
