/** The checks and conversions of the messages in proto/khonsu/shard/v1/transaction.proto. */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import { checkErrorCode, type Mutable, malformed, NO_ITEMS, writeText } from "../../protobuf/fields.ts";
import type { WireReader } from "../../protobuf/wire-reader.ts";
import type { WireWriter } from "../../protobuf/wire-writer.ts";
import { MERGE_VERSION, TABLES_VERSION } from "../../shard/feature-versions.ts";
import type { Refusal } from "../../shard/refusal.ts";
import {
  type Baseline,
  type RowsRead,
  type RowsStep,
  type ShardTransaction,
  versionOf,
  type Write,
} from "../../shard/transaction.ts";

// Each commit passes through these functions several times. They list the properties, which is faster than
// spreading them.

type TransactionMessage = Omit<ShardTransaction, "supportsTables"> & { readonly mergeVersion: number };

export function fromTransaction(transaction: ShardTransaction): TransactionMessage {
  const { isolation, snapshot, proposed, observed, reads, ranges, writes, readBack } = transaction;
  const { epoch, rows, uploads, guards, applyMs, takesDefaults, declaresKeys } = transaction;
  const mergeVersion = versionOf(transaction);
  return {
    isolation,
    snapshot,
    proposed,
    observed,
    reads,
    ranges,
    writes,
    readBack,
    mergeVersion,
    epoch,
    rows,
    uploads,
    guards,
    applyMs,
    takesDefaults,
    declaresKeys,
  };
}

export function toTransaction(message: TransactionMessage): ShardTransaction {
  const { isolation, snapshot, proposed, observed, reads, ranges, writes, readBack } = message;
  const { mergeVersion, epoch, rows, uploads, guards, applyMs, takesDefaults, declaresKeys } = message;
  if (mergeVersion < MERGE_VERSION || mergeVersion > TABLES_VERSION) throw otherMergeVersion(mergeVersion);
  const request: Mutable<ShardTransaction> = {
    isolation,
    snapshot,
    proposed,
    observed,
    reads,
    ranges,
    writes,
    readBack,
  };
  if (epoch !== undefined) request.epoch = epoch;
  if (rows !== undefined) request.rows = rows;
  if (uploads !== undefined) request.uploads = uploads;
  if (guards !== undefined) request.guards = guards;
  if (applyMs !== undefined) request.applyMs = applyMs;
  if (takesDefaults === true) request.takesDefaults = true;
  if (declaresKeys === true) request.declaresKeys = true;
  if (mergeVersion === TABLES_VERSION) request.supportsTables = true;
  checkTransaction(request);
  if (versionOf(request) !== mergeVersion) throw malformed(`a transaction has version ${mergeVersion}`);
  return request;
}

function otherMergeVersion(version: number): ClusterError {
  const text = `Cannot apply: the entry needs feature version ${version}, but this version knows only ${TABLES_VERSION}`;
  return new ClusterError("KHONSU_ENTRY_UNSUPPORTED", text);
}

function checkTransaction(transaction: ShardTransaction): void {
  const { isolation, reads, ranges, rows = NO_ITEMS, writes } = transaction;
  if (isolation !== "serializable" && reads.length + ranges.length + rows.length > 0) {
    throw malformed(`reads under ${isolation}`);
  }
  if (isolation === "read-committed" && writes.some(isBasedOnSnapshot)) {
    throw malformed("a baseline at a snapshot under read-committed");
  }
  const { uploads = NO_ITEMS } = transaction;
  if (uploads.length > 1 && new Set(uploads.map(({ id }) => id)).size < uploads.length) {
    throw malformed("a transaction refers to an upload twice");
  }
}

function isBasedOnSnapshot({ baseline, operation }: Write): boolean {
  if (baseline === "snapshot" || operation.kind !== "rows") return baseline === "snapshot";
  return operation.steps.some((step) => step.baseline === "snapshot");
}

/** A baseline takes two fields: a version, and whether it is the one at the snapshot. */
type WithBaseline<T> = Omit<T, "baseline"> & {
  readonly baseline: CommitTimestamp | undefined;
  readonly isSinceSnapshot: boolean;
};

function baselineOf({ baseline, isSinceSnapshot }: WithBaseline<unknown>): Baseline {
  if (isSinceSnapshot && baseline !== undefined) throw malformed("a write has two baselines");
  return isSinceSnapshot ? "snapshot" : baseline;
}

