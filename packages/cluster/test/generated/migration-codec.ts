/** Builds the messages of key migrations with the code generated from `proto/`. */
import { create } from "@bufbuild/protobuf";
import type { KeyLayout } from "../../src/ports/key-layout.ts";
import type { MigrationCommand } from "../../src/shard/command.ts";
import type { ShardMigrationState } from "../../src/shard/shard-migration.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import type * as entry from "../gen/khonsu/shard/v1/entry_pb.ts";
import * as pb from "../gen/khonsu/shard/v1/shift_pb.ts";

export function fromLayout({ delimiter, shardCount, shifts }: KeyLayout): pb.KeyLayout {
  const message = create(pb.KeyLayoutSchema, {
    shardCount,
    shifts: shifts.map(({ spans, ...rest }) => ({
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
      const { attempt, layout, piece, shift, upTo, versions } = command;
      const message = create(pb.ReceiveSchema, { shift, attempt, piece });
      if (layout !== undefined) message.layout = fromLayout(layout);
      if (upTo !== undefined) message.upTo = BigInt(upTo);
      if (command.fragment !== undefined) message.fragment = command.fragment;
      if (command.afterBytes !== undefined) message.afterBytes = BigInt(command.afterBytes);
      message.versions = versions.map(({ behind, chunks, key, timestamp }) =>
        create(pb.ReceivedVersionSchema, {
          key: fromText(key),
          timestamp: BigInt(timestamp),
          behind,
          deleted: chunks === undefined,
          chunks: [...(chunks ?? [])],
        }),
      );
      return { case: "receive", value: message };
    }
    case "take": {
      const { attempt, clock, gcFloor, pieces, shift } = command;
      const fields = { shift, attempt, pieces, clock: BigInt(clock), gcFloor: BigInt(gcFloor) };
      return { case: "take", value: create(pb.TakeSchema, fields) };
    }
    case "forget":
      return { case: "forget", value: create(pb.ForgetSchema, command) };
  }
}

export function fromMigrationState(state: ShardMigrationState): pb.ShiftingState {
  const { closing, coming, given, layout, taken, withdrawn } = state;
  const message = create(pb.ShiftingStateSchema, { given: [...given] });
  if (layout !== undefined) message.layout = fromLayout(layout);
  if (withdrawn !== undefined) message.withdrawn = create(pb.WithdrawSchema, withdrawn);
  if (closing !== undefined) {
    message.closing = create(pb.GiveSchema, { layout: fromLayout(closing.layout), round: closing.round });
  }
  if (coming !== undefined) {
    const { attempt, pieces, upTo } = coming;
    const fields = { layout: fromLayout(coming.layout), attempt, pieces, upTo: BigInt(upTo) };
    message.coming = create(pb.ComingSchema, fields);
  }
  if (taken !== undefined) {
    message.taken = create(pb.TakenSchema, { shift: taken.shift, clock: BigInt(taken.clock) });
  }
  return message;
}
