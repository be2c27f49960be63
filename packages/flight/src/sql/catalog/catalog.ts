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
/** Flight SQL's numbers for CASCADE, SET NULL and NO ACTION. */
const RULES = { cascade: 0, "set null": 2, restrict: 3 };

type TableName = Pick<SqlTable, "schema" | "name">;
type WantedTable = Pick<pb.CommandGetPrimaryKeys, "catalog" | "dbSchema" | "table">;

interface CatalogResult<C> {
  readonly schema: Schema | ((command: C) => Schema);
  rows(command: C, call: FlightCall): Rows | Promise<Rows>;
}

export class Catalog {
  readonly #sessions: SqlSessions;
  readonly #responses: { readonly [type: string]: CatalogResult<never> };

  constructor(product: Product, sessions: SqlSessions) {
    this.#sessions = sessions;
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
      CommandGetExportedKeys: {
        schema: FOREIGN_KEYS,
        rows: (parent: pb.CommandGetExportedKeys, call: FlightCall) =>
          this.#foreignKeys(parent, undefined, call),
      },
      CommandGetImportedKeys: {
        schema: FOREIGN_KEYS,
        rows: (child: pb.CommandGetImportedKeys, call: FlightCall) =>
          this.#foreignKeys(undefined, child, call),
      },
      CommandGetCrossReference: {
        schema: FOREIGN_KEYS,
        rows: (command: pb.CommandGetCrossReference, call: FlightCall) =>
          this.#foreignKeys(
            { catalog: command.pkCatalog, dbSchema: command.pkDbSchema, table: command.pkTable },
            { catalog: command.fkCatalog, dbSchema: command.fkDbSchema, table: command.fkTable },
            call,
          ),
      },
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
    const hasType = tableTypes.length === 0 || tableTypes.includes(TABLE);
    const tables = hasType ? await this.#find(command, includeSchema, call) : [];
    const rows = tables.map(({ columns, name, schema }) => [
      null,
      schema,
      name,
      TABLE,
      columns && schemaBytes(columnsForClients(columns)),
    ]);
    return rowsFrom(this.schemaOf(command), rows);
  }

  async #primaryKeys(wanted: WantedTable, call: FlightCall): Promise<Rows> {
    const rows = (await this.#find({}, false, call))
      .filter((table) => isWanted(table, wanted))
      .flatMap(({ name, primaryKey, schema, keyName }) =>
        primaryKey.map((column, i) => [null, schema, name, column, i + 1, keyName]),
      );
    return rowsFrom(PRIMARY_KEYS, rows);
  }

  /** The rows are ordered by the side that is not given, then by the reference's name and by position. */
  async #foreignKeys(
    parents: WantedTable | undefined,
    children: WantedTable | undefined,
    call: FlightCall,
  ): Promise<Rows> {
    const found = (await this.#find({}, false, call))
      .filter((table) => isWanted(table, children))
      .flatMap((table) => (table.foreignKeys ?? []).map((key) => ({ table, ...key })))
      .filter(({ parent }) => isWanted(parent, parents))
      .sort((a, b) => byName(a.parent, b.parent) || byName(a.table, b.table) || order(a.name, b.name));
    const rows = found.flatMap(({ table, name, columns, parent, onUpdate, onDelete }) =>
      columns.map((column, i) => [
        ...[null, parent.schema, parent.name, parent.columns[i]],
        ...[null, table.schema, table.name, column],
        ...[i + 1, name, parent.keyName, RULES[onUpdate], RULES[onDelete]],
      ]),
    );
    return rowsFrom(FOREIGN_KEYS, rows);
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
    return tables.filter(({ name, schema }) => isSchema(schema) && isTable(name)).sort(byName);
  }
}

/** @param wanted undefined for any table */
function isWanted({ schema, name }: TableName, wanted: WantedTable | undefined): boolean {
  if (wanted === undefined) return true;
  return !wanted.catalog && name === wanted.table && (!wanted.dbSchema || schema === wanted.dbSchema);
}

function byName(a: TableName, b: TableName): number {
  return order(a.schema, b.schema) || order(a.name, b.name);
}

function order(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
