/**
 * Encodes the responses of a shard with the code generated from `proto/`. The tests compare the bytes with
 * those of `src/wire`.
 */
import { create } from "@bufbuild/protobuf";
import type { RescueFacts, ShardResponse } from "../../src/ports/messages.ts";
import type { ChangedKey, ChangeSet } from "../../src/shard/changes.ts";
import type { RangeResult, ReadEntry } from "../../src/shard/read.ts";
import type { ShardValue } from "../../src/shard/shard-value.ts";
import type { ShardStatus } from "../../src/shard/state-machine.ts";
import type { FoundRows } from "../../src/shard/tables/table-queries.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import * as pb from "../gen/khonsu/shard/v1/request_pb.ts";
import { fromLayout, fromMigrationState } from "./migration-codec.ts";
import { fromOutcome, fromRefusal } from "./outcome-codec.ts";
import { fromCommitment, fromId, fromRange, fromRead, fromRowsChange } from "./transaction-codec.ts";
import { fromUploadResponse } from "./upload-codec.ts";

type Kind<K extends ShardResponse["kind"]> = Extract<ShardResponse, { kind: K }>;

export function fromResponse(response: ShardResponse): pb.ShardResponse["response"] {
  switch (response.kind) {
    case "status": {
      const fields = { clock: BigInt(response.clock), status: fromStatus(response.status) };
      return { case: "status", value: create(pb.StatusResponseSchema, fields) };
    }
    case "read":
      return { case: "read", value: fromRows(response) };
    case "snapshot-too-old":
      return { case: "snapshotTooOld", value: BigInt(response.floor) };
    case "changes": {
      const fields = { commits: response.commits.map(fromChangeSet), upTo: BigInt(response.upTo) };
      return { case: "changes", value: create(pb.ChangesResponseSchema, fields) };
    }
    case "identities": {
      const fields = { identities: response.identities.map(fromRead) };
      return { case: "identities", value: create(pb.IdentitiesResponseSchema, fields) };
    }
    case "valid":
      return {
        case: "valid",
        value: create(pb.ValidSchema, response.clock === undefined ? {} : { clock: BigInt(response.clock) }),
      };
    case "outdated":
      return { case: "outdated", value: BigInt(response.clock) };
    case "unavailable":
      return { case: "unavailable", value: response.message.toWellFormed() };
    case "clock-skew":
      return { case: "clockSkew", value: BigInt(response.clock) };
    case "reach": {
      const fields = {
        upTo: BigInt(response.upTo),
        ageMs: BigInt(response.ageMs),
        takenUpTo: BigInt(response.takenUpTo ?? 0),
        ...(response.rescue && { rescue: fromRescueFacts(response.rescue) }),
      };
      return { case: "reach", value: create(pb.ReachResponseSchema, fields) };
    }
    case "turn":
      return { case: "turn", value: create(pb.LockResponseSchema, { granted: response.isGranted }) };
    case "moved":
      return { case: "moved", value: fromLayout(response.layout) };
    case "migrationState": {
      const fields = { epoch: response.epoch, state: fromMigrationState(response.state) };
      const message = create(pb.MigrationResponseSchema, fields);
      if (response.digest !== undefined) message.digest = response.digest;
      return { case: "migrationState", value: message };
    }
    case "upload":
      return { case: "upload", value: fromUploadResponse(response) };
    case "featureVersion":
      return {
        case: "featureVersion",
        value: create(pb.FeatureVersionResponseSchema, { version: BigInt(response.version) }),
      };
  }
}

function fromStatus(status: ShardStatus): pb.StatusResponse["status"] {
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

function fromRows({ at, isNewest, entries, ranges, rows = [] }: Kind<"read">): pb.ReadResponse {
  return create(pb.ReadResponseSchema, {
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

function fromRescueFacts({ clock, hasMajority, outcomes, prepared, shared }: RescueFacts): pb.RescueFacts {
  const { ABORTED, COMMITTED, EXPIRED } = pb.KnownOutcome_Kind;
  return create(pb.RescueFactsSchema, {
    clock: BigInt(clock),
    hasMajority,
    prepared: prepared.map(({ id, keys, participants, timestamp }) => ({
      id: fromId(id),
      timestamp: BigInt(timestamp),
      participants: [...participants],
      keys: keys.map(fromText),
    })),
    outcomes: outcomes.map(({ id, kind, timestamp }) => ({
      id: fromId(id),
      kind: { committed: COMMITTED, aborted: ABORTED, expired: EXPIRED }[kind],
      timestamp: BigInt(timestamp),
    })),
    shared: shared.map(({ commits, knownFrom, shard }) => ({
      shard,
      knownFrom: BigInt(knownFrom),
      commits: commits.map(BigInt),
    })),
  });
}
