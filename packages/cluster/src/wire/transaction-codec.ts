/**
 * Encodes and decodes transactions, commitments, ranges and ids (proto/khonsu/shard/v1/transaction.proto).
 * Most of these codecs are hand-written, because each commit sends them in several messages. Those built
 * with `record` take about twice the time.
 */

import type { TransactionId } from "@khonsu/2pc";
import type { IsolationLevel } from "@khonsu/core";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { ClusterError } from "../errors.ts";
import {
  type Commitment,
  MERGE_VERSION,
  type PointRead,
  type RowsRead,
  type ShardTransaction,
  TABLES_VERSION,
  type UploadReference,
  usesTables,
  versionOf,
  type Write,
} from "../shard/transaction.ts";
import { append, bool, type Codec, NO_ITEMS, optional, record, writeNested, writeWithRows } from "./codec.ts";
import {
  assertWellFormed,
  bound,
  checkKey,
  itself,
  malformed,
  once,
  presentBound,
  rising,
  writeTexts,
} from "./fields.ts";
import { rowsRead } from "./row-codec.ts";
import { uploadReference } from "./upload-codec.ts";
import { write } from "./write-codec.ts";

/** Indexed by enum value. */
const ISOLATIONS: readonly (IsolationLevel | undefined)[] = [
  undefined,
  "read-committed",
  "repeatable-read",
  "serializable",
];

export const transactionId: Codec<TransactionId> = {
  write: (writer, { birth, random, home }) => {
    writer.uint(1, birth);
    writer.uint(2, random);
    writer.uint(3, home);
  },
  read: (reader) => {
    let seen = 0;
    let birth = 0;
    let random = 0;
    let home = 0;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "a transaction id");
      if (field === 1) birth = reader.uint();
      else if (field === 2) random = reader.uint();
      else if (field === 3) home = reader.uint32();
      else throw reader.unsupported(`a transaction id has field ${field}`);
    }
    return { birth, random, home };
  },
};

export const commitment: Codec<Commitment> = {
  write: (writer, { timestamp, ignored }) => {
    writer.uint(1, timestamp);
    writeTexts(writer, 2, ignored);
  },
  read: (reader) => {
    let seen = 0;
    let timestamp = 0;
    const ignored: string[] = [];
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 2) ignored.push(checkKey(reader.string()));
      else {
        seen = once(reader, seen, field, "a commitment");
        if (field === 1) timestamp = reader.uint();
        else throw reader.unsupported(`a commitment has field ${field}`);
      }
    }
    return { timestamp: timestamp as CommitTimestamp, ignored: rising(ignored, itself, "ignored keys") };
  },
};

export const range: Codec<KeyRange> = record("a range", {
  low: bound(1),
  high: optional(presentBound(2)),
  isHighIncluded: bool(3),
});

export const pointRead: Codec<PointRead> = {
  write: (writer, { key, version }) => {
    assertWellFormed(key);
    writer.string(1, key);
    writer.uint(2, version);
  },
  read: (reader) => {
    let seen = 0;
    let key = "";
    let version = 0;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "a read");
      if (field === 1) key = reader.string();
      else if (field === 2) version = reader.uint();
      else throw reader.unsupported(`a read has field ${field}`);
    }
    return { key: checkKey(key), version: version as CommitTimestamp };
  },
};

