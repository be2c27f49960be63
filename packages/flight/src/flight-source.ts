/**
 * The interface that the Flight service requires of a source of Arrow batches. Applications can implement it.
 */
import type { Http2ServerRequest } from "node:http2";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";

/** How a client names a flight: by a path, or by bytes whose meaning the source defines. */
export type Descriptor =
  | { readonly path: readonly string[]; readonly command?: undefined }
  | { readonly command: Uint8Array; readonly path?: undefined };

/** A set of rows that clients can fetch. */
export interface Flight {
  readonly descriptor: Descriptor;
  readonly schema: Schema;
  /**
   * The tickets that `read` receives for the rows. Several tickets can be fetched concurrently, from several
   * machines.
   */
  readonly tickets: readonly Uint8Array[];
  /** Whether the rows are in the order of the tickets. Default: true. */
  readonly isOrdered?: boolean | undefined;
  /** Default: unknown. */
  readonly rows?: number | undefined;
  /** The size of the rows in bytes. Default: unknown. */
  readonly bytes?: number | undefined;
}

/** A stream of rows, in batches of one schema. */
export interface Rows {
  readonly schema: Schema;
  readonly batches: AsyncIterable<RecordBatch> | Iterable<RecordBatch>;
}

/** Rows that a client sends. `batches` throws if the client disconnects before it has sent all of them. */
export interface SentRows extends Rows {
  readonly batches: AsyncIterable<RecordBatch>;
  /**
   * Makes `batches` throw `tooLarge()` once the client has sent more than `bytesMax`, including dictionaries
   * and metadata. A source that keeps the rows in memory calls it first. The server always provides it.
   */
  limitTo?(bytesMax: number, tooLarge: () => Error): void;
}

export interface FlightCall {
  /**
   * Aborted when the call ends, the client cancels or disconnects, its deadline passes, or the server stops.
   */
  readonly signal: AbortSignal;
  /** Provides the client's headers and its socket. */
  readonly request: Http2ServerRequest;
  /**
   * Checks the client's credentials again, and that it may write. An action that changes data calls it before
   * it commits. The server always provides it.
   *
   * @throws FlightError `KHONSU_UNAUTHENTICATED`, `KHONSU_PERMISSION_DENIED`
   */
  authorizeWrite?(): Promise<void>;
}

/** A request that is not about a flight, such as `compact`. */
export interface FlightAction {
  readonly type: string;
  readonly description: string;
  /** The results, in order. */
  run(body: Uint8Array, call: FlightCall): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/**
 * Methods throw a `FlightError`, or any error with an uppercase `code`. Other errors are not shown to
 * clients. A method that a source does not implement fails with `KHONSU_FLIGHT_UNSUPPORTED`.
 */
export interface FlightSource {
  /** @throws FlightError `KHONSU_FLIGHT_UNKNOWN` */
  find(descriptor: Descriptor, call: FlightCall): Promise<Flight>;
  /** The rows of a ticket. The next batch is requested when the client has room for it. */
  read(ticket: Uint8Array, call: FlightCall): Promise<Rows>;
  /** @param criteria the client's criteria; empty for all flights */
  list?(criteria: Uint8Array, call: FlightCall): AsyncIterable<Flight> | Iterable<Flight>;
  /**
   * Stores rows. It must not store any before `batches` has completed normally. Resolves to metadata for the
   * client, if there is any.
   */
  write?(descriptor: Descriptor, rows: SentRows, call: FlightCall): Promise<Uint8Array | undefined>;
  /** Responds to a stream of rows with a stream of rows, as they arrive. */
  exchange?(descriptor: Descriptor, rows: SentRows, call: FlightCall): Promise<Rows>;
  readonly actions?: readonly FlightAction[];
}
