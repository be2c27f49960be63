/**
 * Reads of one applied state (TX-18 to TX-20). A read at a timestamp is served only if no transaction can
 * commit at or below it any more: the clock has reached the timestamp, and no transaction prepared at or
 * below it writes the data that is read.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds, formatTransactionId } from "@khonsu/2pc/internal";
import type { CommitTimestamp, KeyRange, Version } from "@khonsu/core/isolation";
import { isHiddenFrom, isPartitionKey, isTextWithPartitioning } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { RowList } from "../values/row-list.ts";
import { type HomeResponse, isHarmlessAt, isHarmlessToNewest } from "./blockers.ts";
import { readFootprint } from "./footprint.ts";
import { type AssumedOutcome, AssumedOutcomes } from "./rescue.ts";
import { unchangedSince } from "./row-conflicts.ts";
import { RowError } from "./row-error.ts";
import type { ShardMigration } from "./shard-migration.ts";
import type { Prepared, ShardStateMachine } from "./state-machine.ts";
import type { FoundRows } from "./tables/table-queries.ts";
import { findCells, findChanges, runTableQuery } from "./tables/table-queries.ts";
import { isListed, summaryOf, type ValueSummary } from "./tables/table-summary.ts";
import { listedDefinition } from "./tables/working-keys.ts";
import type { PointRead, RowsRead, ShardTransaction, VersionIdentity } from "./transaction.ts";
import type { ShardValue } from "./values/shard-value.ts";

/** Keys to read, ranges to scan from either end up to a limit, and individual rows of tables. */
export interface ReadRequest {
  readonly keys: readonly string[];
  readonly ranges: readonly RangeRequest[];
  /** Undefined: none. */
  readonly rows?: readonly RowsRead[] | undefined;
  /** TX-47: for keys and ranges at an exact timestamp, the prepared transactions that do not block. */
  readonly assumed?: readonly AssumedOutcome[] | undefined;
  /** SH-23: at an exact timestamp, reads the keys that the shard keeps for this migration, not its own. */
  readonly keptOf?: number | undefined;
  /** From `OMITTED_VALUES_VERSION` on: the client needs only the versions of `keys`. */
  readonly omitsLargeValues?: boolean | undefined;
}

/** Sending a smaller value costs less than the second request of a client that reads it after all. */
const OMITTED_BYTES_MIN = 64 * 1024;

const PREPARED_KEYS_MAX = 256;

/** Why a state cannot serve a request for keys (SH-1). */
export type EpochRefusal = NonNullable<ReturnType<ShardMigration["refuse"]>>;

export interface RangeRequest {
  readonly range: KeyRange;
  readonly isReverse: boolean;
  /** The maximum number of keys to return, at least 1. */
  readonly limit: number;
  /** The scan stops once the values have this many bytes. It returns at least one key. */
  readonly bytesMax: number;
  /**
   * From `TABLES_VERSION` on: requests summaries instead of entries for declared tables and for other values
   * with at least this many bytes. `limit` then counts all keys that were examined.
   */
  readonly summariesFrom?: number | undefined;
}

export interface ReadEntry {
  readonly key: string;
  readonly version: VersionIdentity;
  /** Undefined if the key is absent, or with `isOmitted`. */
  readonly value: ShardValue | undefined;
  /** Only for `omitsLargeValues`: the key is present. */
  readonly isOmitted?: boolean | undefined;
  /** Only for a marker or a partition, whose rows are not those of a whole table (PT-4). */
  readonly definition?: string | undefined;
}

export interface RangeResult {
  /** Present keys, in the requested order. */
  readonly entries: readonly ReadEntry[];
  /**
   * The part of the range that was read, to be certified: all of it, or up to the last entry if a limit was
   * reached.
   */
  readonly covered: KeyRange;
  readonly isCut: boolean;
  /** Only if they were requested. */
  readonly summaries?: readonly (ValueSummary & { readonly key: string })[] | undefined;
}

export type ReadResult =
  | {
      readonly kind: "read";
      readonly at: CommitTimestamp;
      readonly entries: readonly ReadEntry[];
      readonly ranges: readonly RangeResult[];
      /** In the requested order. Undefined: no rows were requested. */
      readonly rows?: readonly FoundRows[] | undefined;
    }
  /** The clock has not reached the timestamp. An `advance` raises it. */
  | { readonly kind: "behind"; readonly clock: CommitTimestamp }
  | { readonly kind: "snapshot-too-old"; readonly floor: CommitTimestamp }
  | EpochRefusal
  /** Prepared transactions that block the read, ordered by id. Their home shards know the outcomes. */
  | { readonly kind: "blocked"; readonly holders: readonly TransactionId[] };

