/**
 * Encodes and decodes key layouts and the steps of key migrations (proto/khonsu/shard/v1/migration.proto).
 */
import type { KeyLayout, KeyMigration, Span } from "../ports/key-layout.ts";
import type { MigrationCommand, ReceivedVersion } from "../shard/command.ts";
import type { Closing, IncomingMigration, ShardMigrationState } from "../shard/shard-migration.ts";
import {
  bool,
  type Codec,
  checked,
  constant,
  list,
  mapped,
  nested,
  optional,
  presentBytes,
  presentUint,
  record,
  repeated,
  uint,
  uint32,
  uint32s,
} from "./codec.ts";
import { decodeSent, encode, itself, key, malformed, presentTimestamp, rising, text } from "./fields.ts";

type Kind<K extends MigrationCommand["kind"]> = Extract<MigrationCommand, { kind: K }>;

export const span: Codec<Span> = checked(record<Span>("a span", { from: uint(1), to: uint(2) }), (value) => {
  if (!(value.from < value.to && value.to <= 2 ** 32)) throw malformed("a span is empty or too long");
  return value;
});

export const migration: Codec<KeyMigration> = checked(
  record<KeyMigration>("a key migration", {
    number: uint32(1),
    source: uint32(2),
    target: uint32(3),
    spans: list(4, span),
  }),
  (value) => {
    rising(value.spans, ({ from }) => from, "spans");
    if (value.spans.length === 0 || value.number === 0) throw malformed("a key migration moves nothing");
    return value;
  },
);

export const keyLayout: Codec<KeyLayout> = checked(
  record<KeyLayout>("a layout", {
    shardCount: uint32(1),
    delimiter: optional(text(2)),
    migrations: list(3, migration),
  }),
  (value) => {
    rising(value.migrations, ({ number }) => number, "migrations");
    if (value.shardCount === 0 || value.shardCount > 16_384)
      throw malformed("a layout has an invalid number of shards");
    return value;
  },
);

/** @internal */
export function encodeKeyLayout({ delimiter, shardCount, migrations }: KeyLayout): Uint8Array {
  return encode(keyLayout, { delimiter, shardCount, migrations });
}

/** @throws ClusterError `KHONSU_REQUEST_MALFORMED` @internal */
export function decodeKeyLayout(bytes: Uint8Array): KeyLayout {
  return decodeSent("a layout of keys", keyLayout, bytes);
}

/** The layout after a migration, which is the last one in it. */
const migratedLayout: Codec<KeyLayout> = checked(keyLayout, (value) => {
  if (value.migrations.length === 0) throw malformed("a layout has no key migration");
  return value;
});

export const give: Codec<Kind<"give">> = record<Kind<"give">>("a give", {
  kind: constant("give"),
  layout: nested(1, migratedLayout),
  round: uint32(2),
});

export const withdraw: Codec<Kind<"withdraw">> = record<Kind<"withdraw">>("a withdrawal", {
  kind: constant("withdraw"),
  migrationNumber: uint32(1),
  round: uint32(2),
});

interface VersionMessage {
  readonly key: string;
  readonly timestamp: ReceivedVersion["timestamp"];
  readonly chunksBefore: number;
  readonly isDeleted: boolean;
  readonly chunks: readonly Uint8Array[];
}

const received: Codec<ReceivedVersion> = mapped(
  record<VersionMessage>("a version", {
    key: key(1),
    timestamp: uint(2),
    chunksBefore: uint32(3),
    isDeleted: bool(4),
    chunks: repeated(presentBytes(5)),
  }),
  ({ chunksBefore, chunks, key: name, timestamp }) => ({
    key: name,
    timestamp,
    chunksBefore,
    isDeleted: chunks === undefined,
    chunks: chunks ?? [],
  }),
  ({ chunksBefore, chunks, isDeleted, key: name, timestamp }) => {
    if (isDeleted && chunks.length > 0) throw malformed("a version is both a value and a deletion");
    if (!isDeleted && chunksBefore + chunks.length === 0) throw malformed("a value has no chunks");
    return { key: name, timestamp, chunksBefore, chunks: isDeleted ? undefined : chunks };
  },
);

export const receive: Codec<Kind<"receive">> = record<Kind<"receive">>("keys that are received", {
  kind: constant("receive"),
  migrationNumber: uint32(1),
  attempt: uint32(2),
  piece: uint32(3),
  layout: optional(nested(4, migratedLayout)),
  versions: list(5, received),
  upTo: optional(presentTimestamp(6)),
  fragment: optional(presentBytes(7)),
  afterBytes: optional(presentUint(8)),
});

export const take: Codec<Kind<"take">> = record<Kind<"take">>("a take", {
  kind: constant("take"),
  migrationNumber: uint32(1),
  attempt: uint32(2),
  pieces: uint32(3),
  clock: uint(4),
  gcFloor: uint(5),
});

export const forget: Codec<Kind<"forget">> = record<Kind<"forget">>("a forget", {
  kind: constant("forget"),
  migrationNumber: uint32(1),
});

const closing: Codec<Closing> = record<Closing>("a give", {
  layout: nested(1, migratedLayout),
  round: uint32(2),
});

const taken: Codec<NonNullable<ShardMigrationState["taken"]>> = record("keys that were taken", {
  migrationNumber: uint32(1),
  clock: uint(2),
});

const withdrawn: Codec<NonNullable<ShardMigrationState["withdrawn"]>> = record("a withdrawal", {
  migrationNumber: uint32(1),
  round: uint32(2),
});

const incoming: Codec<IncomingMigration> = record<IncomingMigration>("keys that are coming", {
  layout: nested(1, migratedLayout),
  attempt: uint32(2),
  pieces: uint32(3),
  upTo: uint(4),
});

export const migrationState: Codec<ShardMigrationState> = checked(
  record<ShardMigrationState>("the state of key migrations", {
    layout: optional(nested(1, keyLayout)),
    closing: optional(nested(2, closing)),
    withdrawn: optional(nested(3, withdrawn)),
    given: uint32s(4),
    incoming: optional(nested(5, incoming)),
    taken: optional(nested(6, taken)),
  }),
  (value) => {
    rising(value.given, itself, "completed handovers");
    return value;
  },
);
