/** The commands in the directory's log, and their outcomes. Each may be proposed again. */
import type { DirectoryRefusalCode } from "../errors.ts";
import type { Span } from "../placement/key-layout.ts";
import type { ReplicaIdentity } from "../ports/consensus.ts";
import type { DirectoryState, GroupMove, GrowthPolicy } from "./state.ts";

/** A node that requests membership, or reports its current address. @internal */
export interface Admission {
  readonly node: number;
  /** Identifies the disk. A node with a wiped disk has a different nonce. */
  readonly nonce: string;
  readonly address: string;
  readonly zone: string | undefined;
  readonly weight: number;
}

/** @internal */
export type DirectoryCommand =
  /**
   * Bootstraps the cluster with the state that its bootstrap members agreed on. Later such commands have no
   * effect.
   */
  | { readonly kind: "found"; readonly state: DirectoryState }
  /** Makes a node a member. If its disk was wiped, the node gets a higher incarnation. */
  | { readonly kind: "admit"; readonly admission: Admission }
  | {
      readonly kind: "update";
      readonly node: number;
      readonly address?: string | undefined;
      readonly weight?: number | undefined;
    }
  /** Starts removing a member. Its replicas move away first. */
  | { readonly kind: "remove"; readonly node: number }
  /** Starts changing the replicas of a group. A new replica on node `add` gets its incarnation here. */
  | {
      readonly kind: "beginMove";
      readonly group: number;
      readonly add: number | undefined;
      readonly remove: ReplicaIdentity | undefined;
    }
  /** Records that the group has completed the move. */
  | { readonly kind: "endMove"; readonly group: number; readonly move: GroupMove }
  /** Cancels a move: the new replica is removed, and the old one stays. */
  | {
      readonly kind: "cancelMove";
      readonly group: number;
      readonly add: ReplicaIdentity;
      /** The node of the new replica reports that its data is lost. */
      readonly isLost?: boolean | undefined;
    }
  /** Records that a leaving member no longer has replicas and has left. */
  | { readonly kind: "retire"; readonly node: number }
  | { readonly kind: "setReplicas"; readonly replicas: number }
  /** Starts migrating keys from one shard to another, or to a new one with replicas on `founders`. */
  | {
      readonly kind: "beginMigration";
      readonly source: number;
      readonly target: number | undefined;
      readonly spans: readonly Span[];
      readonly founders: readonly number[];
    }
  | { readonly kind: "cancelMigration"; readonly migrationNumber: number }
  /** Records that the target shard owns the keys, or that the migration was cancelled. */
  | { readonly kind: "endMigration"; readonly migrationNumber: number; readonly isDone: boolean }
  /**
   * Dissolves the group of a shard that had no keys and no unfinished transactions in the epoch `epoch`.
   */
  | {
      readonly kind: "removeShard";
      readonly shard: number;
      readonly epoch: number;
      readonly idFloor: number;
    }
  /** Undefined values are left unchanged. */
  | ({ readonly kind: "setGrowth" } & GrowthPolicy);

/** @internal */
export interface DirectoryRefusal {
  readonly code: DirectoryRefusalCode;
  readonly message: string;
  readonly retryable: boolean;
}

/** @internal */
export type DirectoryOutcome =
  /** The change was made, by this command or earlier. */
  | { readonly kind: "done"; readonly version: number }
  | { readonly kind: "refused"; readonly refusal: DirectoryRefusal };
