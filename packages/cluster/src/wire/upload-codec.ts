/** Encodes and decodes the messages of uploads (proto/khonsu/shard/v1/upload.proto). */
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import type { Command } from "../shard/command.ts";
import type { UploadReference } from "../shard/transaction.ts";
import {
  type Codec,
  checked,
  constant,
  enumeration,
  fixed32,
  list,
  optional,
  presentBytes,
  record,
  repeated,
  uint,
  uint32,
} from "./codec.ts";
import { malformed, text } from "./fields.ts";

type Payload = UploadReference["payloads"][number];

const payload: Codec<Payload> = checked(
  record<Payload>("an uploaded payload", { position: uint32(1), parts: uint32(2) }),
  (value) => {
    if (value.parts === 0) throw malformed("an uploaded payload has no parts");
    return value;
  },
);

export const uploadReference: Codec<UploadReference> = record("an upload", {
  id: uint(1),
  pieces: uint32(2),
  hash: fixed32(3),
  bytes: uint(4),
  payloads: list(5, payload),
});

export const uploadPiece: Codec<Extract<Command, { kind: "piece" }>> = record("a piece of an upload", {
  kind: constant("piece"),
  upload: uint(1),
  piece: uint32(2),
  padding: optional(presentBytes(3)),
  parts: repeated(presentBytes(4)),
});

export const dropUpload: Codec<Extract<Command, { kind: "dropUpload" }>> = record("the end of an upload", {
  kind: constant("dropUpload"),
  upload: uint(1),
});

export const uploadRequest: Codec<Extract<ShardRequest, { kind: "upload" }>> = record("an upload request", {
  kind: constant("upload"),
  upload: uint(1),
  step: enumeration(2, [undefined, "renew", "add", "fetch", "drop"]),
  piece: uint32(3),
  parts: repeated(presentBytes(4)),
  expectedBytes: uint(5),
});

export const uploadResponse: Codec<Extract<ShardResponse, { kind: "upload" }>> = record(
  "an upload response",
  {
    kind: constant("upload"),
    pieces: uint32(1),
    pieceBytesMax: uint(2),
    timeoutMs: uint(3),
    parts: repeated(presentBytes(4)),
    refusal: optional(text(5)),
  },
);
