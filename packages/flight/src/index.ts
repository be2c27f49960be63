/**
 * `@khonsu/flight`: Arrow Flight and Flight SQL for Node. Start at `flight-server.ts`. `flight-source.ts` and
 * `sql-database.ts` define the interfaces that the application implements.
 */

/** The gRPC status codes, for `statusOf`. */
export { Code } from "@connectrpc/connect";
export { FlightError, type FlightErrorCode } from "./flight-error.ts";
export { createFlightServer, type FlightServer, type FlightServerOptions } from "./flight-server.ts";
export type {
  Descriptor,
  Flight,
  FlightAction,
  FlightCall,
  FlightSource,
  Rows,
  SentRows,
} from "./flight-source.ts";
export type { Authenticate, Credentials, MayWrite } from "./service/credentials.ts";
export type { Product } from "./sql/catalog/sql-info.ts";
export type { OnConnection } from "./sql/handle-registry.ts";
export type {
  IngestTarget,
  SqlCall,
  SqlDatabase,
  SqlForeignKey,
  SqlRows,
  SqlSession,
  SqlStatement,
  SqlTable,
  SqlTransaction,
} from "./sql-database.ts";
