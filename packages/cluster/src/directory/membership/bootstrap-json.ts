/**
 * The bootstrap state as the node record stores it: protobuf's JSON mapping of `State`, in which a 64-bit
 * integer is a string and a field with its default value is omitted. A bootstrap state has only active
 * members, and no moves, key migrations or growth policy.
 */

import type { ReplicaIdentity } from "../../ports/consensus.ts";
import { byNumber, type DirectoryState, type Member } from "../state.ts";

const ACTIVE = "MEMBER_STATE_ACTIVE";

export interface BootstrapJson {
  readonly version: string;
  readonly clusterId?: string;
  readonly shardCount: number;
  readonly delimiter?: string | undefined;
  readonly replicas: number;
  readonly lastIncarnation: number;
  readonly members: readonly (Partial<Omit<Member, "state">> & { readonly state: typeof ACTIVE })[];
  readonly groups: readonly { readonly group?: number; readonly replicas: readonly ReplicaIdentity[] }[];
}

export function toBootstrapJson(state: DirectoryState): BootstrapJson {
  const { clusterId, shardCount, delimiter, replicas, lastIncarnation } = state;
  if (state.version !== 1) throw new Error("Invariant: a bootstrap state has version 1");
  return {
    version: String(state.version),
    clusterId,
    shardCount,
    delimiter,
    replicas,
    lastIncarnation,
    members: Array.from(state.members.values(), ({ node, address, zone, weight, incarnation, nonce }) => {
      return { node, address, zone, weight, incarnation, nonce, state: ACTIVE };
    }),
    groups: Array.from(state.groups.values(), ({ group, replicas }) => ({
      ...(group !== 0 && { group }),
      replicas,
    })),
  };
}

export function fromBootstrapJson(json: BootstrapJson): DirectoryState {
  const { clusterId = "", shardCount, delimiter, replicas, lastIncarnation } = json;
  const members = json.members.map(
    ({ node = 0, address = "", zone, weight = 0, incarnation = 0, nonce = "" }): Member => {
      return { node, address, zone, weight, incarnation, nonce, state: "active" };
    },
  );
  const groups = json.groups.map(({ group = 0, replicas }) => ({ group, replicas, move: undefined }));
  return {
    version: Number(json.version),
    clusterId,
    shardCount,
    delimiter,
    replicas,
    lastIncarnation,
    members: byNumber(members, ({ node }) => node),
    groups: byNumber(groups, ({ group }) => group),
  };
}
