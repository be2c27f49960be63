/**
 * Parses and binds statements against empty tables. That yields the columns of the result, the types of the
 * parameters, and which columns of which tables the statement needs.
 */
import duckdb, { type Connection, type LogicalType, type PreparedStatement } from "@duckdb/node-bindings";
import { type Field, Schema } from "@khonsu/core/apache-arrow";
import { schemaBytes } from "../arrow-stream.ts";
import { asQuery } from "../parse-tree.ts";
import type { Fault, MissingTable, PlanRequest, PlanResponse, StatementKind } from "../protocol.ts";
import { ConnectionPool, type PooledConnection } from "./connection-pool.ts";
import { EngineFault, faultOf } from "./fault.ts";
import { openInstance } from "./instance.ts";
import { readText } from "./read-text.ts";
import { arrowFieldOf, distinctNames } from "./result-type.ts";
import { scansOf } from "./scans.ts";

const { StatementType, Type } = duckdb;

/** The planner's database holds no rows. It needs this memory for the parse tree of the largest change. */
const SETTINGS = { memoryBytes: 2 ** 30, threads: 1 };

/**
 * With the other optimizers, a scan would omit columns that are unneeded only because the tables are empty,
 * or would filter by a column that it does not list.
 */
const OPTIMIZERS = ["unused_columns"];

const KINDS: ReadonlyMap<number, StatementKind> = new Map([
  [StatementType.SELECT, "query"],
  [StatementType.EXPLAIN, "query"],
  [StatementType.INSERT, "insert"],
  [StatementType.UPDATE, "update"],
  [StatementType.DELETE, "delete"],
]);

export class Planner {
  readonly #pool: ConnectionPool;

  private constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  static async open(): Promise<Planner> {
    const instance = await openInstance(SETTINGS, disableOptimizers);
    return new Planner(new ConnectionPool(instance));
  }

  async plan({ setup, text, returns = false }: PlanRequest): Promise<PlanResponse> {
    const pooled = await this.#pool.take(setup);
    try {
      return await planned(pooled, text, returns);
    } catch (error) {
      const fault = faultOf(error, text);
      const missing = missingTable(fault);
      if (missing !== undefined) return { missing };
      throw error;
    } finally {
      await this.#pool.release(pooled);
    }
  }

  async variants({ setup, text }: PlanRequest): Promise<readonly number[]> {
    const pooled = await this.#pool.take(setup);
    try {
      const prepared = await duckdb.prepare(pooled.connection, text).catch(() => undefined);
      const count = prepared === undefined ? 0 : duckdb.prepared_statement_column_count(prepared);
      const isVariant = (i: number) => duckdb.prepared_statement_column_type(prepared!, i) === Type.VARIANT;
      return Array.from({ length: count }, (_, i) => i).filter(isVariant);
    } finally {
      await this.#pool.release(pooled);
    }
  }

  async tree(text: string): Promise<string> {
    const query = "SELECT json_serialize_sql(?::VARCHAR, skip_null := true, skip_empty := true)::VARCHAR";
    return (await this.#textsOf(query, asQuery(text)))[0]!;
  }

  spell(trees: string): Promise<readonly string[]> {
    return this.#textsOf("SELECT json_deserialize_sql(unnest(json_extract(?::JSON, '$[*]')))", trees);
  }

  async #textsOf(query: string, parameter: string): Promise<readonly string[]> {
    const pooled = await this.#pool.take("");
    try {
      const prepared = await duckdb.prepare(pooled.connection, query);
      duckdb.bind_varchar(prepared, 1, parameter);
      return await readText(await duckdb.execute_prepared(prepared), 0);
    } finally {
      await this.#pool.release(pooled);
    }
  }
}

