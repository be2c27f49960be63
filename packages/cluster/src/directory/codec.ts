/**
 * Encodes and decodes the directory's state, commands, requests and responses (proto/khonsu/directory/v1).
 * Unknown fields are errors.
 */

import { type Codec, decodeSent, encode } from "../protobuf/fields.ts";
import type { DirectoryCommand } from "./command.ts";
import { Command, State } from "./gen/directory.ts";
import { Request, Response } from "./gen/request.ts";
import type { DirectoryRequest, DirectoryResponse } from "./request.ts";
import type { DirectoryState } from "./state.ts";

/** Every decoder throws ClusterError `KHONSU_DIRECTORY_MALFORMED`, and nothing else. */
function decoding<T>(what: string, codec: Codec<T>, bytes: Uint8Array): T {
  return decodeSent(`a directory ${what}`, codec, bytes, "KHONSU_DIRECTORY_MALFORMED");
}

export function encodeState(value: DirectoryState): Uint8Array {
  return encode(State, value);
}

export function decodeState(bytes: Uint8Array): DirectoryState {
  return decoding("state", State, bytes);
}

/**
 * The numbers in a command come from operators, and the writer does not check them. An entry that cannot be
 * decoded would stop every replica of the directory, so the command is decoded once before it is sent.
 */
function checkDecoded(value: DirectoryCommand, decoded: DirectoryCommand): void {
  const fields = new Map(Object.entries(decoded));
  for (const [name, given] of Object.entries(value)) {
    if (typeof given === "number" && !Object.is(fields.get(name), given))
      throw new RangeError(`Cannot encode the command ${value.kind}: ${name} is ${given}`);
  }
}

/** @throws ClusterError `KHONSU_DIRECTORY_MALFORMED`, or RangeError, if a value does not fit its field */
export function encodeDirectoryCommand(value: DirectoryCommand): Uint8Array {
  const bytes = encode(Command, value);
  checkDecoded(value, decodeDirectoryCommand(bytes));
  return bytes;
}

export function decodeDirectoryCommand(bytes: Uint8Array): DirectoryCommand {
  return decoding("command", Command, bytes);
}

export function encodeRequest(value: DirectoryRequest): Uint8Array {
  const bytes = encode(Request, value);
  if (value.kind === "change") checkDecoded(value.command, (decodeRequest(bytes) as typeof value).command);
  return bytes;
}

export function decodeRequest(bytes: Uint8Array): DirectoryRequest {
  return decoding("request", Request, bytes);
}

export function encodeResponse(value: DirectoryResponse): Uint8Array {
  return encode(Response, value);
}

export function decodeResponse(bytes: Uint8Array): DirectoryResponse {
  return decoding("response", Response, bytes);
}
