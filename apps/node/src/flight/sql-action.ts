/** Runs a statement of `khonsu sql` on the node, so that only its result travels. */

import { Table } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { toRecordBatch } from "@khonsu/core/values";
import { type FlightAction, type FlightCall, FlightError } from "@khonsu/flight";
import type { SqlDatabase } from "@khonsu/sql";
import { encodeFrame, SQL_ACTION, type SqlFrame, type SqlRequest, TRANSACTION_STEPS } from "./sql-frames.ts";
import { SqlTransactions } from "./sql-transactions.ts";

export function sqlAction(database: () => Promise<SqlDatabase>): FlightAction {
  const transactions = new SqlTransactions();
  return {
    type: SQL_ACTION,
    description: "Runs a statement for the command khonsu sql",
    async *run(body, call) {
      const request = requestIn(body);
      try {
        for await (const frame of framesOf(await database(), transactions, request, call))
          yield encodeFrame(frame);
      } catch (error) {
        const code = codeOf(error);
        if (code === undefined || error instanceof FlightError) throw error;
        // A gRPC status has no room for the position, or for a long message.
        const { message, position } = error as Error & { readonly position?: number };
        yield encodeFrame({ failure: { code, message, position } });
      }
    },
  };
}

async function* framesOf(
  database: SqlDatabase,
  transactions: SqlTransactions,
  { text, values, isolation, transaction: step }: SqlRequest,
  call: FlightCall,
): AsyncGenerator<SqlFrame, void, undefined> {
  const { signal } = call;
  const session = database.openSession({ isolation });
  if (step === "begin") {
    // This fails if the node has no engine, and the client then runs the transaction.
    await session.prepare("SELECT 1", { signal });
    transactions.begin(call, await session.begin());
  } else if (step === "commit" || step === "rollback") await transactions.end(call, step);
  if (step !== undefined && step !== "continue") return yield { changed: 0 };
  const { rows, changed } = await (step === undefined
    ? session.execute(text, values, { signal, beforeChange: async () => call.authorizeWrite?.() })
    : transactions.run(call, (transaction, beforeChange) =>
        session.execute(text, values, { signal, transaction, beforeChange }),
      ));
  if (rows === undefined) return yield { changed };
  let isEmpty = true;
  for await (const batch of rows) {
    isEmpty = false;
    yield { rows: toRecordBatch(batch) };
  }
  if (isEmpty) yield { rows: toRecordBatch(new Table(rows.schema)) };
}

function requestIn(body: Uint8Array): SqlRequest {
  try {
    const {
      text,
      values = [],
      isolation,
      transaction,
    } = JSON.parse(new TextDecoder().decode(body)) as SqlRequest;
    const isStep = transaction === undefined || TRANSACTION_STEPS.includes(transaction);
    if (isStep && [text, ...values].every((each) => typeof each === "string"))
      return { text, values: [...values], isolation, transaction };
  } catch {
    // Reported below.
  }
  throw new FlightError(
    "KHONSU_FLIGHT_INVALID",
    "Cannot run the statement: the body is JSON with text and values",
  );
}