/**
 * TX-18: reads the versions visible at `timestamp`, on a leader or a follower.
 *
 * @param homeResponse the response from the home shard of a blocking transaction
 * @internal
 */
export function readAt(
  shard: ShardStateMachine,
  timestamp: CommitTimestamp,
  request: ReadRequest,
  homeResponse: HomeResponse = () => undefined,
  epoch?: number,
): ReadResult {
  const { versions, clock } = shard;
  if (timestamp < versions.gcThreshold) return { kind: "snapshot-too-old", floor: versions.gcThreshold };
  if (request.keptOf !== undefined) {
    // The source's log has fixed these versions, so neither this clock nor a prepared transaction matters.
    if (shard.migration.keeps(request.keptOf, timestamp))
      return readVisible(shard, timestamp, request, () => false);
    return { kind: "snapshot-too-old", floor: versions.gcThreshold };
  }
  if (clock < timestamp) return { kind: "behind", clock };
  const refusal = refuseEpoch(shard, request, epoch);
  if (refusal !== undefined) return refusal;
  const counts = (prepared: Prepared) =>
    prepared.timestamp <= timestamp && !isHarmlessAt(homeResponse(prepared.id), timestamp);
  if (request.assumed === undefined) return readVisible(shard, timestamp, request, counts);
  const assumed = new AssumedOutcomes(shard, timestamp, request.assumed);
  if (assumed.isContradicted) return { kind: "snapshot-too-old", floor: versions.gcThreshold };
  return readVisible(shard, timestamp, request, (each) => !assumed.has(each.id) && counts(each), assumed);
}

/**
 * Like `readAt`, for a client in the process of the replica, which takes the rows from the value itself.
 * Undefined unless the table exists and they can be read at once. `readAt` then tells why.
 */
export function valueAt(
  shard: ShardStateMachine,
  timestamp: CommitTimestamp,
  read: RowsRead,
  epoch: number | undefined,
): ValueAt | undefined {
  const { versions, clock, migration } = shard;
  const isServed =
    timestamp >= versions.gcThreshold && timestamp <= clock && migration.refuse(epoch) === undefined;
  const counts = (prepared: Prepared) => prepared.timestamp <= timestamp;
  const visible = isServed ? versions.at(read.key, timestamp) : undefined;
  if (visible?.value === undefined) return undefined;
  const version = versions.identityOf(visible);
  const writers = preparedOn(shard, { reads: [{ key: read.key, version }], ranges: [] }, counts);
  if (writers.length > 0 && preparedOn(shard, { reads: [], ranges: [], rows: [read] }, counts).length > 0)
    return undefined;
  return { version, value: visible.value, writers };
}

interface ValueAt {
  readonly version: VersionIdentity;
  readonly value: ShardValue;
  /** The prepared transactions that may still change other rows of this version. */
  readonly writers: readonly TransactionId[];
}

/**
 * TX-24: reads the newest versions of one state, for read committed. The result's `at` is the clock. Without
 * responses from home shards, and after a read index taken after the transaction began, it is the read of
 * TX-22.
 *
 * @param homeResponse the response from the home shard of a blocking transaction, after a read index taken
 * after this read began
 */
export function readNewest(
  shard: ShardStateMachine,
  request: ReadRequest,
  homeResponse: HomeResponse = () => undefined,
  epoch?: number,
): ReadResult {
  const refusal = refuseEpoch(shard, request, epoch);
  if (refusal !== undefined) return refusal;
  return readVisible(shard, shard.clock, request, (prepared) => {
    const response = homeResponse(prepared.id);
    return mayBeLate(prepared) ? response?.kind !== "aborted" : !isHarmlessToNewest(response);
  });
}

/**
 * Whether the commit may change a version that is older than the newest one (TX-39). A read cannot ignore it
 * then: the newest version would still be the one that was read.
 */
export function mayBeLate({ installs }: Prepared): boolean {
  return installs.some(({ changes }) => changes !== undefined);
}

/**
 * The identities of the newest versions, as baselines of writes that read nothing. Prepared transactions do
 * not matter.
 * @internal
 */
export function newestIdentities(shard: ShardStateMachine, keys: readonly string[]): PointRead[];
export function newestIdentities(
  shard: ShardStateMachine,
  keys: readonly string[],
  epoch: number | undefined,
): PointRead[] | EpochRefusal;
export function newestIdentities(
  shard: ShardStateMachine,
  keys: readonly string[],
  epoch?: number,
): PointRead[] | EpochRefusal {
  const refusal = shard.migration.refuse(epoch);
  if (refusal !== undefined) return refusal;
  return keys.map((key) => ({ key, version: shard.versions.identity(key) }));
}

