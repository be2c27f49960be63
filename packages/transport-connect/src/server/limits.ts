/** The limits of a listener. They keep each client to its share of memory, connections and time. */
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import { TransportError } from "../errors.ts";

export interface ServerLimits {
  /**
   * The maximum size of a request message after decompression, in bytes. It also limits the values that one
   * `Transact` returns. Default 8 MiB.
   */
  readonly messageBytesMax: number;
  /** The maximum number of concurrent connections. Further ones are rejected with a reason. Default 1024. */
  readonly connectionsMax: number;
  /**
   * The maximum number of concurrent streams on one HTTP/2 connection. The client waits before it opens more.
   * Default 128.
   */
  readonly streamsPerConnectionMax: number;
  /** The maximum size of a request's headers, in bytes. Default 16 KiB. */
  readonly headerBytesMax: number;
  /**
   * How long a client may take to send its headers, and for the TLS handshake, in milliseconds. Default
   * 10,000.
   */
  readonly headerTimeoutMs: number;
  /**
   * The time between two checks of HTTP/2 connections, in milliseconds. A connection without streams at two
   * consecutive checks is closed. One with streams must answer a ping within `headerTimeoutMs`. Default
   * 60,000.
   */
  readonly idleTimeoutMs: number;
  /** The flow control window of one stream, in bytes. Default 1 MiB. */
  readonly streamWindowBytes: number;
  /**
   * The same for all streams of a connection. It is above `streamWindowBytes`, so that one slow stream does
   * not block the others. Default 8 MiB.
   */
  readonly connectionWindowBytes: number;
  /**
   * The maximum memory of one HTTP/2 connection, including queued replies, in bytes. Above it the client gets
   * no further streams. Default 64 MiB.
   */
  readonly connectionMemoryBytes: number;
  /**
   * The maximum size of all replies that wait for their callers, in bytes. Above it stalled streams are
   * closed. Default 1 GiB.
   */
  readonly unsentBytesMax?: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_SERVER_LIMITS: Required<ServerLimits> = Object.freeze({
  messageBytesMax: 8 * MIB,
  connectionsMax: 1024,
  streamsPerConnectionMax: 128,
  headerBytesMax: 16 * KIB,
  headerTimeoutMs: 10_000,
  idleTimeoutMs: 60_000,
  streamWindowBytes: MIB,
  connectionWindowBytes: 8 * MIB,
  connectionMemoryBytes: 64 * MIB,
  unsentBytesMax: 1024 * MIB,
});

/** The `messageBytesMax` of the listener that has received a request. */
export const messageBytesKey: ContextKey<number> = createContextKey(DEFAULT_SERVER_LIMITS.messageBytesMax, {
  description: "the largest message",
});

/** An HTTP/2 window has 31 bits. */
const LIMIT_MAX = 2 ** 31 - 1;

/** @throws TransportError `KHONSU_INVALID_OPTION` that names the limit, its value and its range */
export function resolveLimits<T extends object>(defaults: T, given: Partial<T> = {}): T {
  const limits = { ...defaults };
  for (const name of Object.keys(given) as (keyof T & string)[]) {
    const value = given[name];
    if (value === undefined) continue;
    if (!(name in defaults)) throw invalid(`there is no limit ${name}`);
    if (!Number.isInteger(value) || Number(value) < 1 || Number(value) > LIMIT_MAX) {
      throw invalid(`${name} must be an integer from 1 to ${LIMIT_MAX}, not ${String(value)}`);
    }
    limits[name] = value as T[keyof T & string];
  }
  return limits;
}

function invalid(what: string): TransportError {
  return new TransportError("KHONSU_INVALID_OPTION", `Cannot use the limits: ${what}`);
}
