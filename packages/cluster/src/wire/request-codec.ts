/**
 * Encodes and decodes the requests to a shard or a coordinator, and their responses (proto/khonsu/shard/v1).
 * The rows in them stay encoded.
 */

import type { KeyLayout } from "../placement/key-layout.ts";
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import type { CommitResult, CoordinatorRequest } from "../ports/shard-access.ts";
import { type Codec, decodeSent, encode, encodePooled, malformed } from "../protobuf/fields.ts";
import * as coordinator from "./gen/coordinator.ts";
import * as migration from "./gen/migration.ts";
import * as shard from "./gen/request.ts";

/** A step of two-phase commit is sent as a log entry, or as an inquiry, which bypasses the log. */
const shardRequest: Codec<ShardRequest> = {
  write: (writer, value) => {
    if (value.kind !== "commit") shard.ShardRequest.write(writer, value);
    else if (value.request.kind === "inquire") shard.ShardRequest.write(writer, value.request);
    else shard.ShardRequest.write(writer, { kind: "command", command: value.request });
  },
  read: (reader) => {
    const message = shard.ShardRequest.read(reader);
    if (message.kind === "inquire") return { kind: "commit", request: message };
    if (message.kind !== "command") return message;
    const { command } = message;
    switch (command.kind) {
      case "prepare":
      case "commit":
      case "decide":
      case "acknowledge":
        return { kind: "commit", request: command };
      default:
        // Log entries that are not part of two-phase commit must not be proposed through this request.
        throw malformed(`a request for ${command.kind}`);
    }
  },
};

/** @throws RangeError for keys or column names that are not well-formed strings */
export function encodeShardRequest(request: ShardRequest): Uint8Array {
  return encode(shardRequest, request);
}

/**
 * Decodes a request. Byte arrays in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a request that this version knows;
 * nothing else
 */
export function decodeShardRequest(bytes: Uint8Array): ShardRequest {
  return decodeSent("a shard's request", shardRequest, bytes);
}

/** Like `encodeShardRequest`, in a buffer that other messages share. @internal */
export function pooledShardRequest(request: ShardRequest): Uint8Array {
  return encodePooled(shardRequest, request);
}

/** Like `encodeShardResponse`, in a buffer that other messages share. @internal */
export function pooledShardResponse(value: ShardResponse): Uint8Array {
  return encodePooled(shard.ShardResponse, value);
}

/** Like `encodeCoordinatorRequest`, in a buffer that other messages share. @internal */
export function pooledCoordinatorRequest(value: CoordinatorRequest): Uint8Array {
  return encodePooled(coordinator.CoordinatorRequest, value);
}

export function encodeShardResponse(value: ShardResponse): Uint8Array {
  return encode(shard.ShardResponse, value);
}

/**
 * Decodes a response. Values in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a response that this version knows;
 * nothing else
 */
export function decodeShardResponse(bytes: Uint8Array): ShardResponse {
  return decodeSent("a shard's response", shard.ShardResponse, bytes);
}

/**
 * Equal requests give equal bytes. @throws RangeError for keys or column names that are not well-formed
 * strings
 * @internal
 */
export function encodeCoordinatorRequest(value: CoordinatorRequest): Uint8Array {
  return encode(coordinator.CoordinatorRequest, value);
}

/**
 * Decodes a request. Byte arrays in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a request that this version knows, or
 * home is not a participant; nothing else
 * @internal
 */
export function decodeCoordinatorRequest(bytes: Uint8Array): CoordinatorRequest {
  return decodeSent("a coordinator's request", coordinator.CoordinatorRequest, bytes);
}

/** @internal */
export function encodeCommitResult(value: CommitResult): Uint8Array {
  return encode(coordinator.CoordinatorResponse, value);
}

/**
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a result that this version knows;
 * nothing else
 * @internal
 */
export function decodeCommitResult(bytes: Uint8Array): CommitResult {
  return decodeSent("a coordinator's response", coordinator.CoordinatorResponse, bytes);
}

/** @internal */
export function encodeKeyLayout(layout: KeyLayout): Uint8Array {
  return encode(migration.KeyLayout, layout);
}

/** @throws ClusterError `KHONSU_REQUEST_MALFORMED` @internal */
export function decodeKeyLayout(bytes: Uint8Array): KeyLayout {
  return decodeSent("a layout of keys", migration.KeyLayout, bytes);
}
