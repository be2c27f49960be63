/** Encodes messages of the directory with the generated code, for comparison with the production codec. */

import { create, toBinary } from "@bufbuild/protobuf";
import type { DirectoryRequest, DirectoryResponse, GroupChange } from "../../../src/directory/request.ts";
import * as pb from "../../gen/khonsu/directory/v1/request_pb.ts";
import { fromAdmission, fromCommand, fromOutcome, fromRefusal, fromReplica, fromState } from "./codec.ts";

const CHANGE: Readonly<Record<GroupChange["kind"], pb.GroupChangeKind>> = {
  add: pb.GroupChangeKind.ADD,
  promote: pb.GroupChangeKind.PROMOTE,
  remove: pb.GroupChangeKind.REMOVE,
  transfer: pb.GroupChangeKind.TRANSFER,
};

export function encodeRequest(request: DirectoryRequest): Uint8Array {
  return toBinary(pb.RequestSchema, create(pb.RequestSchema, { request: fromRequest(request) }));
}

export function encodeResponse(response: DirectoryResponse): Uint8Array {
  return toBinary(pb.ResponseSchema, create(pb.ResponseSchema, { response: fromResponse(response) }));
}

function fromRequest(request: DirectoryRequest): pb.Request["request"] {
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
    case "supportsMigrations":
      return { case: "supportsMigrations", value: create(pb.SupportsMigrationsSchema) };
    case "usage":
      return { case: "usage", value: create(pb.UsageRequestSchema) };
    case "changeGroup": {
      const { group, change } = request;
      const fields = { group, kind: CHANGE[change.kind], replica: fromReplica(change.replica) };
      return { case: "changeGroup", value: create(pb.ChangeGroupSchema, fields) };
    }
  }
}

function fromResponse(response: DirectoryResponse): pb.Response["response"] {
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
