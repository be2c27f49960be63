/**
 * The part of a transaction that a shard certifies. It is self-contained, so that certification and recovery
 * need only the log (docs/internals/spec/transactions.md, TX-2). Values are Arrow IPC bytes, which are
 * decoded only to merge rows. Single rows may be change records.
 */
import type { IsolationLevel } from "@khonsu/core";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { isChangeWithSetNull, isStrictChange, isTextWithSetNull } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { RowList } from "../values/row-list.ts";
import {
  DECLARED_KEYS_VERSION,
  DEFAULTS_VERSION,
  GUARDS_VERSION,
  MERGE_VERSION,
  MIXED_ROWS_VERSION,
  NESTED_RECORDS_VERSION,
  NULLABILITY_VERSION,
  OWN_KEY_VERSION,
  PARTIAL_RECORDS_VERSION,
  RECORDS_VERSION,
  ROWS_VERSION,
  SET_NULL_VERSION,
  SHORT_SCHEMA_VERSION,
  TABLES_VERSION,
} from "./feature-versions.ts";
import type { RowsChange } from "./rows-change.ts";

/** The version of a key: its commit timestamp, or 0 if there is none. A deletion is a version too. */
export type VersionIdentity = CommitTimestamp;

export interface PointRead {
  readonly key: string;
  readonly version: VersionIdentity;
}

/** Rows of a table that were read by a key column, whether or not they exist. */
export interface RowsRead {
  /** The key of the table. */
  readonly key: string;
  readonly keyColumn: string;
  /** No duplicates. At least one, unless there is a query. */
  readonly rows: readonly KeyValue[];
  /**
   * From `TABLES_VERSION` on. A result of `encodeQuery` reads an index range. The empty string reads the
   * definition of the table, and `rows` if there are any.
   */
  readonly query?: string | undefined;
  /** Whether only the number of rows in the range is wanted. */
  readonly isCountOnly?: boolean | undefined;
  /**
   * With a query: asks for the rows that differ from this version, in place of its range. 0 for no version.
   */
  readonly changedSince?: number | undefined;
  /** From `RECORDS_VERSION` on, and only in a read: whether the response may be a `RowList`. */
  readonly takesRecords?: boolean | undefined;
  /** From `SHORT_SCHEMA_VERSION` on: whether that may have a short schema. */
  readonly takesShortSchema?: boolean | undefined;
  /** From `NESTED_RECORDS_VERSION` on: whether it may be a nested record. */
  readonly takesNestedRecords?: boolean | undefined;
}

/** Rows to add to the value of the key. */
export interface MergeStep {
  /** A result of `encodeBatches`. */
  readonly rows: Uint8Array;
  /** Rows with an equal value in this column are replaced. Undefined: all rows are added. */
  readonly keyColumn: string | undefined;
  /** With `rows`, a result of `encodeTableChange`: the step changes the definition and adds no rows. */
  readonly change?: string | undefined;
  /** Whether the rows may lack columns of the table, as those of a row type may (TB-3). */
  readonly isPartial?: boolean | undefined;
  /** From `OWN_KEY_VERSION` on: `keyColumn` applies only if the table has no key of its own (TX-44). */
  readonly isDefaultKey?: boolean | undefined;
  /** From `MIXED_ROWS_VERSION` on: the rows belong to the previous step, but have other columns (TX-58). */
  readonly isContinued?: boolean | undefined;
}

/** Rows of a table that are changed in one way. Their conflicts are resolved row by row. */
export interface RowsStep extends Omit<RowsChange, "keyColumn" | "origin"> {
  readonly onConflict: NamedResolution;
  readonly baseline: Baseline;
  /** Whether the transaction has read the rows after it wrote them. */
  readonly isReadBack: boolean;
  /** As in `MergeStep`. */
  readonly isPartial?: boolean | undefined;
  /** Whether the transaction has deleted the rows before, so that columns which they lack become null. */
  readonly isNew?: boolean | undefined;
}

export type KeyOperation =
  /** `further` is never encoded: a shard sets it to the uploaded parts that follow `value` (UP-7). */
  | { readonly kind: "put"; readonly value: Uint8Array; readonly further?: readonly Uint8Array[] }
  | { readonly kind: "delete" }
  /** Appends and upserts in this order, at least one. They can be ordered after any other write. */
  | { readonly kind: "merge"; readonly steps: readonly MergeStep[] }
  /** Conflicts like a write, but keeps the value of the key. */
  | { readonly kind: "ensure" }
  /** Individual rows, identified by a key column, in at least one step. No row is in two steps. */
  | {
      readonly kind: "rows";
      readonly keyColumn: string;
      readonly steps: readonly RowsStep[];
      /** As in `MergeStep`. */
      readonly isDefaultKey?: boolean | undefined;
      /** From `MIXED_ROWS_VERSION` on: an empty batch with the columns that an absent table gets (TX-58). */
      readonly columns?: Uint8Array | undefined;
    };

