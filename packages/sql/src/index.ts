/** `@khonsu/sql`: SQL over the tables of Khonsu. Start at `sql.ts`, and then at `database.ts`. */

export { type SessionOptions, SqlDatabase } from "./database.ts";
export type { WatchedStore } from "./first-change.ts";
export type { Parameter, Parameters } from "./parameters.ts";
export type { EngineOptions } from "./query/engine-host.ts";
export type { SnapshotResult } from "./query/open-query.ts";
export {
  type ExecuteCall,
  type ExecuteResult,
  type IngestTarget,
  SqlSession,
  type SqlTable,
} from "./session.ts";
export {
  live,
  type RowOptions,
  type RowsResult,
  type SqlOptions,
  type StatementOptions,
  sql,
  sqlResult,
  sqlRows,
} from "./sql.ts";
export { SqlError, type SqlErrorCode } from "./sql-error.ts";
export { SqlStatement } from "./statement.ts";
export type { SqlStore } from "./store.ts";
export type { SqlForeignKey } from "./tables/catalog.ts";
export { SqlTransaction } from "./transaction/transaction.ts";
export type { SqlCall } from "./transaction/work.ts";
