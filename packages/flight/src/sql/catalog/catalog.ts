/** Database metadata: schemas, tables, keys and server capabilities. There are no catalogs. */
import type { Message } from "@bufbuild/protobuf";
import { Binary, Int32, type Schema, Uint8, Utf8 } from "@khonsu/core/apache-arrow";
import { schemaBytes } from "../../arrow/batch-encoder.ts";
import { invalid } from "../../flight-error.ts";
import type { FlightCall, Rows } from "../../flight-source.ts";
import type * as pb from "../../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import type { SqlTable } from "../../sql-database.ts";
import { columnsForClients } from "../client-types.ts";
import type { SqlSessions } from "../sql-sessions.ts";
import { optional, required, rowsFrom, schemaOf } from "./build-rows.ts";
import { matcher } from "./name-pattern.ts";
import { INFO_SCHEMA, infoRows, type Product } from "./sql-info.ts";
import { TYPE_SCHEMA, typeRows } from "./type-info.ts";

const text = new Utf8();
const CATALOGS = schemaOf(required("catalog_name", text));
const SCHEMAS = schemaOf(optional("catalog_name", text), required("db_schema_name", text));
const TABLE_TYPES = schemaOf(required("table_type", text));
const TABLES = schemaOf(
  optional("catalog_name", text),
  optional("db_schema_name", text),
  required("table_name", text),
  required("table_type", text),
);
const TABLES_WITH_SCHEMA = schemaOf(...TABLES.fields, required("table_schema", new Binary()));
const PRIMARY_KEYS = schemaOf(
  optional("catalog_name", text),
  optional("db_schema_name", text),
  required("table_name", text),
  required("column_name", text),
  required("key_sequence", new Int32()),
  optional("key_name", text),
);
const FOREIGN_KEYS = schemaOf(
  ...["pk", "fk"].flatMap((side) => [
    optional(`${side}_catalog_name`, text),
    optional(`${side}_db_schema_name`, text),
    required(`${side}_table_name`, text),
    required(`${side}_column_name`, text),
  ]),
  required("key_sequence", new Int32()),
  optional("fk_key_name", text),
  optional("pk_key_name", text),
  required("update_rule", new Uint8()),
  required("delete_rule", new Uint8()),
);
const TABLE = "TABLE";

interface CatalogResult<C> {
  readonly schema: Schema | ((command: C) => Schema);
  rows(command: C, call: FlightCall): Rows | Promise<Rows>;
}

export class Catalog {
  readonly #sessions: SqlSessions;
  readonly #responses: { readonly [type: string]: CatalogResult<never> };

  constructor(product: Product, sessions: SqlSessions) {
    this.#sessions = sessions;
    const noForeignKeys = { schema: FOREIGN_KEYS, rows: () => rowsFrom(FOREIGN_KEYS, []) };
    const responses = {
      CommandGetSqlInfo: {
        schema: INFO_SCHEMA,
        rows: ({ info }: pb.CommandGetSqlInfo) => infoRows(product, info),
      },
      CommandGetXdbcTypeInfo: {
        schema: TYPE_SCHEMA,
        rows: ({ dataType }: pb.CommandGetXdbcTypeInfo) => typeRows(dataType),
      },
      CommandGetCatalogs: { schema: CATALOGS, rows: () => rowsFrom(CATALOGS, []) },
      CommandGetDbSchemas: {
        schema: SCHEMAS,
        rows: (command: pb.CommandGetDbSchemas, call: FlightCall) => this.#schemas(command, call),
      },
      CommandGetTableTypes: { schema: TABLE_TYPES, rows: () => rowsFrom(TABLE_TYPES, [[TABLE]]) },
      CommandGetTables: {
        schema: ({ includeSchema }: pb.CommandGetTables) => (includeSchema ? TABLES_WITH_SCHEMA : TABLES),
        rows: (command: pb.CommandGetTables, call: FlightCall) => this.#tables(command, call),
      },
      CommandGetPrimaryKeys: {
        schema: PRIMARY_KEYS,
        rows: (command: pb.CommandGetPrimaryKeys, call: FlightCall) => this.#primaryKeys(command, call),
      },
      CommandGetExportedKeys: noForeignKeys,
      CommandGetImportedKeys: noForeignKeys,
      CommandGetCrossReference: noForeignKeys,
    };
    this.#responses = responses as unknown as { readonly [type: string]: CatalogResult<never> };
  }

  schemaOf(command: Message): Schema {
    const { schema } = this.#responseTo(command);
    return typeof schema === "function" ? schema(command as never) : schema;
  }

  async read(command: Message, call: FlightCall): Promise<Rows> {
    return this.#responseTo(command).rows(command as never, call);
  }

  #responseTo({ $typeName }: Message): CatalogResult<never> {
    const name = $typeName.slice($typeName.lastIndexOf(".") + 1);
    const response = this.#responses[name];
    if (response === undefined) throw invalid(`${name} has no rows`);
    return response;
  }

  async #schemas(
    { catalog, dbSchemaFilterPattern }: pb.CommandGetDbSchemas,
    call: FlightCall,
  ): Promise<Rows> {
    const tables = await this.#find({ catalog, dbSchemaFilterPattern }, false, call);
    const names = [...new Set(tables.map(({ schema }) => schema))].sort();
    return rowsFrom(
      SCHEMAS,
      names.map((name) => [null, name]),
    );
  }

  async #tables(command: pb.CommandGetTables, call: FlightCall): Promise<Rows> {
    const { includeSchema, tableTypes } = command;
    const isWanted = tableTypes.length === 0 || tableTypes.includes(TABLE);
    const tables = isWanted ? await this.#find(command, includeSchema, call) : [];
    const rows = tables.map(({ columns, name, schema }) => [
      null,
      schema,
      name,
      TABLE,
      columns && schemaBytes(columnsForClients(columns)),
    ]);
    return rowsFrom(this.schemaOf(command), rows);
  }

  async #primaryKeys(
    { catalog, dbSchema, table }: pb.CommandGetPrimaryKeys,
    call: FlightCall,
  ): Promise<Rows> {
    const tables = await this.#find({ catalog }, false, call);
    const rows = tables
      .filter(({ name, schema }) => name === table && (!dbSchema || schema === dbSchema))
      .flatMap(({ name, primaryKey, schema }) =>
        primaryKey.map((column, i) => [null, schema, name, column, i + 1, null]),
      );
    return rowsFrom(PRIMARY_KEYS, rows);
  }

  /** The tables that match the patterns, ordered by schema and name. */
  async #find(
    wish: {
      readonly catalog?: string | undefined;
      readonly dbSchemaFilterPattern?: string | undefined;
      readonly tableNameFilterPattern?: string | undefined;
    },
    columns: boolean,
    call: FlightCall,
  ): Promise<readonly SqlTable[]> {
    // An empty name selects tables without a catalog, which is all of them.
    if (wish.catalog) return [];
    const isSchema = matcher(wish.dbSchemaFilterPattern);
    const isTable = matcher(wish.tableNameFilterPattern);
    const session = await this.#sessions.for(call);
    const tables = await session.tables({ columns, signal: call.signal });
    return tables
      .filter(({ name, schema }) => isSchema(schema) && isTable(name))
      .sort((a, b) => order(a.schema, b.schema) || order(a.name, b.name));
  }
}

function order(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