async function planned(pooled: PooledConnection, text: string, returns: boolean): Promise<PlanResponse> {
  const { connection } = pooled;
  const prepared = await duckdb.prepare(connection, text);
  if (duckdb.prepared_statement_type(prepared) === StatementType.MULTI) return plannedPivot(pooled, text);
  const kind = KINDS.get(duckdb.prepared_statement_type(prepared)) ?? "other";
  const parameters = parametersOf(prepared);
  const untyped = parameters.names
    .map(String)
    .filter((_, i) => duckdb.param_type(prepared, i + 1) === Type.INVALID);
  const schema = kind === "query" || returns ? columnsOf(prepared) : new Schema([]);
  const isSchemaKnown = schema.fields.every(
    (_, i) => duckdb.prepared_statement_column_type(prepared, i) !== Type.INVALID,
  );
  const scans = kind === "other" ? [] : await scansOf(pooled, text, parameters.fields.length);
  return {
    kind,
    schema: schemaBytes(schema),
    isSchemaKnown,
    parameters: schemaBytes(parameters),
    untyped,
    scans,
  };
}

/** PIVOT without a list of values is bound only when it runs, and its columns depend on the rows. */
async function plannedPivot(pooled: PooledConnection, text: string): Promise<PlanResponse> {
  // This only finds the missing tables. Any other fault may come from the tables being empty.
  await scansOf(pooled, text, 0).catch((error: unknown) => {
    if (missingTable(faultOf(error, text)) !== undefined) throw error;
  });
  const none = schemaBytes(new Schema([]));
  return {
    kind: "query",
    schema: none,
    isSchemaKnown: false,
    parameters: none,
    untyped: [],
    scans: undefined,
  };
}

function columnsOf(prepared: PreparedStatement): Schema {
  const count = duckdb.prepared_statement_column_count(prepared);
  const names = Array.from({ length: count }, (_, i) => duckdb.prepared_statement_column_name(prepared, i));
  return new Schema(
    distinctNames(names).map((name, i) =>
      field(name, duckdb.prepared_statement_column_logical_type(prepared, i)),
    ),
  );
}

function parametersOf(prepared: PreparedStatement): Schema {
  const positions = Array.from({ length: duckdb.nparams(prepared) }, (_, i) => i + 1);
  try {
    return new Schema(
      positions.map((i) => field(duckdb.parameter_name(prepared, i), parameterType(prepared, i))),
    );
  } catch {
    const message = `Parameters are numbered from $1 on without a gap: there are ${positions.length}`;
    throw new EngineFault({ type: "Invalid Input", message });
  }
}

function parameterType(prepared: PreparedStatement, index: number): LogicalType {
  const isKnown = duckdb.param_type(prepared, index) !== Type.INVALID;
  return isKnown ? duckdb.param_logical_type(prepared, index) : duckdb.create_logical_type(Type.VARCHAR);
}

/** A type that depends on the values of parameters is not known yet, and becomes text. */
function field(name: string, type: LogicalType): Field {
  const isKnown = duckdb.get_type_id(type) !== Type.INVALID;
  return arrowFieldOf(name, isKnown ? type : duckdb.create_logical_type(Type.VARCHAR));
}

function missingTable({ type, message, position }: Fault): MissingTable | undefined {
  const [, , table] = /^(?:Table|View) with name ("?)(.*?)\1 does not exist/s.exec(message) ?? [];
  if (type === "Catalog" && table !== undefined) return { position, name: table };
  // Within its own definition, the name of a common table expression is that of a table.
  const [, own] = /^Circular reference to CTE "(.*?)", use WITH RECURSIVE/s.exec(message) ?? [];
  if (own !== undefined) return { position, name: own };
  if (position !== undefined) return undefined;
  // The engine takes a name such as "prices.csv" for a file, and the first of three parts for a database.
  const [, name] =
    /^Cannot access file "(.*)" - /s.exec(message) ?? /^Catalog "(.*)" does not exist!/s.exec(message) ?? [];
  return name === undefined ? undefined : { position, name };
}

async function disableOptimizers(connection: Connection): Promise<void> {
  const names = await readText(await duckdb.query(connection, "SELECT name FROM duckdb_optimizers()"), 0);
  const disabled = names.filter((name) => !OPTIMIZERS.includes(name)).join();
  await duckdb.query(
    connection,
    `SET GLOBAL disabled_optimizers = '${disabled}'; SET GLOBAL errors_as_json = true`,
  );
}
