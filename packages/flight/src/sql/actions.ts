/** The actions of Flight SQL: prepared statements, transactions, and cancelling. */
import { create, type DescMessage, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { schemaBytes } from "../arrow/batch-encoder.ts";
import { FlightError, invalid } from "../flight-error.ts";
import type { FlightAction, FlightCall } from "../flight-source.ts";
import {
  CancelFlightInfoRequestSchema,
  CancelFlightInfoResultSchema,
  CancelStatus,
  type FlightInfo,
  FlightInfoSchema,
} from "../gen/arrow/flight/protocol/flight_pb.ts";
import * as pb from "../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { parametersForClients } from "./client-types.ts";
import { bodyOf, commandOf, isSqlCommand, packed } from "./commands.ts";
import type { HandleRegistry } from "./handle-registry.ts";
import { OpenResult } from "./open-result.ts";
import { OpenTransaction } from "./open-transaction.ts";
import { PreparedStatement } from "./prepared-statement.ts";
import type { SqlSessions } from "./sql-sessions.ts";

const { COMMIT, ROLLBACK } = pb.ActionEndTransactionRequest_EndTransaction;

export function sqlActions(sessions: SqlSessions, handles: HandleRegistry): readonly FlightAction[] {
  return [
    sqlAction(
      "CreatePreparedStatement",
      "Prepares a statement of SQL",
      pb.ActionCreatePreparedStatementRequestSchema,
      async ({ query, transactionId }, call) => {
        const transaction = transactionId?.length
          ? handles.get(transactionId, OpenTransaction, call)[0]
          : undefined;
        const session = await sessions.for(call);
        const { signal } = call;
        const statement =
          transaction === undefined
            ? await session.prepare(query, { signal })
            : await transaction.run((current) => session.prepare(query, { transaction: current, signal }));
        const isQuery = statement.kind === "query" || statement.hasRows === true;
        return packed(pb.ActionCreatePreparedStatementResultSchema, {
          preparedStatementHandle: handles.add(new PreparedStatement(statement, query, transaction), call),
          // JDBC distinguishes changes from queries by the absence of a schema.
          datasetSchema: isQuery ? schemaBytes(statement.schema) : new Uint8Array(),
          parameterSchema: schemaBytes(parametersForClients(statement.parameters)),
        });
      },
    ),
    sqlAction(
      "ClosePreparedStatement",
      "Forgets a prepared statement",
      pb.ActionClosePreparedStatementRequestSchema,
      async ({ preparedStatementHandle: handle }, call) => {
        const [{ result, statement }] = handles.get(handle, PreparedStatement, call);
        handles.delete(handle);
        result?.expire();
        await statement.close();
        return undefined;
      },
    ),
    sqlAction(
      "BeginTransaction",
      "Begins a transaction, whose snapshot is taken at its first statement",
      pb.ActionBeginTransactionRequestSchema,
      async (_request, call) => {
        const transaction = new OpenTransaction(await (await sessions.for(call)).begin());
        return packed(pb.ActionBeginTransactionResultSchema, {
          transactionId: handles.add(transaction, call),
        });
      },
    ),
    sqlAction(
      "EndTransaction",
      "Commits or rolls back a transaction",
      pb.ActionEndTransactionRequestSchema,
      ({ action, transactionId }, call) => endTransaction(handles, action, transactionId, call),
    ),
    sqlAction("CancelQuery", "Stops a query", pb.ActionCancelQueryRequestSchema, async ({ info }, call) => {
      cancel(handles, fromBinary(FlightInfoSchema, info), call);
      const result = pb.ActionCancelQueryResult_CancelResult.CANCELLED;
      return packed(pb.ActionCancelQueryResultSchema, { result });
    }),
    {
      type: "CancelFlightInfo",
      description: "Stops a query",
      async *run(body, call) {
        const { info } = fromBinary(CancelFlightInfoRequestSchema, body);
        if (info === undefined) throw invalid("it names no flight");
        cancel(handles, info, call);
        const result = create(CancelFlightInfoResultSchema, { status: CancelStatus.CANCELLED });
        yield toBinary(CancelFlightInfoResultSchema, result);
      },
    },
  ];
}

function sqlAction<D extends DescMessage>(
  type: string,
  description: string,
  schema: D,
  run: (request: MessageShape<D>, call: FlightCall) => Promise<Uint8Array | undefined>,
): FlightAction {
  return {
    type,
    description,
    async *run(body, call) {
      const result = await run(bodyOf(body, schema), call);
      if (result !== undefined) yield result;
    },
  };
}

/** Clients also roll back after a failed commit or a lost connection, when nothing is left to do. */
async function endTransaction(
  handles: HandleRegistry,
  how: pb.ActionEndTransactionRequest_EndTransaction,
  id: Uint8Array,
  call: FlightCall,
): Promise<undefined> {
  if (how !== COMMIT && how !== ROLLBACK) throw invalid("a transaction must end with a commit or a rollback");
  const isCommit = how === COMMIT;
  try {
    const [transaction] = handles.get(id, OpenTransaction, call);
    handles.delete(id);
    await transaction.end(isCommit ? "commit" : "rollback");
  } catch (error) {
    const isUnknown = error instanceof FlightError && error.code === "KHONSU_FLIGHT_UNKNOWN";
    if (isCommit || !isUnknown) throw error;
  }
  return undefined;
}

function cancel(handles: HandleRegistry, { endpoint }: FlightInfo, call: FlightCall): void {
  for (const { ticket } of endpoint) {
    if (!isSqlCommand(ticket?.ticket)) continue;
    const command = commandOf(ticket.ticket);
    if (command.$typeName !== pb.TicketStatementQuerySchema.typeName) continue;
    const { statementHandle } = command as pb.TicketStatementQuery;
    handles.get(statementHandle, OpenResult, call)[0].close();
  }
}
