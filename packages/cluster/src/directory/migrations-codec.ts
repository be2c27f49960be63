/** Encodes and decodes what the directory says about shifts, removed shards and growth. */
import { create } from "@bufbuild/protobuf";
import * as pb from "../gen/khonsu/directory/v1/directory_pb.ts";
import type { KeyMigration, RemovedShard, Span } from "../ports/key-layout.ts";
import { malformed, rising } from "../wire/fields.ts";
import { known, toInteger } from "../wire/generated-messages.ts";
import type { GrowthPolicy, MigrationRecord } from "./state.ts";

export function fromMigrations({ done, isCancelled, last, removed, underWay }: MigrationRecord): pb.Shifts {
  return create(pb.ShiftsSchema, {
    last,
    done: done.map(fromMigration),
    ...(underWay === undefined ? {} : { underWay: fromMigration(underWay) }),
    cancelled: isCancelled,
    removed: removed.map(({ idFloor, shard }) => ({ shard, idFloor: BigInt(idFloor) })),
  });
}

export function toMigrations(message: pb.Shifts): MigrationRecord {
  const { cancelled, done, last, removed, underWay } = known(message, "the shifts");
  return {
    last,
    done: rising(done.map(toMigration), ({ number }) => number, "shifts"),
    underWay: underWay && toMigration(underWay),
    isCancelled: cancelled,
    removed: rising(removed.map(toRemoved), ({ shard }) => shard, "removed shards"),
  };
}

export function toRemoved(message: pb.RemovedShard | pb.RemoveShard): RemovedShard {
  const { idFloor, shard } = known(message, "a removed shard");
  return { shard, idFloor: toInteger(idFloor, "a floor") };
}

export function fromGrowth({ bytesMax, isAutomatic }: GrowthPolicy): pb.GrowthPolicy {
  return create(pb.GrowthPolicySchema, {
    ...(isAutomatic === undefined ? {} : { automatic: isAutomatic }),
    ...(bytesMax === undefined ? {} : { bytesMax: BigInt(bytesMax) }),
  });
}

export function toGrowth(message: pb.GrowthPolicy): GrowthPolicy {
  const { automatic, bytesMax } = known(message, "a policy of growth");
  return {
    isAutomatic: automatic,
    bytesMax: bytesMax === undefined ? undefined : toInteger(bytesMax, "a limit"),
  };
}

function fromMigration({ spans, ...rest }: KeyMigration): pb.Shift {
  return create(pb.ShiftSchema, { ...rest, spans: spans.map(fromSpan) });
}

function toMigration(message: pb.Shift): KeyMigration {
  const { giver, number, spans, taker } = known(message, "a shift");
  return { number, giver, taker, spans: toSpans(spans) };
}

export function fromSpan({ from, to }: Span): pb.Span {
  return create(pb.SpanSchema, { from: BigInt(from), to: BigInt(to) });
}

export function toSpans(messages: readonly pb.Span[]): readonly Span[] {
  const spans = messages.map((message) => {
    const { from, to } = known(message, "a span");
    const span = { from: toInteger(from, "a hash"), to: toInteger(to, "a hash") };
    if (!(span.from < span.to && span.to <= 2 ** 32)) throw malformed("a span is empty or too long");
    return span;
  });
  if (spans.length === 0) throw malformed("a shift moves nothing");
  return rising(spans, ({ from }) => from, "spans");
}
