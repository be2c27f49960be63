/**
 * Flight SQL: statements are run by GetFlightInfo or DoPut, and DoGet fetches their rows. Database metadata
 * is in `catalog/`. Clients prepare statements, begin transactions and cancel through actions.
 */
import { Readable } from "node:stream";
import { create, isMessage, toBinary } from "@bufbuild/protobuf";
import { type RecordBatch, Schema, Table } from "@khonsu/core/apache-arrow";
import { toRecordBatch } from "@khonsu/core/values";
import { FlightError, invalid, unsupported } from "../flight-error.ts";
import type { Descriptor, Flight, FlightAction, FlightCall, Rows, SentRows } from "../flight-source.ts";
import * as pb from "../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import {
  type CommandStatementIngest,
  CommandStatementIngest_TableDefinitionOptions_TableExistsOption as IfExists,
  CommandStatementIngest_TableDefinitionOptions_TableNotExistOption as IfMissing,
} from "../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import type { CommandFlights } from "../service/flight-service.ts";
import type { IngestTarget, SqlCall, SqlDatabase, SqlStatement } from "../sql-database.ts";
import { sqlActions } from "./actions.ts";
import { Catalog } from "./catalog/catalog.ts";
import type { Product } from "./catalog/sql-info.ts";
import { commandOf, isSqlCommand, packed } from "./commands.ts";
import { HandleRegistry, type OnConnection } from "./handle-registry.ts";
import { OpenResult } from "./open-result.ts";
import { isAdbc, OpenTransaction, openTransactionsOf } from "./open-transaction.ts";
import { PreparedStatement } from "./prepared-statement.ts";
import { SqlSessions } from "./sql-sessions.ts";

export interface SqlFlightsOptions {
  readonly database: SqlDatabase | (() => Promise<SqlDatabase>);
  readonly product: Product;
  /** The maximum total size of the rows that a client sends, in bytes. */
  readonly bytesMax: number;
  /** The same for the parameters of a statement. */
  readonly parameterBytesMax: number;
  readonly onConnection: OnConnection;
}

type Work<T> = (call: SqlCall) => Promise<T>;

export class SqlFlights implements CommandFlights {
  readonly #sessions: SqlSessions;
  readonly #catalog: Catalog;
  readonly #handles: HandleRegistry;
  readonly #bytesMax: number;
  readonly #parameterBytesMax: number;
  readonly takes = isSqlCommand;
  readonly actions: readonly FlightAction[];

