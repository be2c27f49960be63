/**
 * Encodes and decodes the requests to a shard and its responses (proto/khonsu/shard/v1/request.proto). The
 * rows in them stay encoded.
 */

import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { AdvisoryLockRequest } from "../locks/advisory-locks.ts";
import type {
  CommitRequest,
  DigestRequest,
  ReadTime,
  ShardRequest,
  ShardResponse,
} from "../ports/messages.ts";
import type { MigrationCommand } from "../shard/command.ts";
import type { RangeRequest } from "../shard/read.ts";
import type { AssumedOutcome } from "../shard/rescue.ts";
import type { RowsRead } from "../shard/transaction.ts";
import type { Validation } from "../shard/validate.ts";
import {
  bool,
  type Codec,
  checked,
  constant,
  type Field,
  type Fields,
  list,
  nested,
  omitted,
  oneOf,
  optional,
  presentUint,
  record,
  single,
  uint,
  uint32,
  uints,
  writeNested,
} from "./codec.ts";
import { commandCodec } from "./command-codec.ts";
import {
  checkKey,
  decodeSent,
  encode,
  flag,
  keys,
  malformed,
  once,
  presentTimestamp,
  rising,
  writeTexts,
} from "./fields.ts";
import { assumedOutcome, rescueRequest } from "./rescue-codec.ts";
import { response } from "./response-codec.ts";
import { rowsRead, some } from "./row-codec.ts";
import { pointRead, range, transactionId } from "./transaction-codec.ts";
import { uploadRequest } from "./upload-codec.ts";

type Kind<K extends ShardRequest["kind"]> = Extract<ShardRequest, { kind: K }>;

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

export function encodeShardResponse(value: ShardResponse): Uint8Array {
  return encode(response, value);
}

/**
 * Decodes a response. Values in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a response that this version knows;
 * nothing else
 */
export function decodeShardResponse(bytes: Uint8Array): ShardResponse {
  return decodeSent("a shard's response", response, bytes);
}

const inquiry = nested(2, transactionId);
const entry = nested(1, commandCodec);

/** Two-phase commit: a log entry, or an inquiry, which bypasses the log. */
const commit: Field<CommitRequest> = {
  numbers: [1, 2],
  absent: undefined,
  write: (writer, request) => {
    if (request.kind === "inquire") inquiry.write(writer, request.id);
    else entry.write(writer, request);
  },
  read: (reader, _, number) => {
    if (number === 2) return { kind: "inquire", id: reader.nested(transactionId.read) };
    const command = reader.nested(commandCodec.read);
    switch (command.kind) {
      // Log entries that are not part of two-phase commit must not be proposed through this request.
      case "advance":
      case "floors":
      case "acknowledgements":
      case "give":
      case "withdraw":
      case "receive":
      case "take":
      case "forget":
      case "featureVersion":
      case "piece":
      case "dropUpload":
      case "build":
        throw malformed(`a request for ${command.kind}`);
      default:
        return command;
    }
  },
};

const rangeRequest: Codec<RangeRequest> = checked(
  record<RangeRequest>("a range", {
    range: nested(1, range),
    isReverse: bool(2),
    limit: uint32(3),
    bytesMax: uint(4),
    summariesFrom: omitted(optional(presentUint(5))),
  }),
  (value) => {
    if (value.limit < 1) throw malformed("a range is limited to no keys");
    return value;
  },
);

/** Indexed by enum value. */
const TIMES: readonly (ReadTime["kind"] | undefined)[] = [undefined, "exact", "at-least", "newest"];

