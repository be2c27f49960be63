/**
 * Assembles the Flight service for any Node HTTP/2 server. Start here to read the package: a call comes in as
 * a stream (`grpc/`), `service/` has the Flight methods, `sql/` has Flight SQL, and `arrow/` turns batches
 * into messages and back.
 */
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { Code } from "@connectrpc/connect";
import { codeOf } from "@khonsu/core/errors";
import type { Decompress } from "@khonsu/core/values";
import { FlightError, unsupported } from "./flight-error.ts";
import type { FlightSource } from "./flight-source.ts";
import { GrpcCall } from "./grpc/grpc-call.ts";
import { ReceivedBytes } from "./grpc/received-bytes.ts";
import { toStatus } from "./grpc/status.ts";
import { type Authenticate, admitAnybody, type MayWrite } from "./service/credentials.ts";
import { FlightService } from "./service/flight-service.ts";
import type { Product } from "./sql/catalog/sql-info.ts";
import type { OnConnection } from "./sql/handle-registry.ts";
import { SqlFlights } from "./sql/sql-flights.ts";
import type { SqlDatabase } from "./sql-database.ts";

export interface FlightServerOptions {
  /** The source whose flights are served. Default: none. */
  readonly source?: FlightSource | undefined;
  /**
   * The database for Flight SQL, or a function that opens it at the first statement. Default: Flight SQL is
   * disabled.
   */
  readonly sql?: SqlDatabase | (() => Promise<SqlDatabase>) | undefined;
  /**
   * The name and version that are reported to Flight SQL clients. Default: the name of this package, and 0.0.
   */
  readonly product?: Product | undefined;
  /** The maximum total size of the rows of an ingest, or of the parameters of a statement. Default 1 GiB. */
  readonly ingestBytesMax?: number | undefined;
  /** A separate limit for parameters. Default: `ingestBytesMax`. */
  readonly parameterBytesMax?: number | undefined;
  /** The maximum number of concurrent calls across all clients. Further calls are rejected. Default 1024. */
  readonly callsMax?: number | undefined;
  /**
   * Called for each Flight SQL connection, with a function that returns whether the client has an active
   * transaction or result. For servers that close idle connections. Default: none.
   */
  readonly onConnection?: OnConnection | undefined;
  /** Authenticates clients. Default: all clients are accepted. */
  readonly authenticate?: Authenticate | undefined;
  /** Decides which authenticated clients may change data. Default: all. */
  readonly mayWrite?: MayWrite | undefined;
  /**
   * The maximum number of bytes that all open calls together may have received, for a source that keeps the
   * rows of a write in memory. A single open call may exceed it. Default: no limit.
   */
  readonly receivedBytesMax?: number | undefined;
  /** The maximum size of a client's message, in bytes. Each batch is one message. Default 64 MiB. */
  readonly messageBytesMax?: number | undefined;
  /**
   * Larger batches are sent in several messages. Default 2 MiB; many clients reject messages above 4 MiB by
   * default.
   */
  readonly batchBytesMax?: number | undefined;
  /** Decompresses the buffers of clients that compress them. Default: they are rejected. */
  readonly decompress?: Decompress | undefined;
  /** The gRPC status of an error of the source or the database. Default: `InvalidArgument`. */
  readonly statusOf?: ((error: Error) => Code | undefined) | undefined;
  /** Receives errors that are hidden from clients, for logging. Default: none. */
  readonly onFailure?: ((what: string, error: unknown) => void) | undefined;
}

export interface FlightServer {
  /** The paths of all calls, such as `/arrow.flight.protocol.FlightService/DoGet`. */
  readonly paths: readonly string[];
  /**
   * Serves a Flight gRPC call. Returns false for any other request, which the caller then serves.
   *
   * @param shutdown is aborted when the server stops, which ends open calls
   * @param onWrite is called after each message, for a server that limits what its clients leave unread
   */
  handle(
    request: Http2ServerRequest,
    response: Http2ServerResponse,
    shutdown?: AbortSignal,
    onWrite?: () => void,
  ): boolean;
}

const MIB = 2 ** 20;
const PRODUCT: Product = { name: "@khonsu/flight", version: "0.0" };

/**
 * @example
 * ```ts
 * const flight = createFlightServer({ source });
 * createServer((request, response) => {
 *   if (!flight.handle(request, response)) response.writeHead(404).end();
 * }).listen(8815);
 * ```
 */
export function createFlightServer(options: FlightServerOptions): FlightServer {
  const { onFailure = () => {}, sql: database, statusOf = () => undefined } = options;
  const { ingestBytesMax: bytesMax = 1024 * MIB, onConnection = () => {}, product = PRODUCT } = options;
  const { methods } = new FlightService({
    source: options.source,
    sql:
      database &&
      new SqlFlights({
        database,
        product,
        bytesMax,
        parameterBytesMax: options.parameterBytesMax ?? bytesMax,
        onConnection,
      }),
    authenticate: options.authenticate ?? admitAnybody,
    mayWrite: options.mayWrite ?? (() => true),
    messageBytesMax: options.messageBytesMax ?? 64 * MIB,
    batchBytesMax: options.batchBytesMax ?? 2 * MIB,
    decompress: options.decompress ?? refuseCompressed,
  });
  const { callsMax = 1024 } = options;
  const received = new ReceivedBytes(options.receivedBytesMax ?? Number.POSITIVE_INFINITY);
  let calls = 0;
  const serve = async (method: (call: GrpcCall) => Promise<void>, call: GrpcCall) => {
    if (calls >= callsMax)
      throw new FlightError("KHONSU_OVERLOADED", `Cannot serve the call: ${calls} are in progress`);
    calls++;
    try {
      await method(call);
    } finally {
      calls--;
    }
  };
  return {
    paths: [...methods.keys()],
    handle(request, response, shutdown, onWrite) {
      const path = request.url;
      const method = methods.get(path);
      if (
        method === undefined ||
        !request.headers["content-type"]?.toLowerCase().startsWith("application/grpc")
      )
        return false;
      const account = received.open();
      const call = new GrpcCall(request, response, { shutdown, onBytes: account.add, onWrite });
      const fail = (error: unknown) => {
        // An error after the call was cancelled is a consequence of the cancellation, unless it concerns a
        // commit.
        const isCaused = call.signal.aborted && codeOf(error) !== "KHONSU_IN_DOUBT";
        call.end(toStatus(isCaused ? call.signal.reason : error, path, { statusOf, onFailure }));
      };
      // gRPC requires the server to end a call at its deadline, even if the source ignores the signal.
      call.signal.addEventListener("abort", () => {
        if (codeOf(call.signal.reason) === "KHONSU_TIMEOUT") setImmediate(fail);
      });
      serve(method, call)
        .then(() => call.end(), fail)
        .finally(account.close);
      return true;
    },
  };
}

const refuseCompressed: Decompress = (codec) => {
  throw unsupported(`its buffers are compressed with ${codec}; send them uncompressed`);
};