  constructor({ database, product, bytesMax, parameterBytesMax, onConnection }: SqlFlightsOptions) {
    this.#handles = new HandleRegistry(onConnection);
    this.#sessions = new SqlSessions(database);
    this.#catalog = new Catalog(product, this.#sessions);
    this.#bytesMax = bytesMax;
    this.#parameterBytesMax = parameterBytesMax;
    this.actions = sqlActions(this.#sessions, this.#handles);
  }

  async find({ command: bytes }: Descriptor, call: FlightCall): Promise<Flight> {
    const command = commandOf(bytes!);
    if (isMessage(command, pb.CommandStatementQuerySchema)) return this.#runText(bytes!, command, call);
    if (isMessage(command, pb.CommandPreparedStatementQuerySchema))
      return this.#runPrepared(bytes!, command, call);
    const schema = this.#catalog.schemaOf(command);
    return { descriptor: { command: bytes! }, schema, tickets: [bytes!] };
  }

  async read(ticket: Uint8Array, call: FlightCall): Promise<Rows> {
    const command = commandOf(ticket);
    if (!isMessage(command, pb.TicketStatementQuerySchema)) return this.#catalog.read(command, call);
    const [result] = this.#handles.get(command.statementHandle, OpenResult, call);
    return result.take(call);
  }

  async schemaOf(bytes: Uint8Array, call: FlightCall): Promise<Schema> {
    const command = commandOf(bytes);
    if (isMessage(command, pb.CommandPreparedStatementQuerySchema))
      return this.#handles.get(command.preparedStatementHandle, PreparedStatement, call)[0].statement.schema;
    if (!isMessage(command, pb.CommandStatementQuerySchema)) return this.#catalog.schemaOf(command);
    const statement = await this.#prepare(command, call);
    await statement.close();
    return statement.schema;
  }

  async write(bytes: Uint8Array, rows: SentRows | undefined, call: FlightCall): Promise<Uint8Array> {
    const command = commandOf(bytes);
    if (isMessage(command, pb.CommandStatementIngestSchema))
      return updated(await this.#ingest(command, rows, call));
    const parameters = rows && (await parametersOf(rows, this.#parameterBytesMax));
    const isEmpty = parameters?.numRows === 0;
    if (isMessage(command, pb.CommandStatementUpdateSchema)) {
      const statement = await this.#prepare(command, call);
      if (isEmpty) return updated(0);
      return updated(
        await this.#within(command.transactionId, call, (sqlCall) =>
          change(statement, parameters, sqlCall, call),
        ),
      );
    }
    if (isMessage(command, pb.CommandPreparedStatementQuerySchema)) {
      const [prepared] = this.#handles.get(command.preparedStatementHandle, PreparedStatement, call);
      prepared.parameters = parameters;
      // JDBC treats an absent handle as an empty one, and continues with that.
      const { preparedStatementHandle } = command;
      const result = create(pb.DoPutPreparedStatementResultSchema, { preparedStatementHandle });
      return toBinary(pb.DoPutPreparedStatementResultSchema, result);
    }
    if (isMessage(command, pb.CommandPreparedStatementUpdateSchema)) {
      const { prepared, within } = this.#prepared(command.preparedStatementHandle, call);
      const given = parameters ?? prepared.parameters;
      if (isEmpty) return updated(0);
      return updated(await within((sqlCall) => change(prepared.statement, given, sqlCall, call)));
    }
    throw invalid(`DoPut does not support ${command.$typeName}`);
  }

  async #runText(bytes: Uint8Array, command: pb.CommandStatementQuery, call: FlightCall): Promise<Flight> {
    const statement = await this.#prepare(command, call);
    const within = <T>(work: Work<T>) => this.#within(command.transactionId, call, work);
    return (await this.#run(bytes, statement, undefined, within, call)).flight;
  }

  async #runPrepared(
    bytes: Uint8Array,
    command: pb.CommandPreparedStatementQuery,
    call: FlightCall,
  ): Promise<Flight> {
    const { prepared, within } = this.#prepared(command.preparedStatementHandle, call);
    prepared.result?.expire();
    const { flight, result } = await this.#run(bytes, prepared.statement, prepared.parameters, within, call);
    prepared.result = result;
    return flight;
  }

  /**
   * Runs a statement. Many clients send changes as queries. They may never fetch the rows, so a change runs
   * here and returns no rows.
   */
  async #run(
    command: Uint8Array,
    statement: SqlStatement,
    parameters: RecordBatch | undefined,
    within: <T>(work: Work<T>) => Promise<T>,
    call: FlightCall,
  ): Promise<{ readonly flight: Flight; readonly result?: OpenResult }> {
    const descriptor = { command };
    const isChange = statement.kind === "change";
    if (isChange && statement.hasRows !== true) {
      const rows = await within((sqlCall) => change(statement, parameters, sqlCall, call));
      return { flight: { descriptor, schema: NO_COLUMNS, tickets: [], rows } };
    }
    if (isChange) await call.authorizeWrite?.();
    const result = await within(({ transaction }) =>
      OpenResult.open(call, async (signal) => {
        const rows = await statement.run(parameters, { transaction, signal });
        if (isChange) await transaction?.validate?.();
        return rows;
      }),
    );
    const handle = this.#handles.add(result, call);
    result.onEnd = () => this.#handles.delete(handle);
    const ticket = packed(pb.TicketStatementQuerySchema, { statementHandle: handle });
    return { flight: { descriptor, schema: result.schema, tickets: [ticket] }, result };
  }

  async #prepare(
    { query, transactionId }: { readonly query: string; readonly transactionId?: Uint8Array | undefined },
    call: FlightCall,
  ): Promise<SqlStatement> {
    const session = await this.#sessions.for(call);
    return this.#within(transactionId, call, (sqlCall) => session.prepare(query, sqlCall));
  }