/** Hand-written, because most requests are reads. */
const read: Codec<Kind<"read">> = {
  write: (writer, { time, isFresh, request, epoch }) => {
    writer.uint(1, TIMES.indexOf(time.kind));
    writer.uint(2, time.timestamp);
    writer.bool(3, isFresh);
    writeTexts(writer, 4, request.keys);
    for (const each of request.ranges) writeNested(writer, 5, rangeRequest, each);
    writer.uint(6, epoch ?? 0);
    for (const each of request.rows ?? []) writeNested(writer, 7, rowsRead, each);
    for (const each of request.assumed ?? []) writeNested(writer, 8, assumedOutcome, each);
  },
  read: (reader) => {
    let seen = 0;
    let time = 0;
    let timestamp = 0;
    let isFresh = false;
    let epoch = 0;
    const keys: string[] = [];
    const ranges: RangeRequest[] = [];
    const rows: RowsRead[] = [];
    let assumed: AssumedOutcome[] | undefined;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 4) keys.push(checkKey(reader.string()));
      else if (field === 5) ranges.push(reader.nested(rangeRequest.read));
      else if (field === 7) rows.push(reader.nested(rowsRead.read));
      else if (field === 8) {
        assumed ??= [];
        assumed.push(reader.nested(assumedOutcome.read));
      } else {
        seen = once(reader, seen, field, "a read");
        if (field === 1) time = reader.uint();
        else if (field === 2) timestamp = reader.uint();
        else if (field === 3) isFresh = reader.bool();
        else if (field === 6) epoch = reader.uint32();
        else throw reader.unsupported(`a read has field ${field}`);
      }
    }
    const kind = TIMES[time];
    if (kind === undefined) throw malformed(`the time of a read is ${time}`);
    const at = { kind, timestamp: timestamp as CommitTimestamp };
    if (assumed !== undefined && (kind !== "exact" || rows.length > 0))
      throw malformed("only keys and ranges at an exact timestamp can be read with assumed outcomes");
    const plain = rows.length === 0 ? { keys, ranges } : { keys, ranges, rows };
    const request = assumed === undefined ? plain : { keys, ranges, assumed };
    const message = { kind: "read", time: at, isFresh, request } as const;
    return epoch === 0 ? message : { ...message, epoch };
  },
};

const identities: Codec<Kind<"identities">> = record("identities", {
  kind: constant("identities"),
  keys: keys(1),
  epoch: optional(uint32(2)),
} as Fields<Kind<"identities">>);

const reach: Codec<Kind<"reach">> = record("a safe timestamp request", {
  kind: constant("reach"),
  since: uint(1),
  cut: uints(2),
  epoch: optional(uint32(3)),
  rescue: omitted(optional(nested(4, rescueRequest))),
} as Fields<Kind<"reach">>);

const changes: Codec<Kind<"changes">> = record("a request for changes", {
  kind: constant("changes"),
  after: optional(presentTimestamp(1)),
  range: nested(2, range),
  epoch: optional(uint32(3)),
  toldFrom: optional(presentTimestamp(4)),
  supportsTables: omitted(flag(5)),
} as Fields<Kind<"changes">>);

const validation: Codec<Validation> = checked(
  record<Validation>("a validation", {
    snapshot: uint(1),
    reads: list(2, pointRead),
    ranges: list(3, range),
    epoch: optional(uint32(4)),
    rows: some(list(5, rowsRead)),
  } as Fields<Validation>),
  (value) => {
    rising(value.reads, ({ key }) => key, "reads");
    return value;
  },
);

const turn: Codec<AdvisoryLockRequest> = record("an advisory lock request", {
  token: uint(1),
  since: uint(2),
  written: keys(3),
  read: keys(4),
});

const digest: Codec<DigestRequest> = record<DigestRequest>("a digest request", {
  migrationNumber: uint32(1),
});

const featureVersion: Codec<Kind<"featureVersion">> = record("a feature version request", {
  kind: constant("featureVersion"),
  isOfNode: bool(1),
  epoch: optional(presentUint(2)),
  atLeast: optional(presentUint(3)),
  isPassive: flag(4),
});

const migrationEntry = optional(nested(1, commandCodec));

const migration: Codec<Kind<"migration">> = record("a key migration step", {
  kind: constant("migration"),
  command: {
    ...migrationEntry,
    read: (reader) => {
      const command = reader.nested(commandCodec.read);
      switch (command.kind) {
        case "give":
        case "withdraw":
        case "receive":
        case "take":
        case "forget":
          return command;
        default:
          throw malformed(`a ${command.kind} is not a key migration step`);
      }
    },
  } as Field<MigrationCommand | undefined>,
  digest: optional(nested(2, digest)),
} as Fields<Kind<"migration">>);

const shardRequest: Codec<ShardRequest> = oneOf<ShardRequest>("a request", {
  commit: single("commit", "request", commit),
  read: nested(3, read),
  identities: nested(4, identities),
  validate: single("validate", "validation", nested(5, validation)),
  changes: nested(6, changes),
  awaitChange: single("awaitChange", "validation", nested(7, validation)),
  turn: single("turn", "request", nested(8, turn)),
  reach: nested(10, reach),
  migration: nested(11, migration),
  featureVersion: nested(12, featureVersion),
  upload: nested(20, uploadRequest),
});