export const transaction: Codec<ShardTransaction> = {
  write: (writer, request) => {
    const { isolation, snapshot, proposed, observed, reads, ranges, rows, writes, readBack, epoch } = request;
    writer.uint(1, ISOLATIONS.indexOf(isolation));
    writer.uint(2, snapshot);
    writer.uint(3, proposed);
    writer.uint(4, observed);
    for (const each of reads) writeNested(writer, 5, pointRead, each);
    for (const each of ranges) writeNested(writer, 6, range, each);
    for (const each of writes) writeWithRows(writer, 7, write, each);
    writeTexts(writer, 8, readBack);
    writer.uint(9, versionOf(request));
    writer.uint(10, epoch ?? 0);
    for (const each of rows ?? []) writeNested(writer, 11, rowsRead, each);
    for (const each of request.uploads ?? NO_ITEMS) writeNested(writer, 12, uploadReference, each);
  },
  read: (reader) => {
    let seen = 0;
    let isolation = 0;
    let mergeVersion = 0;
    let snapshot = 0;
    let proposed = 0;
    let observed = 0;
    let epoch = 0;
    let reads: readonly PointRead[] = NO_ITEMS;
    let ranges: readonly KeyRange[] = NO_ITEMS;
    let rows: readonly RowsRead[] = NO_ITEMS;
    let writes: readonly Write[] = NO_ITEMS;
    let uploads: readonly UploadReference[] = NO_ITEMS;
    let readBack: readonly string[] = NO_ITEMS;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 5) reads = append(reads, reader.nested(pointRead.read));
      else if (field === 6) ranges = append(ranges, reader.nested(range.read));
      else if (field === 7) writes = append(writes, reader.nested(write.read));
      else if (field === 8) readBack = append(readBack, checkKey(reader.string()));
      else if (field === 11) rows = append(rows, reader.nested(rowsRead.read));
      else if (field === 12) uploads = append(uploads, reader.nested(uploadReference.read));
      else {
        seen = once(reader, seen, field, "a transaction");
        if (field === 1) isolation = reader.uint();
        else if (field === 2) snapshot = reader.uint();
        else if (field === 3) proposed = reader.uint();
        else if (field === 4) observed = reader.uint();
        else if (field === 9) mergeVersion = reader.uint();
        else if (field === 10) epoch = reader.uint32();
        else throw reader.unsupported(`a transaction has field ${field}`);
      }
    }
    if (mergeVersion < MERGE_VERSION || mergeVersion > TABLES_VERSION) {
      throw otherMergeVersion(mergeVersion);
    }
    const request: { -readonly [K in keyof ShardTransaction]: ShardTransaction[K] } = {
      isolation: ISOLATIONS[isolation] ?? noIsolation(isolation),
      snapshot: snapshot as CommitTimestamp,
      proposed: proposed as CommitTimestamp,
      observed: observed as CommitTimestamp,
      reads,
      ranges,
      writes,
      readBack,
    };
    if (epoch !== 0) request.epoch = epoch;
    if (rows.length > 0) request.rows = rows;
    if (uploads.length > 0) request.uploads = uploads;
    if (mergeVersion === TABLES_VERSION) request.supportsTables = true;
    else if (usesTables(request)) throw malformed(`a transaction has version ${mergeVersion}`);
    checkTransaction(request);
    if (versionOf(request) !== mergeVersion) throw malformed(`a transaction has version ${mergeVersion}`);
    return request;
  },
};

function otherMergeVersion(version: number): ClusterError {
  const text = `Cannot apply: the entry needs feature version ${version}, but this version knows only ${TABLES_VERSION}`;
  return new ClusterError("KHONSU_ENTRY_UNSUPPORTED", text);
}

function noIsolation(value: number): never {
  throw malformed(`an isolation level is ${value}`);
}

function checkTransaction(transaction: ShardTransaction): void {
  const { isolation, reads, ranges, rows = NO_ITEMS, writes, readBack } = transaction;
  if (isolation !== "serializable" && reads.length + ranges.length + rows.length > 0) {
    throw malformed(`reads under ${isolation}`);
  }
  if (isolation === "read-committed" && writes.some(isSinceSnapshot)) {
    throw malformed("a baseline at a snapshot under read-committed");
  }
  const { uploads = NO_ITEMS } = transaction;
  if (uploads.length > 1 && new Set(uploads.map(({ id }) => id)).size < uploads.length) {
    throw malformed("a transaction refers to an upload twice");
  }
  rising(reads, keyOf, "reads");
  rising(writes, keyOf, "writes");
  rising(readBack, itself, "keys read back");
}

function isSinceSnapshot({ baseline, operation }: Write): boolean {
  if (baseline === "snapshot" || operation.kind !== "rows") return baseline === "snapshot";
  return operation.steps.some((step) => step.baseline === "snapshot");
}

function keyOf({ key }: { readonly key: string }): string {
  return key;
}
