/**
 * Encodes the requests to a shard with the code generated from `proto/`. The tests compare the bytes with
 * those of `src/wire`.
 */
import { create, toBinary } from "@bufbuild/protobuf";
import type { CommitRequest, ReadTime, ShardRequest, ShardResponse } from "../../src/ports/messages.ts";
import type { RangeRequest } from "../../src/shard/read.ts";
import type { Validation } from "../../src/shard/validate.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import { EntrySchema } from "../gen/khonsu/shard/v1/entry_pb.ts";
import * as pb from "../gen/khonsu/shard/v1/request_pb.ts";
import { fromCommand } from "./command-codec.ts";
import { fromResponse } from "./response-codec.ts";
import { fromId, fromRange, fromRead, fromRowsRead } from "./transaction-codec.ts";
import { fromUploadRequest } from "./upload-codec.ts";

const TIME: Readonly<Record<ReadTime["kind"], pb.ReadTime>> = {
  exact: pb.ReadTime.EXACT,
  "at-least": pb.ReadTime.AT_LEAST,
  newest: pb.ReadTime.NEWEST,
};

/** @throws RangeError for keys or column names that are not well-formed strings */
export function encodeShardRequest(request: ShardRequest): Uint8Array {
  return toBinary(pb.ShardRequestSchema, create(pb.ShardRequestSchema, { request: fromRequest(request) }));
}

export function encodeShardResponse(response: ShardResponse): Uint8Array {
  return toBinary(
    pb.ShardResponseSchema,
    create(pb.ShardResponseSchema, { response: fromResponse(response) }),
  );
}

function fromRequest(request: ShardRequest): pb.ShardRequest["request"] {
  switch (request.kind) {
    case "commit":
      return fromCommitRequest(request.request);
    case "read": {
      const { time, isFresh, request: what, epoch = 0 } = request;
      const fields = {
        time: TIME[time.kind],
        timestamp: BigInt(time.timestamp),
        fresh: isFresh,
        keys: what.keys.map(fromText),
        ranges: what.ranges.map(fromRangeRequest),
        epoch,
        rows: what.rows?.map(fromRowsRead) ?? [],
        assumed: (what.assumed ?? []).map(({ id, committedAt = 0 }) => ({
          id: fromId(id),
          committedAt: BigInt(committedAt),
        })),
      };
      return { case: "read", value: create(pb.ReadRequestSchema, fields) };
    }
    case "identities": {
      const fields = { keys: request.keys.map(fromText), epoch: request.epoch ?? 0 };
      return { case: "identities", value: create(pb.IdentitiesRequestSchema, fields) };
    }
    case "reach": {
      const fields = {
        since: BigInt(request.since),
        cut: request.cut.map(BigInt),
        ...(request.rescue && { rescue: { ids: request.rescue.ids.map(fromId) } }),
        epoch: request.epoch ?? 0,
      };
      return { case: "reach", value: create(pb.ReachRequestSchema, fields) };
    }
    case "changes": {
      const message = create(pb.ChangesRequestSchema, {
        range: fromRange(request.range),
        epoch: request.epoch ?? 0,
        supportsTables: request.supportsTables ?? false,
      });
      if (request.after !== undefined) message.after = BigInt(request.after);
      if (request.toldFrom !== undefined) message.toldFrom = BigInt(request.toldFrom);
      return { case: "changes", value: message };
    }
    case "turn": {
      const { token, since, written, read } = request.request;
      const keys = { written: written.map(fromText), read: read.map(fromText) };
      const fields = { token: BigInt(token), since: BigInt(since), ...keys };
      return { case: "turn", value: create(pb.LockRequestSchema, fields) };
    }
    case "migration": {
      const { command, digest } = request;
      const message = create(pb.MigrationRequestSchema);
      if (command !== undefined) message.command = create(EntrySchema, { command: fromCommand(command) });
      if (digest !== undefined) message.digest = create(pb.DigestRequestSchema, digest);
      return { case: "migration", value: message };
    }
    case "upload":
      return { case: "upload", value: fromUploadRequest(request) };
    case "featureVersion": {
      const value = create(pb.FeatureVersionRequestSchema, { ofNode: request.isOfNode });
      if (request.epoch !== undefined) value.epoch = BigInt(request.epoch);
      if (request.atLeast !== undefined) value.atLeast = BigInt(request.atLeast);
      return { case: "featureVersion", value };
    }
    case "validate":
    case "awaitChange":
      return { case: request.kind, value: fromValidation(request.validation) };
  }
}

function fromCommitRequest(request: CommitRequest): pb.ShardRequest["request"] {
  if (request.kind === "inquire") return { case: "inquire", value: fromId(request.id) };
  return { case: "command", value: create(EntrySchema, { command: fromCommand(request) }) };
}

function fromRangeRequest({ range, isReverse, limit, bytesMax }: RangeRequest): pb.RangeRequest {
  const fields = { range: fromRange(range), reverse: isReverse, limit, bytesMax: BigInt(bytesMax) };
  return create(pb.RangeRequestSchema, fields);
}

function fromValidation({ snapshot, reads, ranges, rows = [], epoch = 0 }: Validation): pb.Validation {
  const fields = {
    snapshot: BigInt(snapshot),
    reads: reads.map(fromRead),
    ranges: ranges.map(fromRange),
    epoch,
    rows: rows.map(fromRowsRead),
  };
  return create(pb.ValidationSchema, fields);
}
