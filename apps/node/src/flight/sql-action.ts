/** Runs a statement of `khonsu sql` on the node, so that only its result travels. */
import { codeOf } from "@khonsu/core/errors";
import { toRecordBatch } from "@khonsu/core/values";
import { type FlightAction, type FlightCall, FlightError } from "@khonsu/flight";
import type { SqlDatabase } from "@khonsu/sql";
import { Table } from "apache-arrow";
import { encodeFrame, SQL_ACTION, type SqlFrame, type SqlRequest } from "./sql-frames.ts";

export function sqlAction(database: () => Promise<SqlDatabase>): FlightAction {
  return {
    type: SQL_ACTION,
    description: "Runs a statement for the command khonsu sql",
    async *run(body, call) {
      const request = requestIn(body);
      try {
        for await (const frame of framesOf(await database(), request, call)) yield encodeFrame(frame);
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
  { text, values, isolation }: SqlRequest,
  call: FlightCall,
): AsyncGenerator<SqlFrame, void, undefined> {
  const options = { signal: call.signal, beforeChange: async () => call.authorizeWrite?.() };
  const { rows, changed } = await database.openSession({ isolation }).execute(text, values, options);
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
    const { text, values = [], isolation } = JSON.parse(new TextDecoder().decode(body)) as SqlRequest;
    if ([text, ...values].every((each) => typeof each === "string"))
      return { text, values: [...values], isolation };
  } catch {
    // Reported below.
  }
  throw new FlightError(
    "KHONSU_FLIGHT_INVALID",
    "Cannot run the statement: the body is JSON with text and values",
  );
}
