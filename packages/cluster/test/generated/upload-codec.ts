/** The messages of uploads, built by the generated code. */
import { create } from "@bufbuild/protobuf";
import type { ShardRequest, ShardResponse } from "../../src/ports/messages.ts";
import type { UploadPiece } from "../../src/shard/uploads/uploads.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import * as pb from "../gen/khonsu/shard/v1/upload_pb.ts";

const STEP = {
  renew: pb.UploadStep.RENEW,
  add: pb.UploadStep.ADD,
  fetch: pb.UploadStep.FETCH,
  drop: pb.UploadStep.DROP,
} as const;

export function fromPiece({ upload, piece, parts }: UploadPiece): pb.UploadPiece {
  return create(pb.UploadPieceSchema, { upload: BigInt(upload), piece, parts: [...parts] });
}

export function fromDrop(upload: number): pb.DropUpload {
  return create(pb.DropUploadSchema, { upload: BigInt(upload) });
}

export function fromUploadRequest(request: Extract<ShardRequest, { kind: "upload" }>): pb.UploadRequest {
  return create(pb.UploadRequestSchema, {
    upload: BigInt(request.upload),
    step: STEP[request.step],
    piece: request.piece,
    parts: [...request.parts],
    expectedBytes: BigInt(request.expectedBytes),
  });
}

export function fromUploadResponse(response: Extract<ShardResponse, { kind: "upload" }>): pb.UploadResponse {
  return create(pb.UploadResponseSchema, {
    pieces: response.pieces,
    pieceBytesMax: BigInt(response.pieceBytesMax),
    timeoutMs: BigInt(response.timeoutMs),
    parts: [...response.parts],
    ...(response.refusal !== undefined && { refusal: fromText(response.refusal) }),
  });
}
