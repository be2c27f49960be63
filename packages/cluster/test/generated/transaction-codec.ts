/**
 * Encodes transactions with the code generated from `proto/`. The tests compare the bytes with those of
 * `src/wire`.
 */
import { create } from "@bufbuild/protobuf";
import type { TransactionId } from "@khonsu/2pc";
import type { IsolationLevel } from "@khonsu/core";
import type { KeyRange } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import type { RowsChange } from "../../src/shard/rows-change.ts";
import {
  type Commitment,
  type MergeBy,
  type NamedResolution,
  type Operation,
  type PointRead,
  type RowsRead,
  type RowsStep,
  type ShardTransaction,
  versionOf,
  type Write,
} from "../../src/shard/transaction.ts";
import { toBoundBytes } from "../../src/wire/fields.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import * as pb from "../gen/khonsu/shard/v1/transaction_pb.ts";

const ISOLATION: Readonly<Record<IsolationLevel, pb.Isolation>> = {
  "read-committed": pb.Isolation.READ_COMMITTED,
  "repeatable-read": pb.Isolation.REPEATABLE_READ,
  serializable: pb.Isolation.SERIALIZABLE,
};

const RESOLUTION: Readonly<Record<NamedResolution, pb.Resolution>> = {
  fail: pb.Resolution.FAIL,
  ignore: pb.Resolution.IGNORE,
  replace: pb.Resolution.REPLACE,
  append: pb.Resolution.APPEND,
};

export function fromId({ birth, random, home }: TransactionId): pb.TransactionId {
  return create(pb.TransactionIdSchema, { birth: BigInt(birth), random: BigInt(random), home });
}

export function fromCommitment({ timestamp, ignored }: Commitment): pb.Commitment {
  return create(pb.CommitmentSchema, { timestamp: BigInt(timestamp), ignored: ignored.map(fromText) });
}

export function fromRange({ low, high, isHighIncluded }: KeyRange): pb.KeyRange {
  const message = create(pb.KeyRangeSchema, { low: toBoundBytes(low), highIncluded: isHighIncluded });
  if (high !== undefined) message.high = toBoundBytes(high);
  return message;
}

export function fromTransaction(transaction: ShardTransaction): pb.Transaction {
  const { isolation, snapshot, proposed, observed, reads, ranges, rows, writes } = transaction;
  const { readBack, epoch } = transaction;
  return create(pb.TransactionSchema, {
    isolation: ISOLATION[isolation],
    snapshot: BigInt(snapshot),
    proposed: BigInt(proposed),
    observed: BigInt(observed),
    reads: reads.map(fromRead),
    ranges: ranges.map(fromRange),
    writes: writes.map(fromWrite),
    readBack: readBack.map(fromText),
    mergeVersion: versionOf(transaction),
    epoch: epoch ?? 0,
    rows: rows?.map(fromRowsRead) ?? [],
  });
}

export function fromRowsRead({ key, keyColumn, rows }: RowsRead): pb.RowsRead {
  const fields = { key: fromText(key), keyColumn: fromText(keyColumn) };
  return create(pb.RowsReadSchema, {
    ...fields,
    rows: rows.map((row) => create(pb.RowKeySchema, { value: fromKeyValue(row) })),
  });
}

function fromKeyValue(value: KeyValue): pb.RowKey["value"] {
  if (typeof value === "string") return { case: "text", value: fromText(value) };
  if (typeof value === "boolean") return { case: "flag", value };
  if (typeof value === "bigint") return { case: "digits", value: fromText(String(value)) };
  if (Number.isSafeInteger(value)) {
    return { case: value < 0 ? "negative" : "positive", value: BigInt(Math.abs(value)) };
  }
  return { case: "float", value: new Uint8Array(Float64Array.of(value).buffer) };
}

export function fromRead({ key, version }: PointRead): pb.PointRead {
  return create(pb.PointReadSchema, { key: fromText(key), version: BigInt(version) });
}

export function fromWrite({ key, operation, onConflict, baseline, mergeBy, isConditional }: Write): pb.Write {
  const message = create(pb.WriteSchema, {
    key: fromText(key),
    operation: fromOperation(operation),
    onConflict: RESOLUTION[onConflict],
    conditional: isConditional,
  });
  if (baseline === "snapshot") message.sinceSnapshot = true;
  else if (baseline !== undefined) message.baseline = BigInt(baseline);
  if (mergeBy !== undefined) message.mergeBy = fromMergeBy(mergeBy);
  return message;
}

function fromOperation(operation: Operation): pb.Write["operation"] {
  switch (operation.kind) {
    case "put":
      return { case: "put", value: operation.value };
    case "delete":
      return { case: "delete", value: create(pb.DeleteSchema) };
    case "ensure":
      return { case: "ensure", value: create(pb.EnsureSchema) };
    case "merge": {
      const steps = operation.steps.map(({ rows, keyColumn }) => {
        const step = create(pb.MergeStepSchema, { rows });
        if (keyColumn !== undefined) step.keyColumn = fromText(keyColumn);
        return step;
      });
      return { case: "merge", value: create(pb.MergeSchema, { steps }) };
    }
    case "rows": {
      const { keyColumn, steps } = operation;
      const fields = { keyColumn: fromText(keyColumn), steps: steps.map(fromRowsStep) };
      return { case: "rows", value: create(pb.ChangeRowsSchema, fields) };
    }
  }
}

function fromRowsStep({ baseline, deleted, isReadBack, onConflict, put }: RowsStep): pb.RowsStep {
  const message = create(pb.RowsStepSchema, { onConflict: RESOLUTION[onConflict], readBack: isReadBack });
  if (put !== undefined) message.put = put;
  if (deleted !== undefined) message.deleted = deleted;
  if (baseline === "snapshot") message.sinceSnapshot = true;
  else if (baseline !== undefined) message.baseline = BigInt(baseline);
  return message;
}

export function fromRowsChange({ deleted, keyColumn, put }: RowsChange): pb.RowsChange {
  const message = create(pb.RowsChangeSchema, { keyColumn: fromText(keyColumn) });
  if (put !== undefined) message.put = put;
  if (deleted !== undefined) message.deleted = deleted;
  return message;
}

function fromMergeBy({ keyColumn, isRequired }: MergeBy): pb.MergeBy {
  return create(pb.MergeBySchema, { keyColumn: fromText(keyColumn), required: isRequired });
}