export function fromWrite(write: Write): WithBaseline<Write> {
  const { key, operation, onConflict, mergeBy, isConditional, definition } = write;
  const isSinceSnapshot = write.baseline === "snapshot";
  const baseline = isSinceSnapshot ? undefined : write.baseline;
  return { key, operation, onConflict, baseline, mergeBy, isConditional, isSinceSnapshot, definition };
}

export function toWrite(message: WithBaseline<Write>): Write {
  const { key, operation, onConflict, mergeBy, isConditional, definition } = message;
  if (isConditional && message.baseline === undefined)
    throw malformed(`a conditional write of ${key} has no version`);
  const write: Write = { key, operation, onConflict, baseline: baselineOf(message), mergeBy, isConditional };
  return definition === undefined ? write : { ...write, definition };
}

export function fromRowsStep(step: RowsStep): WithBaseline<RowsStep> {
  const { put, deleted, onConflict, isReadBack, isPartial, isNew } = step;
  const isSinceSnapshot = step.baseline === "snapshot";
  const baseline = isSinceSnapshot ? undefined : step.baseline;
  return { put, deleted, onConflict, baseline, isSinceSnapshot, isReadBack, isPartial, isNew };
}

export function toRowsStep(message: WithBaseline<RowsStep>): RowsStep {
  const { put, deleted, onConflict, isReadBack, isPartial, isNew } = message;
  if (put === undefined && deleted === undefined) throw malformed("a step has no rows");
  return { put, deleted, onConflict, isReadBack, baseline: baselineOf(message), isPartial, isNew };
}

export function checkRowsRead(read: RowsRead): RowsRead {
  if (read.rows.length === 0 && read.query === undefined) throw malformed("no rows were read");
  return read;
}

/** Each key has exactly one encoding. */
export function writeRowKey(writer: WireWriter, value: KeyValue): void {
  if (typeof value === "string") writeText(writer, 1, value);
  else if (typeof value === "boolean") writer.presentUint(6, value ? 1 : 0);
  else if (typeof value === "bigint") writer.presentString(5, String(value));
  else if (!Number.isSafeInteger(value)) writer.presentBytes(4, toFloatBytes(value));
  else if (value < 0) writer.presentUint(3, -value);
  else writer.presentUint(2, value);
}

export function readRowKey(reader: WireReader): KeyValue {
  const value = rowKeyIn(reader, reader.field());
  if (reader.field() !== 0) throw reader.malformed("a row has two keys");
  return value;
}

function rowKeyIn(reader: WireReader, field: number): KeyValue {
  switch (field) {
    case 1:
      return reader.string();
    case 2:
      return reader.uint();
    case 3:
      return canonical(-reader.uint(), (value) => value < 0);
    case 4:
      return canonical(fromFloatBytes(reader.bytes()), (value) => !Number.isSafeInteger(value));
    case 5:
      return toBigint(reader.string());
    case 6:
      return reader.bool();
    default:
      throw reader.unsupported(`a row key has field ${field}`);
  }
}

function canonical<T extends KeyValue>(value: T, isRight: (value: T) => boolean): T {
  if (!isRight(value)) throw malformed(`a row key is ${value}`);
  return value;
}

function toBigint(digits: string): bigint {
  if (!/^-?[1-9]\d{0,80}$/.test(digits)) throw malformed("a row key is not an integer");
  return canonical(BigInt(digits), (value) => !Number.isSafeInteger(Number(value)));
}

function toFloatBytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, value, true);
  return bytes;
}

function fromFloatBytes(bytes: Uint8Array): number {
  if (bytes.length !== 8) throw malformed(`a row key has ${bytes.length} bytes`);
  return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0, true);
}

type Busy = Extract<Refusal, { kind: "busy" }>;
type Unmergeable = Extract<Refusal, { kind: "unmergeable" }>;

interface BusyMessage {
  readonly kind: "busy";
  readonly held:
    | { readonly kind: "key"; readonly key: string }
    | { readonly kind: "range"; readonly range: KeyRange };
  readonly holder: TransactionId;
}

export function fromBusy({ kind, key, holder }: Busy): BusyMessage {
  return {
    kind,
    held: typeof key === "string" ? { kind: "key", key } : { kind: "range", range: key },
    holder,
  };
}

export function toBusy({ kind, held, holder }: BusyMessage): Busy {
  return { kind, key: held.kind === "key" ? held.key : held.range, holder };
}

export function checkUnmergeable(
  refusal: Omit<Unmergeable, "code"> & { readonly code: string },
): Unmergeable {
  checkErrorCode(refusal.code);
  return refusal as Unmergeable;
}
