/**
 * Encodes and decodes the outcomes of transactions, and the reasons for refusals and aborts
 * (proto/khonsu/shard/v1/transaction.proto).
 */

import type { AbortReason, Outcome } from "@khonsu/2pc";
import type { ErrorCode } from "@khonsu/core";
import type { KeyRange } from "@khonsu/core/isolation";
import type { Refusal } from "../shard/refusal.ts";
import type { Commitment } from "../shard/transaction.ts";
import {
  type Codec,
  constant,
  empty,
  enumeration,
  type Field,
  nested,
  oneOf,
  optional,
  presentUint,
  record,
  single,
  string,
  uint,
  uint32,
} from "./codec.ts";
import { key, malformed, presentTimestamp, text } from "./fields.ts";
import { commitment, range, transactionId } from "./transaction-codec.ts";

type Refused<K extends Refusal["kind"]> = Extract<Refusal, { kind: K }>;
type Reason<K extends AbortReason<Refusal>["kind"]> = Extract<AbortReason<Refusal>, { kind: K }>;

/** A code that merging rows can give. Later versions may have others, so only its form is checked. */
const CODE = /^KHONSU_[A-Z_]{1,64}$/;

const errorCode: Field<ErrorCode> = {
  ...string(2),
  absent: undefined,
  isRequired: true,
  read: (reader) => {
    const code = reader.string();
    if (!CODE.test(code)) throw malformed(`an error code is ${JSON.stringify(code)}`);
    return code as ErrorCode;
  },
};

const keyConflict = key(1);
const rangeConflict = nested(2, range);

/** The lock that another transaction holds: a key or a range. */
const obstacle: Field<string | KeyRange> = {
  numbers: [1, 2],
  absent: undefined,
  isRequired: true,
  write: (writer, value) => {
    if (typeof value === "string") keyConflict.write(writer, value);
    else rangeConflict.write(writer, value);
  },
  read: (reader, _, number) =>
    number === 1
      ? keyConflict.read(reader, "", number)
      : rangeConflict.read(reader, undefined as unknown as KeyRange, number),
};

const conflict: Codec<Refused<"conflict">> = record("a conflict", {
  kind: constant("conflict"),
  conflict: enumeration(1, [undefined, "write-write", "read-write", "phantom", "version"]),
  key: key(2),
  committedAt: uint(3),
  clock: uint(4),
});

const busy: Codec<Refused<"busy">> = record("a busy key", {
  kind: constant("busy"),
  key: obstacle,
  holder: nested(3, transactionId),
});

const unmergeable: Codec<Refused<"unmergeable">> = record("rows that do not fit", {
  kind: constant("unmergeable"),
  key: key(1),
  code: errorCode,
  index: optional(text(3)),
  value: optional(text(4)),
});

export const refusal: Codec<Refusal> = oneOf<Refusal>("a refusal", {
  conflict: nested(1, conflict),
  busy: nested(2, busy),
  "snapshot-too-old": single("snapshot-too-old", "floor", presentTimestamp(3)),
  "timestamp-limit": empty(4, "timestamp-limit"),
  unmergeable: nested(5, unmergeable),
  moved: empty(6, "moved"),
  "upload-missing": empty(7, "upload-missing"),
});

const no = { participant: uint32(1), reason: nested(2, refusal) };
const vote: Codec<Reason<"vote">> = record("a vote", { kind: constant("vote"), ...no });
const refused: Codec<Reason<"refused">> = record("a refused request", { kind: constant("refused"), ...no });

const expiredParticipant: Field<number> = { ...presentUint(3), read: (reader) => reader.uint32() };

export const abortReason: Codec<AbortReason<Refusal>> = oneOf<AbortReason<Refusal>>("an abort", {
  vote: nested(1, vote),
  refused: nested(2, refused),
  expired: single("expired", "participant", expiredParticipant),
  timeout: empty(4, "timeout"),
  cancelled: empty(5, "cancelled"),
  recovery: empty(6, "recovery"),
});

export type ShardOutcome = Outcome<Commitment, Refusal>;

/** Hand-written, because most outcomes are commits. */
const committed: Codec<Extract<ShardOutcome, { kind: "committed" }>> = {
  write: (writer, { value }) => commitment.write(writer, value),
  read: (reader) => ({ kind: "committed", value: commitment.read(reader) }),
};

export const outcome: Codec<ShardOutcome> = oneOf<ShardOutcome>("an outcome", {
  committed: nested(1, committed),
  aborted: single("aborted", "reason", nested(2, abortReason)),
  expired: empty(3, "expired"),
});
