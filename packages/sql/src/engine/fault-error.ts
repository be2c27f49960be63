/** Converts the engine's errors to those of this package. */
import { SqlError, type SqlErrorCode } from "../sql-error.ts";
import { ColumnNotLoaded, NOT_LOADED } from "./column-not-loaded.ts";
import type { Fault } from "./protocol.ts";

/** The error code for each of the engine's error classes. All others mean an invalid statement. */
const CODES: Readonly<Record<string, SqlErrorCode>> = {
  "Out of Memory": "KHONSU_SQL_TOO_LARGE",
  "Not implemented": "KHONSU_SQL_UNSUPPORTED",
  Permission: "KHONSU_SQL_UNSUPPORTED",
  INTERRUPT: "KHONSU_ABORTED",
  Absent: "KHONSU_SQL_ENGINE_ABSENT",
  Unsupported: "KHONSU_SQL_UNSUPPORTED",
  Fault: "KHONSU_SQL_ENGINE_FAILED",
  INTERNAL: "KHONSU_SQL_ENGINE_FAILED",
};

export function errorOf({ type, message, position }: Fault): SqlError {
  if (message.includes(NOT_LOADED)) return new ColumnNotLoaded();
  if (message.startsWith("memory exhausted") || message.startsWith("Max expression depth"))
    return new SqlError("KHONSU_SQL_TOO_LARGE", "The statement is nested too deeply", { position });
  // The other lines suggest settings of the engine, which users cannot change.
  const isMemory = type === "Out of Memory";
  const what = isMemory
    ? `The statement needs more memory than it may use: ${message.split("\n")[0]}`
    : message;
  return new SqlError(CODES[type] ?? "KHONSU_SQL_INVALID", what, { position });
}
