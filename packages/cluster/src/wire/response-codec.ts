/** Encodes and decodes the responses of a shard (`ShardResponse` of proto/khonsu/shard/v1/request.proto). */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { ShardResponse } from "../ports/messages.ts";
import type { ChangedKey, ChangeSet } from "../shard/changes.ts";
import type { RangeResult, ReadEntry } from "../shard/read.ts";
import { ShardValue } from "../shard/shard-value.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import { rowsChange } from "../shard/table-chunks.ts";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import {
  bool,
  bytes,
  type Codec,
  constant,
  empty,
  type Field,
  type Fields,
  list,
  nested,
  omitted,
  oneOf,
  optional,
  presentString,
  presentUint,
  record,
  single,
  uint,
  uint32,
  union,
  writeNested,
} from "./codec.ts";
import { checkKey, key, malformed, once, presentTimestamp, text } from "./fields.ts";
import { keyLayout, migrationState } from "./migration-codec.ts";
import { outcome, refusal } from "./outcome-codec.ts";
import { rescueFacts } from "./rescue-codec.ts";
import { foundRows, some } from "./row-codec.ts";
import { commitment, pointRead, range } from "./transaction-codec.ts";
import { uploadResponse } from "./upload-codec.ts";

type Kind<K extends ShardResponse["kind"]> = Extract<ShardResponse, { kind: K }>;

const decided = nested(4, outcome) as Field<ShardStatus>;

const statusOfTransaction: Field<ShardStatus> = union<ShardStatus>({
  unknown: empty(2, "unknown"),
  prepared: single("prepared", "value", nested(3, commitment)),
  committed: decided,
  aborted: decided,
  expired: decided,
  refused: single("refused", "reason", nested(5, refusal)),
});

const status: Codec<Kind<"status">> = record("a status", {
  kind: constant("status"),
  clock: uint(1),
  status: statusOfTransaction,
});

/** The rows of a value in chunks, at least one. */
const value: Codec<ShardValue> = {
  write: (writer, shardValue) => {
    for (const chunk of shardValue.rows()) writer.presentBytes(1, chunk);
  },
  read: (reader) => {
    const chunks: Uint8Array[] = [];
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field !== 1) throw reader.unsupported(`a value has field ${field}`);
      chunks.push(reader.bytes());
    }
    if (chunks.length === 0) throw malformed("a value has no chunks");
    return ShardValue.ofChunks(chunks);
  },
};

/** Hand-written, like the ranges and rows below: most responses are for reads, with many entries each. */
const entry: Codec<ReadEntry> = {
  write: (writer, { key, version, value: written }) => {
    pointRead.write(writer, { key, version });
    if (written !== undefined) writeNested(writer, 3, value, written);
  },
  read: (reader) => {
    let seen = 0;
    let key = "";
    let version = 0;
    let found: ShardValue | undefined;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "an entry");
      if (field === 1) key = reader.string();
      else if (field === 2) version = reader.uint();
      else if (field === 3) found = reader.nested(value.read);
      else throw reader.unsupported(`an entry has field ${field}`);
    }
    return { key: checkKey(key), version: version as CommitTimestamp, value: found };
  },
};

type Summary = NonNullable<RangeResult["summaries"]>[number];

const summary: Codec<Summary> = record("a summary", {
  key: key(1),
  rows: uint(2),
  bytes: uint(3),
  definition: optional(text(4)),
  columns: bytes(5),
});

const rangeResult: Codec<RangeResult> = {
  write: (writer, { entries, covered, isCut, summaries }) => {
    for (const each of entries) writeNested(writer, 1, entry, each);
    writeNested(writer, 2, range, covered);
    writer.bool(3, isCut);
    writer.bool(4, summaries !== undefined);
    for (const each of summaries ?? []) writeNested(writer, 5, summary, each);
  },
  read: (reader) => {
    let seen = 0;
    let isCut = false;
    let hasSummaries = false;
    const summaries: Summary[] = [];
    let covered: KeyRange | undefined;
    const entries: ReadEntry[] = [];
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 1) entries.push(reader.nested(entry.read));
      else if (field === 5) summaries.push(reader.nested(summary.read));
      else {
        seen = once(reader, seen, field, "a range");
        if (field === 2) covered = reader.nested(range.read);
        else if (field === 3) isCut = reader.bool();
        else if (field === 4) hasSummaries = reader.bool();
        else throw reader.unsupported(`a range has field ${field}`);
      }
    }
    if (covered === undefined) throw malformed("a range has no bounds");
    if (hasSummaries) return { entries, covered, isCut, summaries };
    if (entries.some((each) => each.value === undefined)) throw malformed("a range has an absent key");
    // The client requests the rest starting after the last entry. Without an entry it would repeat the same
    // request forever.
    if (isCut && entries.length === 0) throw malformed("a range was cut before its first key");
    return { entries, covered, isCut };
  },
};

