/**
 * The node's log: one JSON object per line on standard error (pino). Each line is written before the call
 * returns, so that a crash loses none.
 */
import { destination, type Level, type Logger, pino } from "pino";

export type { Logger } from "pino";

/** The node's log, as its consensus and its transport see it. The fields become members of the line. */
export interface NodeLog {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export function createLogger(level: Level | "silent", fields: Readonly<Record<string, unknown>>): Logger {
  const options = { level, base: { ...fields }, timestamp: pino.stdTimeFunctions.isoTime };
  return pino(options, destination({ fd: 2, sync: true }));
}
