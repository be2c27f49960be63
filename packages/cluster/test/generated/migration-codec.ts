/** Builds the messages of key migrations with the code generated from `proto/`. */
import { create } from "@bufbuild/protobuf";
import type { KeyLayout } from "../../src/ports/key-layout.ts";
import type { MigrationCommand } from "../../src/shard/command.ts";
import type { ShardMigrationState } from "../../src/shard/shard-migration.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import type * as entry from "../gen/khonsu/shard/v1/entry_pb.ts";
import * as pb from "../gen/khonsu/shard/v1/migration_pb.ts";

export function fromLayout({ delimiter, shardCount, migrations }: KeyLayout): pb.KeyLayout {
  const message = create(pb.KeyLayoutSchema, {
    shardCount,
    migrations: migrations.map(({ spans, ...rest }) => ({
      ...rest,
      spans: spans.map(({ from, to }) => ({ from: BigInt(from), to: BigInt(to) })),
    })),
  });
  if (delimiter !== undefined) message.delimiter = delimiter;
  return message;
}

export function fromMigrationCommand(command: MigrationCommand): entry.Entry["command"] {
  switch (command.kind) {
    case "give": {
      const fields = { layout: fromLayout(command.layout), round: command.round };
      return { case: "give", value: create(pb.GiveSchema, fields) };
    }
    case "withdraw":
      return { case: "withdraw", value: create(pb.WithdrawSchema, command) };
    case "receive": {
      const { attempt, layout, piece, migrationNumber, upTo, versions } = command;
      const message = create(pb.ReceiveSchema, { migrationNumber, attempt, piece });
      if (layout !== undefined) message.layout = fromLayout(layout);
      if (upTo !== undefined) message.upTo = BigInt(upTo);
      if (command.fragment !== undefined) message.fragment = command.fragment;
      if (command.afterBytes !== undefined) message.afterBytes = BigInt(command.afterBytes);
      message.versions = versions.map(({ chunksBefore, chunks, key, timestamp }) =>
        create(pb.ReceivedVersionSchema, {
          key: fromText(key),
          timestamp: BigInt(timestamp),
          chunksBefore,
          deleted: chunks === undefined,
          chunks: [...(chunks ?? [])],
        }),
      );
      return { case: "receive", value: message };
    }
    case "take": {
      const { attempt, clock, gcFloor, pieces, migrationNumber } = command;
      const fields = { migrationNumber, attempt, pieces, clock: BigInt(clock), gcFloor: BigInt(gcFloor) };
      return { case: "take", value: create(pb.TakeSchema, fields) };
    }
    case "forget":
      return { case: "forget", value: create(pb.ForgetSchema, command) };
  }
}

export function fromMigrationState(state: ShardMigrationState): pb.MigrationState {
  const { closing, incoming, given, layout, taken, withdrawn } = state;
  const message = create(pb.MigrationStateSchema, { given: [...given] });
  if (layout !== undefined) message.layout = fromLayout(layout);
  if (withdrawn !== undefined) message.withdrawn = create(pb.WithdrawSchema, withdrawn);
  if (closing !== undefined) {
    message.closing = create(pb.GiveSchema, { layout: fromLayout(closing.layout), round: closing.round });
  }
  if (incoming !== undefined) {
    const { attempt, pieces, upTo } = incoming;
    const fields = { layout: fromLayout(incoming.layout), attempt, pieces, upTo: BigInt(upTo) };
    message.incoming = create(pb.IncomingMigrationSchema, fields);
  }
  if (taken !== undefined) {
    message.taken = create(pb.TakenSchema, {
      migrationNumber: taken.migrationNumber,
      clock: BigInt(taken.clock),
    });
  }
  return message;
}