const rows: Codec<Kind<"read">> = {
  write: (writer, { at, isNewest, entries, ranges, rows: found }) => {
    writer.uint(1, at);
    writer.bool(2, isNewest);
    for (const each of entries) writeNested(writer, 3, entry, each);
    for (const each of ranges) writeNested(writer, 4, rangeResult, each);
    for (const each of found ?? []) writeNested(writer, 5, foundRows, each);
  },
  read: (reader) => {
    let seen = 0;
    let at = 0;
    let isNewest = false;
    const entries: ReadEntry[] = [];
    const ranges: RangeResult[] = [];
    const found: FoundRows[] = [];
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 3) entries.push(reader.nested(entry.read));
      else if (field === 4) ranges.push(reader.nested(rangeResult.read));
      else if (field === 5) found.push(reader.nested(foundRows.read));
      else {
        seen = once(reader, seen, field, "rows");
        if (field === 1) at = reader.uint();
        else if (field === 2) isNewest = reader.bool();
        else throw reader.unsupported(`rows have field ${field}`);
      }
    }
    const rowsFound = found.length === 0 ? undefined : found;
    return { kind: "read", at: at as CommitTimestamp, isNewest, entries, ranges, rows: rowsFound };
  },
};

const change: Codec<ChangedKey> = record("a change", {
  key: key(1),
  value: optional(nested(2, value)),
  rows: some(list(3, rowsChange)),
} as Fields<ChangedKey>);

const changeSet: Codec<ChangeSet> = record("a commit", { timestamp: uint(1), changes: list(2, change) });

const changes: Codec<Kind<"changes">> = record("changes", {
  kind: constant("changes"),
  commits: list(1, changeSet),
  upTo: uint(2),
});

const identities: Codec<Kind<"identities">> = record("identities", {
  kind: constant("identities"),
  identities: list(1, pointRead),
});

const turn: Codec<Kind<"turn">> = record("an advisory lock response", {
  kind: constant("turn"),
  isGranted: bool(1),
});

const reach: Codec<Kind<"reach">> = record("a safe timestamp", {
  kind: constant("reach"),
  upTo: uint(1),
  ageMs: uint(2),
  takenUpTo: optional(uint<CommitTimestamp>(3)),
  rescue: omitted(optional(nested(4, rescueFacts))),
});

const migration: Codec<Kind<"migrationState">> = record("the progress of key migrations", {
  kind: constant("migrationState"),
  epoch: uint32(1),
  state: nested(2, migrationState),
  digest: optional({ ...presentUint(3), read: (reader) => reader.uint32() }),
} as Fields<Kind<"migrationState">>);

const featureVersion: Codec<Kind<"featureVersion">> = record("featureVersion", {
  kind: constant("featureVersion"),
  version: uint(1),
});

const message = presentString(8);

const valid = record<Extract<ShardResponse, { kind: "valid" }>>("valid", {
  kind: constant("valid"),
  clock: optional(presentTimestamp(1)),
});

export const response: Codec<ShardResponse> = oneOf<ShardResponse>("a response", {
  status: nested(1, status),
  read: nested(2, rows),
  "snapshot-too-old": single("snapshot-too-old", "floor", presentTimestamp(3)),
  changes: nested(4, changes),
  identities: nested(5, identities),
  valid: nested(6, valid),
  outdated: single("outdated", "clock", presentTimestamp(7)),
  unavailable: single("unavailable", "message", {
    ...message,
    write: (writer, text) => message.write(writer, text.toWellFormed()),
  }),
  "clock-skew": single("clock-skew", "clock", presentTimestamp(9)),
  turn: nested(10, turn),
  reach: nested(13, reach),
  moved: single("moved", "layout", nested(14, keyLayout)),
  migrationState: nested(15, migration),
  featureVersion: nested(16, featureVersion),
  upload: nested(20, uploadResponse),
});
