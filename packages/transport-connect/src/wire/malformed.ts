/**
 * Creates a protobuf reader for bytes from other nodes. If the bytes are invalid, it throws a
 * `TransportError`.
 */
import { WireReader } from "@khonsu/cluster/wire";
import { TransportError } from "../errors.ts";

/** The error for bytes that do not follow the protocol. */
export function malformed(what: string, cause?: unknown): TransportError {
  return new TransportError("KHONSU_FRAME_MALFORMED", `Cannot decode: ${what}`, { cause });
}

/** @returns a reader that throws `malformed` */
export function readerOf(bytes: Uint8Array): WireReader {
  return new WireReader(bytes, malformed);
}