/** The resolutions that a shard applies itself. The client calls resolver functions. */
export type NamedResolution = "fail" | "ignore" | "replace" | "append";

/** How `append` finds the rows to replace when it resolves the conflict of a put. */
export interface MergeBy {
  readonly keyColumn: string;
  /** Whether a missing column is an error. Otherwise all rows are added if one side lacks it. */
  readonly isRequired: boolean;
  /** As in `MergeStep`. */
  readonly isDefaultKey?: boolean | undefined;
}

/**
 * The version that a write replaces. "snapshot" is the version at the transaction's snapshot, so any newer
 * one conflicts. Undefined is the version at the time of the commit, so nothing conflicts.
 */
export type Baseline = VersionIdentity | "snapshot" | undefined;

export interface Write {
  readonly key: string;
  readonly operation: KeyOperation;
  readonly onConflict: NamedResolution;
  readonly baseline: Baseline;
  /** For a put that `append` resolves. Undefined: all rows are added. */
  readonly mergeBy: MergeBy | undefined;
  /** Compare-and-set: the committed version must be `baseline`, regardless of the resolution. */
  readonly isConditional: boolean;
  /** For a put: the definition that the table gets, or "" for none. Undefined: it keeps its own (TB-2). */
  readonly definition?: string | undefined;
}

/** The rules by which rows are combined. */
export interface ChangeMode {
  /** The feature version of the shard. */
  readonly version: number;
  /** Whether the shard is about to vote. Rows that it has accepted before are never refused (TX-40). */
  readonly isVote?: boolean;
}

/** Whether the shard may have to combine rows of the transaction with committed ones. */
export function mergesRows({ writes }: ShardTransaction): boolean {
  return writes.some(
    ({ onConflict, operation: { kind } }) => kind === "merge" || kind === "rows" || onConflict === "append",
  );
}

/** Whether the transaction has a part that only shards from `TABLES_VERSION` on support. */
function usesTables({ rows = [], uploads, writes }: ShardTransaction): boolean {
  if (uploads !== undefined) return true;
  const isNewStep = (step: Partial<MergeStep & RowsStep>) =>
    step.change !== undefined || step.isPartial || step.isNew;
  const isNewWrite = ({ definition, operation }: Write) =>
    definition !== undefined || ("steps" in operation && operation.steps.some(isNewStep));
  return rows.some(({ query, isCountOnly }) => query !== undefined || isCountOnly) || writes.some(isNewWrite);
}

/** Whether the write defines or alters a table that keeps its rows. @internal */
export function changesDefinition({ operation }: Write): boolean {
  return operation.kind === "merge" && operation.steps.some(({ change }) => change !== undefined);
}

/** The feature version that a shard needs before the transaction may enter its log. */
export function requiredVersion(transaction: ShardTransaction): number {
  const { applyMs, guards, writes } = transaction;
  if (transaction.declaresKeys === true) return DECLARED_KEYS_VERSION;
  if (transaction.takesDefaults === true) return DEFAULTS_VERSION;
  if (writes.some(definesSetNull)) return SET_NULL_VERSION;
  if (writes.some((write) => hasRows(write, RowList.isNested))) return NESTED_RECORDS_VERSION;
  if ((guards ?? applyMs) !== undefined) return GUARDS_VERSION;
  if (writes.some((write) => hasRows(write, RowList.isPartial))) return PARTIAL_RECORDS_VERSION;
  if (writes.some(hasMixedRows)) return MIXED_ROWS_VERSION;
  if (writes.some((write) => hasRows(write, RowList.hasShortSchema))) return SHORT_SCHEMA_VERSION;
  if (writes.some((write) => hasRows(write, RowList.isRecord))) return RECORDS_VERSION;
  if (writes.some(hasStrictChange)) return NULLABILITY_VERSION;
  return writes.some(hasDefaultKey) ? OWN_KEY_VERSION : versionOf(transaction);
}

/** Whether it is a row-level write with rows that pass the test. */
export function hasRows({ operation }: Write, test: (bytes: Uint8Array) => boolean): boolean {
  if (operation.kind !== "rows") return false;
  if (operation.columns !== undefined && test(operation.columns)) return true;
  return operation.steps.some(({ deleted, put }) => (put && test(put)) || (deleted && test(deleted)));
}

function definesSetNull({ definition, operation }: Write): boolean {
  if (isTextWithSetNull(definition)) return true;
  return (
    operation.kind === "merge" &&
    operation.steps.some(({ change }) => change !== undefined && isChangeWithSetNull(change))
  );
}

function hasMixedRows({ operation }: Write): boolean {
  if (operation.kind === "merge") return operation.steps.some(({ isContinued }) => isContinued === true);
  return operation.kind === "rows" && operation.columns !== undefined;
}

