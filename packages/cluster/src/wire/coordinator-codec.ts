/**
 * Encodes and decodes the requests of a client to the node that coordinates its transaction, and the results
 * (proto/khonsu/shard/v1/coordinator.proto). They are the calls of `CommitCoordinator`.
 */

import type { TransactionId } from "@khonsu/2pc";
import type { CommitResult } from "../ports/shard-access.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import {
  type Codec,
  empty,
  type Field,
  nested,
  oneOf,
  record,
  uint32s,
  writeNested,
  writeWithRows,
} from "./codec.ts";
import { decodeSent, encode, itself, malformed, once, rising } from "./fields.ts";
import { outcome } from "./outcome-codec.ts";
import { transaction, transactionId } from "./transaction-codec.ts";

/** @internal */
export type CoordinatorRequest =
  | {
      readonly kind: "commit";
      readonly id: TransactionId;
      /** By participant, including home. */
      readonly requests: ReadonlyMap<number, ShardTransaction>;
    }
  | {
      readonly kind: "recover";
      readonly id: TransactionId;
      /** In ascending order, including home. */
      readonly participants: readonly number[];
    };

/**
 * Equal requests give equal bytes. @throws RangeError for keys or column names that are not well-formed
 * strings
 * @internal
 */
export function encodeCoordinatorRequest(value: CoordinatorRequest): Uint8Array {
  return encode(request, value);
}

/**
 * Decodes a request. Byte arrays in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a request that this version knows, or
 * home is not a participant; nothing else
 * @internal
 */
export function decodeCoordinatorRequest(bytes: Uint8Array): CoordinatorRequest {
  return decodeSent("a coordinator's request", request, bytes);
}

/** @internal */
export function encodeCommitResult(value: CommitResult): Uint8Array {
  return encode(result, value);
}

/**
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED` if the bytes are not a result that this version knows;
 * nothing else
 * @internal
 */
export function decodeCommitResult(bytes: Uint8Array): CommitResult {
  return decodeSent("a coordinator's response", result, bytes);
}

const decided = nested(1, outcome) as Field<CommitResult>;

const result: Codec<CommitResult> = oneOf<CommitResult>("a response", {
  committed: decided,
  aborted: decided,
  expired: decided,
  inDoubt: empty(2, "inDoubt"),
});

interface Part {
  readonly shard: number;
  readonly request: ShardTransaction;
}

// The request codecs are hand-written, because every client commit uses them.

const part: Codec<Part> = {
  write: (writer, { shard, request }) => {
    writer.uint(1, shard);
    writeWithRows(writer, 2, transaction, request);
  },
  read: (reader) => {
    let seen = 0;
    let shard = 0;
    let request: ShardTransaction | undefined;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "a part");
      if (field === 1) shard = reader.uint32();
      else if (field === 2) request = reader.nested(transaction.read);
      else throw reader.unsupported(`a part has field ${field}`);
    }
    if (request === undefined) throw malformed("a part has no transaction");
    return { shard, request };
  },
};

const parts: Codec<ReadonlyMap<number, ShardTransaction>> = {
  write: (writer, requests) => {
    const shards = requests.size === 1 ? requests.keys() : [...requests.keys()].sort((a, b) => a - b);
    for (const shard of shards) writeWithRows(writer, 1, part, { shard, request: requests.get(shard)! });
  },
  read: (reader) => {
    const requests = new Map<number, ShardTransaction>();
    let last = -1;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field !== 1) throw reader.unsupported(`a commit has field ${field}`);
      const { shard, request } = reader.nested(part.read);
      if (shard <= last) throw malformed("participants are not ascending");
      last = shard;
      requests.set(shard, request);
    }
    return requests;
  },
};

const recovery = record<{ participants: readonly number[] }>("a recovery", { participants: uint32s(1) });

const request: Codec<CoordinatorRequest> = {
  write: (writer, value) => {
    writeNested(writer, 1, transactionId, value.id);
    if (value.kind === "commit") writeWithRows(writer, 2, parts, value.requests);
    else writeNested(writer, 3, recovery, value);
  },
  read: (reader) => {
    let seen = 0;
    let id: TransactionId | undefined;
    let requests: ReadonlyMap<number, ShardTransaction> | undefined;
    let participants: readonly number[] | undefined;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "a request");
      if (field === 1) id = reader.nested(transactionId.read);
      else if (field === 2) requests = reader.nested(parts.read);
      else if (field === 3) participants = reader.nested(recovery.read).participants;
      else throw reader.unsupported(`a request has field ${field}`);
    }
    if (id === undefined) throw malformed("a request has no id");
    if (requests !== undefined && participants !== undefined) throw malformed("a request has two kinds");
    if (requests?.has(id.home)) return { kind: "commit", id, requests };
    if (!participants?.includes(id.home)) throw malformed("home is not a participant");
    return { kind: "recover", id, participants: rising(participants, itself, "participants") };
  },
};
