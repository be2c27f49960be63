/**
 * Arrow Flight and Flight SQL on the port of a node, for the clients that its other services authenticate.
 */

import type { ClusterSession } from "@khonsu/cluster";
import { type Authenticate, Code, createFlightServer } from "@khonsu/flight";
import type { SqlDatabase } from "@khonsu/sql";
import {
  connectionOf,
  keepOpenWhile,
  type StreamRoutes,
  toConnectError,
} from "@khonsu/transport-connect/internal";
import { SQL_MEMORY_PERCENT_DEFAULT } from "../node/config/schema.ts";
import type { HttpAccess } from "../node/http/http-access.ts";
import { memoryLimit } from "../node/memory-limit.ts";
import { VERSION } from "../node/version.ts";
import { sqlAction } from "./sql-action.ts";
import { StoredFlights } from "./stored-flights.ts";

/** The memory that a node needs for its code and its buffers, without any data. */
const PROCESS_BYTES = 320 * 2 ** 20;

export interface FlightAccessOptions {
  readonly session: () => ClusterSession;
  readonly access: HttpAccess;
  /** The maximum size of a statement's parameters, in bytes. */
  readonly messageBytes: number;
  /** The maximum number of bytes that all calls together hold in memory. */
  readonly bytesTotalMax: number;
  readonly sqlMemoryPercent?: number | undefined;
  readonly onFailure: (what: string, error: unknown) => void;
  /** Registers a resource that must be closed with the node. */
  readonly defer: (close: () => Promise<void>) => void;
}

export function flightAccess(options: FlightAccessOptions): (streams: StreamRoutes) => void {
  const {
    access,
    defer,
    messageBytes,
    onFailure,
    session,
    sqlMemoryPercent = SQL_MEMORY_PERCENT_DEFAULT,
  } = options;
  let opened: Promise<SqlDatabase> | undefined;
  const database = () => {
    opened ??= import("@khonsu/sql").then(({ SqlDatabase }) => {
      const created = new SqlDatabase(
        {
          begin: (how) => session().begin(how),
          transact: (body, how) => session().transact(body, how),
          upload: (key, batches, how) => session().upload(key, batches, how),
        },
        { memoryBytes: (memoryLimit() * sqlMemoryPercent) / 100 },
      );
      defer(() => created.close());
      return created;
    });
    return opened;
  };
  const transactionBytesMax = Math.floor(Math.max(memoryLimit() - PROCESS_BYTES, memoryLimit() / 4) / 4);
  const flight = createFlightServer({
    source: new StoredFlights({ session, transactionBytesMax, actions: [sqlAction(database)] }),
    sql: database,
    product: { name: "Khonsu", version: VERSION },
    // The rows of an ingest within a transaction are held and copied until its commit.
    ingestBytesMax: Math.floor(memoryLimit() / 8),
    parameterBytesMax: messageBytes,
    onConnection: keepOpenWhile,
    authenticate: authenticateBy(access),
    mayWrite: (token) => access.authenticator?.authenticate(token)?.isReadOnly !== true,
    receivedBytesMax: options.bytesTotalMax,
    // Clients send each batch as one message, and a table is often one batch.
    messageBytesMax: options.bytesTotalMax,
    statusOf,
    onFailure,
  });
  return (streams) => {
    for (const path of flight.paths)
      streams.handle(path, ({ request, response, signal }) =>
        flight.handle(request, response, signal, streams.unsent.ofResponse(request, response).update),
      );
  };
}

const STATUS: Readonly<Record<string, Code>> = {
  KHONSU_SQL_UNSUPPORTED: Code.Unimplemented,
  KHONSU_SQL_ENGINE_ABSENT: Code.Unimplemented,
  KHONSU_SQL_TOO_LARGE: Code.ResourceExhausted,
  KHONSU_SQL_ENGINE_FAILED: Code.Unavailable,
  KHONSU_TABLE_ABSENT: Code.NotFound,
  KHONSU_TABLE_PRESENT: Code.AlreadyExists,
};

function statusOf(error: Error): Code {
  const code = "code" in error ? STATUS[String(error.code)] : undefined;
  return code ?? toConnectError(error, () => {}).code;
}

/**
 * A token is also accepted as the password of any user, since many clients only support user names and
 * passwords.
 */
function authenticateBy({ authenticator, needsCertificate }: HttpAccess): Authenticate {
  return (credentials, request) => {
    if (needsCertificate && !connectionOf(request).isClient) return undefined;
    const token = credentials?.token ?? credentials?.password;
    if (authenticator === undefined) return token || "anybody";
    return authenticator.authenticate(token) === undefined ? undefined : token;
  };
}