function hasDefaultKey({ mergeBy, operation }: Write): boolean {
  if (operation.kind === "merge") return operation.steps.some(({ isDefaultKey }) => isDefaultKey === true);
  return (operation.kind === "rows" ? operation : mergeBy)?.isDefaultKey === true;
}

/** The client has checked the version too, but its key may have moved to another shard since. */
function hasStrictChange({ operation }: Write): boolean {
  return (
    operation.kind === "merge" &&
    operation.steps.some(({ change }) => change !== undefined && isStrictChange(change))
  );
}

/**
 * The version in the encoding of the transaction. Its parts may need more than the shard has reported, if the
 * keys have migrated since they were read. The shard then switches.
 */
export function versionOf(transaction: ShardTransaction): number {
  const { supportsTables, rows, writes } = transaction;
  if (supportsTables === true || usesTables(transaction)) return TABLES_VERSION;
  return rows !== undefined || writes.some(({ operation }) => operation.kind === "rows")
    ? ROWS_VERSION
    : MERGE_VERSION;
}

/** Identifies the pieces that carry payloads of a transaction (docs/internals/spec/uploads.md). */
export interface UploadReference {
  readonly id: number;
  readonly pieces: number;
  /** The result of `hashOfUpload`. */
  readonly hash: number;
  /** The size of the pieces, from which clients and coordinators estimate the duration of the commit. */
  readonly bytes: number;
  /** The payloads that the parts belong to, in their order. Positions are those of `mapPayloads`. */
  readonly payloads: readonly { readonly position: number; readonly parts: number }[];
}

/** What the rules of tables have relied on in one table. It is certified at every isolation level (TB-23). */
export interface RuleGuard {
  readonly key: string;
  /** The result of `hashOfRules` for the definition under which the transaction has checked its writes. */
  readonly definition: number;
  /** The version of the table in which `ranges` were read. Undefined: the one at the snapshot. */
  readonly since?: VersionIdentity | undefined;
  /** Queries as in `RowsRead`, whose results must be unchanged. */
  readonly ranges: readonly string[];
  /** Queries for values of unique indexes, each of which must find a row. */
  readonly parents: readonly string[];
}

export interface ShardTransaction {
  readonly isolation: IsolationLevel;
  /** At or below every read. Under read committed, the time at which the transaction began. */
  readonly snapshot: CommitTimestamp;
  /** The hybrid clock of the node that proposes the transaction. */
  readonly proposed: CommitTimestamp;
  /** The largest timestamp that the transaction or its session has seen. */
  readonly observed: CommitTimestamp;
  /** Sorted by key, without duplicates. Empty unless serializable. */
  readonly reads: readonly PointRead[];
  /** Ranges that were read at `snapshot`. Empty unless serializable. */
  readonly ranges: readonly KeyRange[];
  /**
   * Individual rows that were read at `snapshot`. Undefined: none, which is always the case unless
   * serializable.
   */
  readonly rows?: readonly RowsRead[] | undefined;
  /** Sorted by key, without duplicates. */
  readonly writes: readonly Write[];
  /**
   * Keys that the transaction read after writing them, so that the writes are not blind. In ascending order.
   */
  readonly readBack: readonly string[];
  /** The shard epoch in the client's map (SH-1). Default: 0. */
  readonly epoch?: number | undefined;
  /** Whether the client knows that the shard has `TABLES_VERSION` and expects its rules. */
  readonly supportsTables?: boolean | undefined;
  /** The payloads that they carry are empty in `writes`. Undefined: none. */
  readonly uploads?: readonly UploadReference[] | undefined;
  /** From `GUARDS_VERSION` on. Sorted by key, without duplicates. Undefined: none. @internal */
  readonly guards?: readonly RuleGuard[] | undefined;
  /** UP-11, from `GUARDS_VERSION` on: the `uploadApplyMs` of all its shards. @internal */
  readonly applyMs?: number | undefined;
  /**
   * TB-30: new rows get the defaults of SQL. The leader sets it from `DEFAULTS_VERSION` on. It is part of the
   * transaction, so that one which is prepared during the switch keeps the rows that it has voted for.
   * @internal
   */
  readonly takesDefaults?: boolean | undefined;
  /** TB-34, from `DECLARED_KEYS_VERSION` on: no write may lose or create a working key. @internal */
  readonly declaresKeys?: boolean | undefined;
}

/** The content of a vote and of a commit decision. */
export interface Commitment {
  readonly timestamp: CommitTimestamp;
  /** Keys whose writes `ignore` dropped, in ascending order. */
  readonly ignored: readonly string[];
}

/** TX-8: combines the commitments of all participants. Associative, commutative and idempotent. @internal */
export function mergeCommitments(a: Commitment, b: Commitment): Commitment {
  const timestamp = Math.max(a.timestamp, b.timestamp) as CommitTimestamp;
  const ignored = [...new Set([...a.ignored, ...b.ignored])].sort(byCodeUnits);
  return { timestamp, ignored };
}

/** The order of keys, independent of the locale. */
export function byCodeUnits(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
