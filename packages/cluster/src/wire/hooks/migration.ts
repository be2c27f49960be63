/** The checks and conversions of the messages in proto/khonsu/shard/v1/migration.proto. */
import type { KeyLayout, Span } from "../../placement/key-layout.ts";
import { malformed } from "../../protobuf/fields.ts";
import type { MigrationCommand, ReceivedVersion } from "../../shard/command.ts";
import type { Closing, IncomingMigration } from "../../shard/shard-migration.ts";

type Receive = Extract<MigrationCommand, { kind: "receive" }>;

export function checkSpan(span: Span): Span {
  if (!(span.from < span.to && span.to <= 2 ** 32)) throw malformed("a span is empty or too long");
  return span;
}

export function checkKeyLayout(layout: KeyLayout): KeyLayout {
  if (layout.shardCount === 0 || layout.shardCount > 16_384)
    throw malformed("a layout has an invalid number of shards");
  return layout;
}

/** The layout in these messages is that after a migration, which is the last one in it. */
function checkMigrated<T extends { readonly layout: KeyLayout | undefined }>(message: T): T {
  if (message.layout?.migrations.length === 0) throw malformed("a layout has no key migration");
  return message;
}

export const checkGive = checkMigrated<Closing>;
export const checkReceive = checkMigrated<Receive>;
export const checkIncomingMigration = checkMigrated<IncomingMigration>;

type VersionMessage = ReceivedVersion & {
  readonly isDeleted: boolean;
  readonly chunks: readonly Uint8Array[];
};

export function fromReceivedVersion(version: ReceivedVersion): VersionMessage {
  return { ...version, isDeleted: version.chunks === undefined, chunks: version.chunks ?? [] };
}

export function toReceivedVersion(message: VersionMessage): ReceivedVersion {
  const { key, timestamp, chunksBefore, isDeleted, chunks } = message;
  if (isDeleted && chunks.length > 0) throw malformed("a version is both a value and a deletion");
  if (!isDeleted && chunksBefore + chunks.length === 0) throw malformed("a value has no chunks");
  return { key, timestamp, chunksBefore, chunks: isDeleted ? undefined : chunks };
}
