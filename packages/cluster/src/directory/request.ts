/**
 * The questions that nodes ask each other about membership, and the answers, with their encoding
 * (proto/khonsu/directory/v1). They do not pass through a replicated log.
 */

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import * as pb from "../gen/khonsu/directory/v1/question_pb.ts";
import type { NodeUsage, ReplicaUsage } from "../migration/growth/usage.ts";
import { malformed } from "../wire/fields.ts";
import { known, toInteger } from "../wire/generated-messages.ts";
import {
  decoding,
  fromAdmission,
  fromCommand,
  fromOutcome,
  fromRefusal,
  fromReplica,
  fromState,
  toAdmission,
  toCommand,
  toOutcome,
  toRefusal,
  toReplica,
  toState,
} from "./codec.ts";
import type { Admission, DirectoryCommand, DirectoryOutcome, DirectoryRefusal } from "./command.ts";
import type { DirectoryState, ReplicaIdentity } from "./state.ts";

export interface GroupChange {
  readonly kind: "add" | "promote" | "remove" | "transfer";
  readonly replica: ReplicaIdentity;
}

/** The configuration of a group, as the answering replica knows it. */
export interface GroupView {
  readonly isLeader: boolean;
  readonly voters: readonly ReplicaIdentity[];
  readonly learners: readonly ReplicaIdentity[];
  /** Whether the node is about to stop and should not lead. */
  readonly isStopping: boolean;
}

export type DirectoryRequest =
  /** Asks a node for its identity. */
  | { readonly kind: "hello"; readonly node: number; readonly nonce: string }
  /** Asks for admission to the cluster. */
  | { readonly kind: "join"; readonly admission: Admission }
  /** Asks for the state of the directory if it is newer than version `after`. */
  | { readonly kind: "fetch"; readonly after: number }
  | { readonly kind: "change"; readonly command: DirectoryCommand }
  | { readonly kind: "inspect"; readonly group: number }
  /** Asks whether the node can take part in shifts of keys. An older version refuses the question. */
  | { readonly kind: "knowsShifts" }
  /** Asks for size and load of the node's replicas. A node that answers knows all commands about shards. */
  | { readonly kind: "usage" }
  /** Asks the leader of a group to change it. */
  | { readonly kind: "changeGroup"; readonly group: number; readonly change: GroupChange };

export type DirectoryResponse =
  | {
      readonly kind: "greeting";
      readonly self: Admission;
      /** Undefined if the node belongs to no cluster. */
      readonly clusterId: string | undefined;
      /** The founding state, for a founder that does not have it yet. */
      readonly founding: DirectoryState | undefined;
    }
  | { readonly kind: "state"; readonly state: DirectoryState }
  | { readonly kind: "nothingNew" }
  | { readonly kind: "outcome"; readonly outcome: DirectoryOutcome }
  | ({ readonly kind: "group" } & GroupView)
  | { readonly kind: "groupChanged" }
  | ({ readonly kind: "usage" } & NodeUsage)
  | { readonly kind: "refused"; readonly refusal: DirectoryRefusal };

const CHANGE: Readonly<Record<GroupChange["kind"], pb.GroupChangeKind>> = {
  add: pb.GroupChangeKind.ADD,
  promote: pb.GroupChangeKind.PROMOTE,
  remove: pb.GroupChangeKind.REMOVE,
  transfer: pb.GroupChangeKind.TRANSFER,
};

export function encodeRequest(request: DirectoryRequest): Uint8Array {
  return toBinary(pb.QuestionSchema, create(pb.QuestionSchema, { question: fromRequest(request) }));
}

/** @throws ClusterError `KHONSU_DIRECTORY_MALFORMED` */
export function decodeRequest(bytes: Uint8Array): DirectoryRequest {
  return decoding("question", bytes, () =>
    toRequest(known(fromBinary(pb.QuestionSchema, bytes), "a question").question),
  );
}

export function encodeResponse(response: DirectoryResponse): Uint8Array {
  return toBinary(pb.AnswerSchema, create(pb.AnswerSchema, { answer: fromResponse(response) }));
}

/** @throws ClusterError `KHONSU_DIRECTORY_MALFORMED` */
export function decodeResponse(bytes: Uint8Array): DirectoryResponse {
  return decoding("answer", bytes, () =>
    toResponse(known(fromBinary(pb.AnswerSchema, bytes), "an answer").answer),
  );
}

