/**
 * Encodes the answers of a shard with the code generated from `proto/`. The tests compare the bytes with
 * those of `src/wire`.
 */
import { create } from "@bufbuild/protobuf";
import type { ShardAnswer } from "../../src/ports/messages.ts";
import type { ChangedKey, ChangeSet } from "../../src/shard/changes.ts";
import type { RangeResult, ReadEntry } from "../../src/shard/read.ts";
import type { ShardValue } from "../../src/shard/shard-value.ts";
import type { ShardStatus } from "../../src/shard/state-machine.ts";
import type { FoundRows } from "../../src/shard/tables/table-queries.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import * as pb from "../gen/khonsu/shard/v1/request_pb.ts";
import { fromOutcome, fromRefusal } from "./outcome-codec.ts";
import { fromLayout, fromShiftingState } from "./shift-codec.ts";
import { fromCommitment, fromRange, fromRead, fromRowsChange } from "./transaction-codec.ts";
import { fromUploadAnswer } from "./upload-codec.ts";

type Kind<K extends ShardAnswer["kind"]> = Extract<ShardAnswer, { kind: K }>;

export function fromAnswer(answer: ShardAnswer): pb.ShardAnswer["answer"] {
  switch (answer.kind) {
    case "status": {
      const fields = { clock: BigInt(answer.clock), status: fromStatus(answer.status) };
      return { case: "status", value: create(pb.StatusAnswerSchema, fields) };
    }
    case "read":
      return { case: "read", value: fromRows(answer) };
    case "snapshot-too-old":
      return { case: "snapshotTooOld", value: BigInt(answer.floor) };
    case "changes": {
      const fields = { commits: answer.commits.map(fromChangeSet), upTo: BigInt(answer.upTo) };
      return { case: "changes", value: create(pb.ChangesAnswerSchema, fields) };
    }
    case "identities": {
      const fields = { identities: answer.identities.map(fromRead) };
      return { case: "identities", value: create(pb.IdentitiesAnswerSchema, fields) };
    }
    case "valid":
      return {
        case: "valid",
        value: create(pb.ValidSchema, answer.clock === undefined ? {} : { clock: BigInt(answer.clock) }),
      };
    case "outdated":
      return { case: "outdated", value: BigInt(answer.clock) };
    case "unavailable":
      return { case: "unavailable", value: answer.message.toWellFormed() };
    case "clock-skew":
      return { case: "clockSkew", value: BigInt(answer.clock) };
    case "reach": {
      const fields = {
        upTo: BigInt(answer.upTo),
        ageMs: BigInt(answer.ageMs),
        takenUpTo: BigInt(answer.takenUpTo ?? 0),
      };
      return { case: "reach", value: create(pb.ReachAnswerSchema, fields) };
    }
    case "turn":
      return { case: "turn", value: create(pb.TurnAnswerSchema, { granted: answer.isGranted }) };
    case "moved":
      return { case: "moved", value: fromLayout(answer.layout) };
    case "shifting": {
      const fields = { edition: answer.edition, state: fromShiftingState(answer.state) };
      const message = create(pb.ShiftingAnswerSchema, fields);
      if (answer.digest !== undefined) message.digest = answer.digest;
      return { case: "shifting", value: message };
    }
    case "upload":
      return { case: "upload", value: fromUploadAnswer(answer) };
    case "rules":
      return {
        case: "rules",
        value: create(pb.RulesAnswerSchema, { version: BigInt(answer.version) }),
      };
  }
}

function fromStatus(status: ShardStatus): pb.StatusAnswer["status"] {
  switch (status.kind) {
    case "unknown":
      return { case: "unknown", value: create(pb.UnknownSchema) };
    case "prepared":
      return { case: "prepared", value: fromCommitment(status.value) };
    case "refused":
      return { case: "refused", value: fromRefusal(status.reason) };
    case "committed":
    case "aborted":
    case "expired":
      return { case: "outcome", value: fromOutcome(status) };
  }
}

function fromRows({ at, isNewest, entries, ranges, rows = [] }: Kind<"read">): pb.ReadAnswer {
  return create(pb.ReadAnswerSchema, {
    at: BigInt(at),
    newest: isNewest,
    entries: entries.map(fromReadEntry),
    ranges: ranges.map(fromRangeResult),
    rows: rows.map(fromFoundRows),
  });
}

function fromFoundRows({ found, key, since, version }: FoundRows): pb.FoundRows {
  const fields = { key: fromText(key), version: BigInt(version), since: BigInt(since) };
  const message = create(pb.FoundRowsSchema, fields);
  if (found !== undefined) message.found = found;
  return message;
}

function fromReadEntry({ key, version, value }: ReadEntry): pb.ReadEntry {
  const message = create(pb.ReadEntrySchema, { key: fromText(key), version: BigInt(version) });
  if (value !== undefined) message.value = fromValue(value);
  return message;
}

function fromRangeResult({ entries, covered, isCut }: RangeResult): pb.RangeResult {
  const fields = { entries: entries.map(fromReadEntry), covered: fromRange(covered), cut: isCut };
  return create(pb.RangeResultSchema, fields);
}

function fromChangeSet({ timestamp, changes }: ChangeSet): pb.ChangeSet {
  return create(pb.ChangeSetSchema, { timestamp: BigInt(timestamp), changes: changes.map(fromChangedKey) });
}

function fromChangedKey({ key, rows = [], value }: ChangedKey): pb.ChangedKey {
  const message = create(pb.ChangedKeySchema, { key: fromText(key), rows: rows.map(fromRowsChange) });
  if (value !== undefined) message.value = fromValue(value);
  return message;
}

function fromValue(value: ShardValue): pb.Value {
  return create(pb.ValueSchema, { chunks: [...value.rows()] });
}