/**
 * The prepared transactions that write the data that is read, including absent keys, and for which `counts`
 * is true. Ordered by id.
 */
export function preparedOn(
  shard: ShardStateMachine,
  read: Pick<ShardTransaction, "reads" | "ranges" | "rows">,
  counts: (prepared: Prepared) => boolean,
): TransactionId[] {
  if (shard.preparedCount === 0) return [];
  const holders = new Map<string, TransactionId>();
  const add = (id: TransactionId) => {
    const prepared = shard.preparedAs(id);
    if (prepared !== undefined && counts(prepared)) holders.set(formatTransactionId(id), id);
  };
  const others: RowsRead[] = [];
  for (const each of read.rows ?? []) {
    const { key, query } = each;
    if (!isOfDefinitionOrRange(shard, each)) others.push(each);
    else {
      for (const holder of shard.locks.writersOfRow({ key, name: undefined })) add(holder);
      if (query) for (const holder of shard.locks.writersOfRange({ key, query })) add(holder);
    }
  }
  const { ranges, reads, rowReads } = readFootprint({ ...read, rows: others }, shard.versions);
  for (const key of reads) for (const holder of shard.locks.writersOf(key)) add(holder);
  for (const row of rowReads) for (const holder of shard.locks.writersOfRow(row)) add(holder);
  for (const range of ranges) for (const holder of shard.locks.writersIn(range)) add(holder);
  return [...holders.values()].sort(compareTransactionIds);
}

/** No change of rows alters the definition of a declared table, and few affect a given range (TB-8). */
function isOfDefinitionOrRange({ versions }: ShardStateMachine, read: RowsRead): boolean {
  const isQuery = read.query !== undefined && read.rows.length === 0 && read.changedSince === undefined;
  return isQuery && versions.newest(read.key)?.value?.definition !== undefined;
}

/**
 * TX-71: the keys whose versions at `at` are not final yet. Undefined if they are too many for a response, if
 * `at` is not the newest state, or if the client's key map is not that of the shard.
 */
export function preparedKeysAt(
  shard: ShardStateMachine,
  at: CommitTimestamp,
  epoch: number | undefined,
): string[] | undefined {
  if (at !== shard.clock || shard.migration.refuse(epoch) !== undefined) return undefined;
  const keys = new Set<string>();
  for (const { transaction } of shard.allPrepared()) {
    for (const { key } of transaction.writes) if (keys.add(key).size > PREPARED_KEYS_MAX) return undefined;
  }
  return [...keys];
}

/** A request without keys only reads the clock or renews a lease, which works with any key map. */
function refuseEpoch(
  shard: ShardStateMachine,
  request: ReadRequest,
  epoch: number | undefined,
): EpochRefusal | undefined {
  return isEmptyRead(request) ? undefined : shard.migration.refuse(epoch);
}

export function isEmptyRead({ keys, ranges, rows = [] }: ReadRequest): boolean {
  return keys.length + ranges.length + rows.length === 0;
}

function readVisible(
  shard: ShardStateMachine,
  at: CommitTimestamp,
  { keys, keptOf, omitsLargeValues, ranges, rows }: ReadRequest,
  counts: (prepared: Prepared) => boolean,
  assumed?: AssumedOutcomes,
): ReadResult {
  const read = ranges.map((range) => readRange(shard, range, at, assumed, keptOf !== undefined));
  const covered = read.map((result) => result.covered);
  const whole = keys.map((key) => entryAt(shard, key, at, assumed));
  const entries = omitsLargeValues === true ? whole.map(withoutLargeValue) : whole;
  const holders = preparedOn(shard, { reads: entries, ranges: covered, rows }, counts);
  if (holders.length > 0) return { kind: "blocked", holders };
  return { kind: "read", at, entries, ranges: read, rows: rows?.map((each) => findIn(shard, each, at)) };
}

function withoutLargeValue(entry: ReadEntry): ReadEntry {
  const isLarge =
    (entry.value?.byteLength ?? 0) >= OMITTED_BYTES_MIN && !isMarker(entry.key, entry.definition);
  return isLarge ? { ...entry, value: undefined, isOmitted: true } : entry;
}