function fromRequest(request: DirectoryRequest): pb.Question["question"] {
  switch (request.kind) {
    case "hello": {
      const { node, nonce } = request;
      return { case: "hello", value: create(pb.HelloSchema, { node, nonce }) };
    }
    case "join":
      return { case: "join", value: fromAdmission(request.admission) };
    case "fetch":
      return { case: "fetch", value: create(pb.FetchSchema, { after: BigInt(request.after) }) };
    case "change":
      return { case: "change", value: fromCommand(request.command) };
    case "inspect":
      return { case: "inspect", value: create(pb.InspectGroupSchema, { group: request.group }) };
    case "knowsShifts":
      return { case: "knowsShifts", value: create(pb.KnowsShiftsSchema) };
    case "usage":
      return { case: "usage", value: create(pb.AskUsageSchema) };
    case "changeGroup": {
      const { group, change } = request;
      const fields = { group, kind: CHANGE[change.kind], replica: fromReplica(change.replica) };
      return { case: "changeGroup", value: create(pb.ChangeGroupSchema, fields) };
    }
  }
}

function toRequest(request: pb.Question["question"]): DirectoryRequest {
  switch (request.case) {
    case "hello": {
      const { node, nonce } = known(request.value, "a hello");
      return { kind: "hello", node, nonce };
    }
    case "join":
      return { kind: "join", admission: toAdmission(request.value) };
    case "fetch":
      return { kind: "fetch", after: toInteger(known(request.value, "a fetch").after, "a version") };
    case "change":
      return { kind: "change", command: toCommand(request.value) };
    case "inspect":
      return { kind: "inspect", group: known(request.value, "an inspection").group };
    case "changeGroup": {
      const { group, kind, replica } = known(request.value, "a change of a group");
      const named = (Object.keys(CHANGE) as GroupChange["kind"][]).find((name) => CHANGE[name] === kind);
      if (named === undefined) throw malformed(`a change of a group is of kind ${kind}`);
      return { kind: "changeGroup", group, change: { kind: named, replica: toReplica(replica) } };
    }
    case "knowsShifts":
      known(request.value, "a question for shifts");
      return { kind: "knowsShifts" };
    case "usage":
      known(request.value, "a question for the usage");
      return { kind: "usage" };
    case undefined:
      throw malformed("a question is empty");
  }
}

function fromResponse(response: DirectoryResponse): pb.Answer["answer"] {
  switch (response.kind) {
    case "greeting": {
      const { self, clusterId, founding } = response;
      const cluster = clusterId === undefined ? {} : { clusterId };
      const found = founding === undefined ? {} : { founding: fromState(founding) };
      return {
        case: "greeting",
        value: create(pb.GreetingSchema, { self: fromAdmission(self), ...cluster, ...found }),
      };
    }
    case "state":
      return { case: "state", value: fromState(response.state) };
    case "nothingNew":
      return { case: "nothingNew", value: create(pb.NothingNewSchema) };
    case "outcome":
      return { case: "outcome", value: fromOutcome(response.outcome) };
    case "group": {
      const { isLeader, isStopping, voters, learners } = response;
      const fields = {
        isLeader,
        isStopping,
        voters: voters.map(fromReplica),
        learners: learners.map(fromReplica),
      };
      return { case: "group", value: create(pb.GroupViewSchema, fields) };
    }
    case "groupChanged":
      return { case: "groupChanged", value: create(pb.GroupChangedSchema) };
    case "usage": {
      const replicas = response.replicas.map((each) => ({ ...each, bytes: BigInt(each.bytes) }));
      return { case: "usage", value: create(pb.NodeUsageSchema, { load: response.load, replicas }) };
    }
    case "refused":
      return { case: "refused", value: fromRefusal(response.refusal) };
  }
}

function toResponse(response: pb.Answer["answer"]): DirectoryResponse {
  switch (response.case) {
    case "greeting": {
      const { self, clusterId, founding } = known(response.value, "a greeting");
      const found = founding === undefined ? undefined : toState(founding);
      return {
        kind: "greeting",
        self: toAdmission(known(self, "an introduction")),
        clusterId,
        founding: found,
      };
    }
    case "state":
      return { kind: "state", state: toState(response.value) };
    case "nothingNew":
      return { kind: "nothingNew" };
    case "outcome":
      return { kind: "outcome", outcome: toOutcome(response.value) };
    case "group": {
      const { isLeader, isStopping, voters, learners } = known(response.value, "a group");
      return {
        kind: "group",
        isLeader,
        isStopping,
        voters: voters.map(toReplica),
        learners: learners.map(toReplica),
      };
    }
    case "groupChanged":
      return { kind: "groupChanged" };
    case "usage": {
      const { load, replicas } = known(response.value, "the usage of a node");
      return { kind: "usage", load, replicas: replicas.map(toReplicaUsage) };
    }
    case "refused":
      return { kind: "refused", refusal: toRefusal(response.value) };
    case undefined:
      throw malformed("an answer is empty");
  }
}

function toReplicaUsage(message: pb.ReplicaUsage): ReplicaUsage {
  const { bytes, isLeader, load, shard } = known(message, "the usage of a replica");
  return { shard, isLeader, bytes: toInteger(bytes, "a size"), load };
}
