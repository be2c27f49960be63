/** Encodes and decodes the parts of requests and responses that only a rescue uses (TX-47). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type {
  KnownOutcome,
  PreparedSummary,
  RescueFacts,
  RescueRequest,
  SharedWith,
} from "../ports/messages.ts";
import type { AssumedOutcome } from "../shard/rescue.ts";
import {
  bool,
  type Codec,
  enumeration,
  list,
  nested,
  optional,
  record,
  uint,
  uint32,
  uint32s,
  uints,
} from "./codec.ts";
import { keys } from "./fields.ts";
import { transactionId } from "./transaction-codec.ts";

export const rescueRequest: Codec<RescueRequest> = record("a rescue request", {
  ids: list(1, transactionId),
});

export const assumedOutcome: Codec<AssumedOutcome> = record<AssumedOutcome>("an assumed outcome", {
  id: nested(1, transactionId),
  committedAt: optional(uint<CommitTimestamp>(2)),
});

const prepared: Codec<PreparedSummary> = record("a prepared transaction", {
  id: nested(1, transactionId),
  timestamp: uint(2),
  participants: uint32s(3),
  keys: keys(4),
});

const outcome: Codec<KnownOutcome> = record("a known outcome", {
  id: nested(1, transactionId),
  kind: enumeration(2, [undefined, "committed", "aborted", "expired"]),
  timestamp: uint(3),
});

const shared: Codec<SharedWith> = record("shared commits", {
  shard: uint32(1),
  knownFrom: uint(2),
  commits: uints(3),
});

export const rescueFacts: Codec<RescueFacts> = record("the facts for a rescue", {
  clock: uint(1),
  hasMajority: bool(2),
  prepared: list(3, prepared),
  outcomes: list(4, outcome),
  shared: list(5, shared),
});