/** Locks are checked after the scan, because a prepared transaction may write a key that is absent so far. */
function readRange(
  shard: ShardStateMachine,
  { range, isReverse, limit, bytesMax, summariesFrom }: RangeRequest,
  timestamp: CommitTimestamp,
  assumed: AssumedOutcomes | undefined,
  isKept: boolean,
): RangeResult {
  if (!(limit >= 1)) throw new RangeError(`A limit must be 1 or more, but is ${limit}`);
  if (summariesFrom !== undefined) {
    const all = { range, isReverse, limit, bytesMax: Number.POSITIVE_INFINITY };
    const { entries, covered, isCut } = readRange(shard, all, timestamp, assumed, isKept);
    const listed = entries.filter(({ value }) => isListed(value!, summariesFrom));
    const summaries = listed.map(({ key, value }) => ({
      key,
      ...summaryOf(value!),
      definition: listedDefinition(value!),
    }));
    return { entries: [], covered, isCut, summaries };
  }
  const entries: ReadEntry[] = [];
  let bytes = 0;
  const stored = isKept ? shard.versions.keptIn(range, isReverse) : shard.versions.chainsIn(range, isReverse);
  for (const { key } of assumed?.keysIn(stored, range, isReverse) ?? stored) {
    if (isHiddenFrom(range, key)) continue;
    const entry = entryAt(shard, key, timestamp, assumed);
    if (entry.value === undefined) continue;
    if (entries.length === limit || (bytes >= bytesMax && entries.length > 0)) {
      const last = entries.at(-1)!.key;
      const covered = isReverse
        ? { ...range, low: last }
        : { low: range.low, high: last, isHighIncluded: true };
      return { entries, covered, isCut: true };
    }
    entries.push(entry);
    bytes += entry.value.byteLength;
  }
  return { entries, covered: range, isCut: false };
}

/** Undefined if rows cannot be found by that column. The client then reads the table, and learns why. */
function findOrNone(
  value: ShardValue,
  rows: readonly KeyValue[],
  keyColumn: string,
  key: string,
): Uint8Array | undefined {
  try {
    return value.find(rows, keyColumn, key);
  } catch (error) {
    if (error instanceof RowError) return undefined;
    throw error;
  }
}

function findIn(shard: ShardStateMachine, read: RowsRead, at: CommitTimestamp): FoundRows {
  const { key, keyColumn, query, rows } = read;
  const visible = shard.versions.at(key, at);
  const version = shard.versions.identityOf(visible);
  if (visible?.value === undefined) return { key, version, since: at, found: undefined };
  // Such a client asks for no definition. It then reads the key, and is told what it is.
  if (query === undefined && isMarker(key, visible.value.definition))
    return { key, version, since: visible.timestamp, found: undefined };
  if (query !== undefined && read.changedSince !== undefined) {
    const { definition, keyColumn } = visible.value;
    // PT-4: a marker must not pass for an empty table, nor a partition for one of another layout.
    const layout = isTextWithPartitioning(definition) ? { definition, keyColumn } : undefined;
    const changes = findChanges(shard, visible.value, version, read);
    return { key, version, since: visible.timestamp, ...layout, ...changes };
  }
  const cells = read.takesRecords === true ? findCells(visible.value, read) : undefined;
  const record =
    cells && RowList.encode(cells.schema, cells.rows, read.takesShortSchema, read.takesNestedRecords);
  const { definition, keyColumn: own } = visible.value;
  if (query !== undefined && rows.length === 0) {
    const result = record && { found: record, definition, keyColumn: own, count: cells!.rows.length };
    return { key, version, since: visible.timestamp, ...(result ?? runTableQuery(visible.value, read)) };
  }
  const found = record ?? findOrNone(visible.value, rows, keyColumn, key);
  const since = unchangedSince(visible, keyColumn, rows);
  if (query === undefined) return { key, version, since, found };
  return { key, version, since, found, definition, keyColumn: own };
}

function isMarker(key: string, definition: string | undefined): boolean {
  return isTextWithPartitioning(definition) && !isPartitionKey(key);
}

function entryAt(
  shard: ShardStateMachine,
  key: string,
  at: CommitTimestamp,
  assumed: AssumedOutcomes | undefined,
): ReadEntry {
  const entry = assumed?.entry(key) ?? toEntry(shard, key, shard.versions.at(key, at));
  const definition = entry.value?.definition;
  return isTextWithPartitioning(definition) ? { ...entry, definition } : entry;
}

function toEntry(shard: ShardStateMachine, key: string, version: Version<ShardValue> | undefined): ReadEntry {
  return { key, version: shard.versions.identityOf(version), value: version?.value };
}
