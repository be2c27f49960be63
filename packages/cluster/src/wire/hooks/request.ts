/** The checks and conversions of the messages in proto/khonsu/shard/v1/request.proto. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ReadTime, ShardRequest } from "../../ports/messages.ts";
import { malformed, NO_ITEMS } from "../../protobuf/fields.ts";
import type { Command } from "../../shard/command.ts";
import type { RangeResult, ReadRequest } from "../../shard/read.ts";
import { ShardValue } from "../../shard/values/shard-value.ts";

type Read = Extract<ShardRequest, { kind: "read" }>;
type Migration = Extract<ShardRequest, { kind: "migration" }>;

interface ReadMessage
  extends ReadRequest,
    Pick<Read, "kind" | "isFresh" | "epoch" | "elapsedUs" | "namesPrepared"> {
  readonly time: ReadTime["kind"];
  readonly timestamp: CommitTimestamp;
}

export function fromReadRequest(read: Read): ReadMessage {
  const { kind, time, isFresh, request, epoch, elapsedUs, namesPrepared } = read;
  const { keys, ranges, rows, assumed, keptOf, omitsLargeValues } = request;
  const { kind: timeKind, timestamp } = time;
  return {
    kind,
    time: timeKind,
    timestamp,
    isFresh,
    keys,
    ranges,
    epoch,
    rows,
    assumed,
    keptOf,
    omitsLargeValues,
    elapsedUs,
    namesPrepared,
  };
}

export function toReadRequest(message: ReadMessage): Read {
  const { kind, time, timestamp, isFresh, keys, ranges, epoch, rows, assumed, keptOf } = message;
  if (assumed !== undefined && (time !== "exact" || rows !== undefined))
    throw malformed("only keys and ranges at an exact timestamp can be read with assumed outcomes");
  if (keptOf !== undefined && (time !== "exact" || isFresh))
    throw malformed("the keys of a migration can be read only at an exact timestamp, without a read index");
  const plain = rows === undefined ? { keys, ranges } : { keys, ranges, rows };
  const own = assumed === undefined ? plain : { keys, ranges, assumed };
  const whole = keptOf === undefined ? own : { ...plain, keptOf };
  const request = message.omitsLargeValues ? { ...whole, omitsLargeValues: true } : whole;
  const { elapsedUs, namesPrepared } = message;
  if (namesPrepared && (time !== "at-least" || !isFresh))
    throw malformed("only a read at the clock after a read index can name the prepared keys");
  if (elapsedUs !== undefined && (time === "newest" || !isFresh))
    throw malformed("only a read of a snapshot after a read index can include earlier commits");
  const least = { kind, time: { kind: time, timestamp }, isFresh, request };
  const timed = namesPrepared ? { ...least, namesPrepared } : least;
  const read = elapsedUs === undefined ? timed : { ...timed, elapsedUs };
  return epoch === undefined ? read : { ...read, epoch };
}

const MIGRATION_STEPS: readonly Command["kind"][] = ["give", "withdraw", "receive", "take", "forget"];

export function checkMigrationRequest(
  request: Omit<Migration, "command"> & { readonly command: Command | undefined },
): Migration {
  const { command } = request;
  if (command !== undefined && !MIGRATION_STEPS.includes(command.kind))
    throw malformed(`a ${command.kind} is not a key migration step`);
  return request as Migration;
}

export function fromValue(value: ShardValue) {
  return { chunks: value.rows() };
}

export function toValue({ chunks }: { readonly chunks: readonly Uint8Array[] }): ShardValue {
  return ShardValue.ofChunks(chunks);
}

type RangeMessage = RangeResult & {
  readonly hasSummaries: boolean;
  readonly summaries: NonNullable<RangeResult["summaries"]>;
};

export function fromRangeResult({ entries, covered, isCut, summaries }: RangeResult): RangeMessage {
  return { entries, covered, isCut, hasSummaries: summaries !== undefined, summaries: summaries ?? NO_ITEMS };
}

export function toRangeResult({
  entries,
  covered,
  isCut,
  hasSummaries,
  summaries,
}: RangeMessage): RangeResult {
  if (hasSummaries) return { entries, covered, isCut, summaries };
  if (entries.some((each) => each.value === undefined)) throw malformed("a range has an absent key");
  // The client requests the rest starting after the last entry. Without an entry it would repeat the same
  // request forever.
  if (isCut && entries.length === 0) throw malformed("a range was cut before its first key");
  return { entries, covered, isCut };
}
