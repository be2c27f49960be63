/** Encodes messages of the directory with the generated code, for comparison with the production codec. */
import { create } from "@bufbuild/protobuf";
import type { GrowthPolicy, MigrationRecord } from "../../../src/directory/state.ts";
import type { KeyMigration, Span } from "../../../src/ports/key-layout.ts";
import * as pb from "../../gen/khonsu/directory/v1/directory_pb.ts";

export function fromMigrations({
  done,
  isCancelled,
  last,
  removed,
  inFlight,
}: MigrationRecord): pb.Migrations {
  return create(pb.MigrationsSchema, {
    last,
    done: done.map(fromMigration),
    ...(inFlight === undefined ? {} : { inFlight: fromMigration(inFlight) }),
    cancelled: isCancelled,
    removed: removed.map(({ idFloor, shard }) => ({ shard, idFloor: BigInt(idFloor) })),
  });
}

export function fromGrowth({ bytesMax, isAutomatic }: GrowthPolicy): pb.GrowthPolicy {
  return create(pb.GrowthPolicySchema, {
    ...(isAutomatic === undefined ? {} : { automatic: isAutomatic }),
    ...(bytesMax === undefined ? {} : { bytesMax: BigInt(bytesMax) }),
  });
}

function fromMigration({ spans, ...rest }: KeyMigration): pb.Migration {
  return create(pb.MigrationSchema, { ...rest, spans: spans.map(fromSpan) });
}

export function fromSpan({ from, to }: Span): pb.Span {
  return create(pb.SpanSchema, { from: BigInt(from), to: BigInt(to) });
}