  async #ingest(
    command: pb.CommandStatementIngest,
    rows: SentRows | undefined,
    call: FlightCall,
  ): Promise<number> {
    if (rows === undefined) throw invalid("rows to be stored need a schema, even if there are none");
    const target = ingestTarget(command);
    await call.authorizeWrite?.();
    let batches = withinBytes(rows, this.#bytesMax);
    const session = await this.#sessions.for(call);
    const work: Work<number> = async (sqlCall) => {
      const count = await session.ingest(target, rows.schema, batches, sqlCall);
      await sqlCall.transaction?.validate?.();
      return count;
    };
    if (command.transactionId?.length || !isAdbc(call))
      return this.#within(command.transactionId, call, work);
    // ADBC names no transaction in an ingest, although its connection has one unless it autocommits.
    const [joined, another] = openTransactionsOf(this.#handles.connectionOf(call));
    if (another !== undefined) throw invalid("its connection has several transactions, and it names none");
    // ADBC leaves the call open if its source fails, and the rollback that follows must not wait for it.
    if (joined !== undefined) batches = Readable.from(await Readable.from(batches).toArray());
    return runIn(joined, call, work);
  }

  /** Runs work in the transaction that a message names, or in its own. */
  #within<T>(id: Uint8Array | undefined, call: FlightCall, work: Work<T>): Promise<T> {
    const isNamed = id !== undefined && id.length > 0;
    const transaction = isNamed ? this.#handles.get(id, OpenTransaction, call)[0] : undefined;
    return runIn(transaction, call, work);
  }

  #prepared(handle: Uint8Array, call: FlightCall) {
    const [prepared, holder] = this.#handles.get(handle, PreparedStatement, call);
    const transaction = prepared.transactionFor(call, holder);
    return { prepared, within: <T>(work: Work<T>) => runIn(transaction, call, work) };
  }
}

function runIn<T>(
  transaction: OpenTransaction | undefined,
  { signal }: FlightCall,
  work: Work<T>,
): Promise<T> {
  if (transaction === undefined) return work({ signal });
  return transaction.run((current) => work({ transaction: current, signal }));
}

async function change(
  statement: SqlStatement,
  parameters: RecordBatch | undefined,
  call: SqlCall,
  client: FlightCall,
): Promise<number> {
  await client.authorizeWrite?.();
  const count = await statement.change(parameters, call);
  await call.transaction?.validate?.();
  return count;
}

function updated(count: number): Uint8Array {
  const result = create(pb.DoPutUpdateResultSchema, { recordCount: BigInt(count) });
  return toBinary(pb.DoPutUpdateResultSchema, result);
}

/** @throws FlightError `KHONSU_FLIGHT_INVALID`, `KHONSU_FLIGHT_UNSUPPORTED` */
function ingestTarget(command: CommandStatementIngest): IngestTarget {
  const { catalog, schema, table, tableDefinitionOptions: wish, temporary } = command;
  if (table === "") throw invalid("an ingest must name its table");
  if (temporary) throw unsupported("there are no temporary tables");
  if (catalog) throw unsupported("there are no catalogs: name a schema and a table");
  return {
    schema: schema || undefined,
    table,
    ifAbsent: wish?.ifNotExist === IfMissing.FAIL ? "fail" : "create",
    ifPresent: IF_PRESENT[wish?.ifExists ?? IfExists.UNSPECIFIED] ?? "fail",
  };
}

const IF_PRESENT: { readonly [option: number]: IngestTarget["ifPresent"] } = {
  [IfExists.APPEND]: "append",
  [IfExists.REPLACE]: "replace",
};

const NO_COLUMNS = new Schema([]);

/**
 * Reads to the end of the stream, so that a partial request never runs.
 *
 * @returns undefined if there are no columns, which is how clients send no parameters
 * @throws FlightError `KHONSU_FRAME_TOO_LARGE`
 */
async function parametersOf(rows: SentRows, bytesMax: number): Promise<RecordBatch | undefined> {
  const { schema } = rows;
  const all: RecordBatch[] = [];
  for await (const batch of withinBytes(rows, bytesMax)) all.push(batch);
  return schema.fields.length === 0 ? undefined : toRecordBatch(new Table(schema, all));
}

/** The batches, which throw FlightError `KHONSU_FRAME_TOO_LARGE` once the client has sent more bytes. */
function withinBytes(rows: SentRows, bytesMax: number): AsyncIterable<RecordBatch> {
  const message = `Cannot take more than ${bytesMax} bytes of rows at a time: send them in parts, which append to the table`;
  rows.limitTo?.(bytesMax, () => new FlightError("KHONSU_FRAME_TOO_LARGE", message));
  return rows.batches;
}
