/** The requests and responses about membership that nodes exchange outside the replicated log. */

import type { ReplicaIdentity } from "../ports/consensus.ts";
import type { Admission, DirectoryCommand, DirectoryOutcome, DirectoryRefusal } from "./command.ts";
import type { DirectoryState } from "./state.ts";

/** @internal */
export interface GroupChange {
  readonly kind: "add" | "promote" | "remove" | "transfer";
  readonly replica: ReplicaIdentity;
}

/** The configuration of a group, as the responding replica knows it. @internal */
export interface GroupView {
  readonly isLeader: boolean;
  readonly voters: readonly ReplicaIdentity[];
  readonly learners: readonly ReplicaIdentity[];
  /** Whether the replica should not lead: its node is full or about to stop, or it could not take over. */
  readonly isStopping: boolean;
}

export interface NodeUsage {
  /** The fraction of one CPU that the node has used recently. */
  readonly load: number;
  readonly replicas: readonly ReplicaUsage[];
}

export interface ReplicaUsage {
  readonly shard: number;
  readonly isLeader: boolean;
  /** The bytes of the newest values. */
  readonly bytes: number;
  /** The part of the node's load that is due to this replica, by its share of the requests. */
  readonly load: number;
}

/** @internal */
export type DirectoryRequest =
  /** Asks a node for its identity. */
  | { readonly kind: "hello"; readonly node: number; readonly nonce: string }
  /** Requests admission to the cluster. */
  | { readonly kind: "join"; readonly admission: Admission }
  /** Requests the state of the directory if it is newer than version `after`. */
  | { readonly kind: "fetch"; readonly after: number }
  | { readonly kind: "change"; readonly command: DirectoryCommand }
  | { readonly kind: "inspect"; readonly group: number }
  /** From a node of 0.5.0, which waits for every response before the first key migration. */
  | { readonly kind: "supportsMigrations" }
  /** Requests the size and load of the node's replicas. */
  | { readonly kind: "usage" }
  /** From a node of 0.5.0, which waits for every response before it sends `isLost` in `cancelMove`. */
  | { readonly kind: "supportsLostReplicas" }
  /** Says what the sender is short of, or that it has room again. */
  | { readonly kind: "room"; readonly shortage?: string | undefined }
  /** Asks the leader of a group to change it. */
  | { readonly kind: "changeGroup"; readonly group: number; readonly change: GroupChange };

/** @internal */
export type DirectoryResponse =
  | {
      readonly kind: "greeting";
      readonly self: Admission;
      /** Undefined if the node belongs to no cluster. */
      readonly clusterId: string | undefined;
      /** The bootstrap state, for a bootstrap member that does not have it yet. */
      readonly founding: DirectoryState | undefined;
    }
  | { readonly kind: "state"; readonly state: DirectoryState }
  | { readonly kind: "nothingNew" }
  | { readonly kind: "outcome"; readonly outcome: DirectoryOutcome }
  | ({ readonly kind: "group" } & GroupView)
  | { readonly kind: "groupChanged" }
  | ({ readonly kind: "usage" } & NodeUsage)
  | { readonly kind: "refused"; readonly refusal: DirectoryRefusal };
