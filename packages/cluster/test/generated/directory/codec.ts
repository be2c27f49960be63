/** Encodes messages of the directory with the generated code, for comparison with the production codec. */

import { create, toBinary } from "@bufbuild/protobuf";
import type {
  Admission,
  DirectoryCommand,
  DirectoryOutcome,
  DirectoryRefusal,
} from "../../../src/directory/command.ts";
import type {
  DirectoryState,
  GroupMove,
  GroupRecord,
  Member,
  MemberState,
  ReplicaIdentity,
} from "../../../src/directory/state.ts";
import * as pb from "../../gen/khonsu/directory/v1/directory_pb.ts";
import { fromGrowth, fromMigrations, fromSpan } from "./migrations-codec.ts";

const STATE: Readonly<Record<MemberState, pb.MemberState>> = {
  active: pb.MemberState.ACTIVE,
  leaving: pb.MemberState.LEAVING,
  gone: pb.MemberState.GONE,
};

export function encodeState(state: DirectoryState): Uint8Array {
  return toBinary(pb.StateSchema, fromState(state));
}

export function encodeDirectoryCommand(command: DirectoryCommand): Uint8Array {
  return toBinary(pb.CommandSchema, fromCommand(command));
}

export function fromReplica({ node, incarnation }: ReplicaIdentity): pb.Replica {
  return create(pb.ReplicaSchema, { node, incarnation });
}

function fromMove({ add, remove }: GroupMove): pb.Move {
  return create(pb.MoveSchema, {
    ...(add === undefined ? {} : { add: fromReplica(add) }),
    ...(remove === undefined ? {} : { remove: fromReplica(remove) }),
  });
}

export function fromState(state: DirectoryState): pb.State {
  const { version, clusterId, shardCount, delimiter, replicas, lastIncarnation, members, groups } = state;
  return create(pb.StateSchema, {
    ...(state.migrations === undefined ? {} : { migrations: fromMigrations(state.migrations) }),
    ...(state.growth === undefined ? {} : { growth: fromGrowth(state.growth) }),
    version: BigInt(version),
    clusterId,
    shardCount,
    ...(delimiter === undefined ? {} : { delimiter }),
    replicas,
    lastIncarnation,
    members: Array.from(members.values(), fromMember),
    groups: Array.from(groups.values(), fromGroup),
  });
}

function fromMember({ zone, state, ...rest }: Member): pb.Member {
  return create(pb.MemberSchema, { ...rest, ...(zone === undefined ? {} : { zone }), state: STATE[state] });
}

function fromGroup({ group, replicas, move, founders = [] }: GroupRecord): pb.Group {
  return create(pb.GroupSchema, {
    group,
    replicas: replicas.map(fromReplica),
    founders: founders.map(fromReplica),
    ...(move === undefined ? {} : { move: fromMove(move) }),
  });
}

export function fromAdmission({ zone, node, nonce, address, weight }: Admission): pb.Admit {
  return create(pb.AdmitSchema, { node, nonce, address, weight, ...(zone === undefined ? {} : { zone }) });
}

export function fromCommand(command: DirectoryCommand): pb.Command {
  return create(pb.CommandSchema, { command: commandCase(command) });
}

function commandCase(command: DirectoryCommand): pb.Command["command"] {
  switch (command.kind) {
    case "found":
      return { case: "found", value: fromState(command.state) };
    case "admit":
      return { case: "admit", value: fromAdmission(command.admission) };
    case "update": {
      const { node, address, weight } = command;
      const fields = {
        node,
        ...(address === undefined ? {} : { address }),
        ...(weight === undefined ? {} : { weight }),
      };
      return { case: "update", value: create(pb.UpdateSchema, fields) };
    }
    case "remove":
      return { case: "remove", value: create(pb.RemoveSchema, { node: command.node }) };
    case "retire":
      return { case: "retire", value: create(pb.RetireSchema, { node: command.node }) };
    case "setReplicas":
      return { case: "setReplicas", value: create(pb.SetReplicasSchema, { replicas: command.replicas }) };
    case "beginMove": {
      const { group, add, remove } = command;
      const fields = {
        group,
        ...(add === undefined ? {} : { add }),
        ...(remove === undefined ? {} : { remove: fromReplica(remove) }),
      };
      return { case: "beginMove", value: create(pb.BeginMoveSchema, fields) };
    }
    case "endMove": {
      const fields = { group: command.group, move: fromMove(command.move) };
      return { case: "endMove", value: create(pb.EndMoveSchema, fields) };
    }
    case "cancelMove": {
      const fields = { group: command.group, add: fromReplica(command.add) };
      return { case: "cancelMove", value: create(pb.CancelMoveSchema, fields) };
    }
    case "beginMigration": {
      const { founders, source, spans, target } = command;
      const fields = { source, founders: [...founders], spans: spans.map(fromSpan) };
      const message = create(pb.BeginMigrationSchema, fields);
      if (target !== undefined) message.target = target;
      return { case: "beginMigration", value: message };
    }
    case "cancelMigration":
      return {
        case: "cancelMigration",
        value: create(pb.CancelMigrationSchema, { migrationNumber: command.migrationNumber }),
      };
    case "endMigration": {
      const fields = { migrationNumber: command.migrationNumber, done: command.isDone };
      return { case: "endMigration", value: create(pb.EndMigrationSchema, fields) };
    }
    case "removeShard": {
      const fields = { shard: command.shard, epoch: command.epoch, idFloor: BigInt(command.idFloor) };
      return { case: "removeShard", value: create(pb.RemoveShardSchema, fields) };
    }
    case "setGrowth":
      return { case: "setGrowth", value: fromGrowth(command) };
  }
}

export function fromRefusal(refusal: DirectoryRefusal): pb.Refused {
  return create(pb.RefusedSchema, { ...refusal });
}

export function fromOutcome(outcome: DirectoryOutcome): pb.Outcome {
  return create(pb.OutcomeSchema, {
    outcome:
      outcome.kind === "done"
        ? { case: "done", value: BigInt(outcome.version) }
        : { case: "refused", value: fromRefusal(outcome.refusal) },
  });
}
