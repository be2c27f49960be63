/**
 * Converts errors to the status of a gRPC call: a code, and a message that begins with the error's own code.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { FlightError } from "../flight-error.ts";

export interface Status {
  readonly code: Code;
  readonly text: string;
}

export interface StatusOptions {
  /** The gRPC status of an error of the source. Default: `Code.InvalidArgument` for errors with a code. */
  readonly statusOf: (error: Error) => Code | undefined;
  /** Receives errors without a code, for logging. The client only learns that there was one. */
  readonly onFailure: (what: string, error: unknown) => void;
}

/**
 * The maximum size of a status message in a trailer. Clients accept 8 KB of headers and trailers in total.
 * Beyond that, they report a different error instead of this one.
 */
const TEXT_BYTES_MAX = 2048;
const CODED = /^[A-Z][A-Z0-9_]{2,64}$/;

export function toStatus(error: unknown, what: string, { statusOf, onFailure }: StatusOptions): Status {
  if (error instanceof FlightError) return { code: error.status, text: `${error.code}: ${error.message}` };
  if (error instanceof ConnectError) return { code: error.code, text: error.rawMessage };
  if (error instanceof Error && "code" in error && CODED.test(String(error.code))) {
    const status = statusOf(error);
    if (status === Code.Internal) onFailure(what, error);
    return { code: status ?? Code.InvalidArgument, text: `${error.code}: ${error.message}` };
  }
  if (error instanceof Error && error.name === "AbortError")
    return { code: Code.Canceled, text: "KHONSU_ABORTED: The call was cancelled" };
  onFailure(what, error);
  return {
    code: Code.Internal,
    text: "KHONSU_INTERNAL: Something went wrong in the server; see its log for details",
  };
}

/** The text as gRPC writes it into `grpc-message`: anything but printable ASCII is percent-encoded. */
export function encodeText(text: string): string {
  let encoded = "";
  for (const character of text.toWellFormed()) {
    const next = /^[ -$&-~]$/.test(character) ? character : encodeURIComponent(character);
    if (encoded.length + next.length > TEXT_BYTES_MAX) return `${encoded}...`;
    encoded += next;
  }
  return encoded;
}
