/**
 * The directory as one node knows it: its newest state, and a way to change it. Nodes with a replica of its
 * log learn of changes from the log. All nodes also poll each other regularly, so that changes reach nodes
 * without a replica, including those whose replica a change has just removed. An older state never replaces a
 * newer one (PL-4).
 */

import type { Runtime } from "@khonsu/core";
import { ClusterError } from "../errors.ts";
import type { Consensus } from "../ports/consensus.ts";
import { BackgroundTimer } from "../time/background-timer.ts";
import { jittered, pause } from "../time/pause.ts";
import { encodeDirectoryCommand } from "./codec.ts";
import type { DirectoryCommand, DirectoryOutcome, DirectoryRefusal } from "./command.ts";
import type { DirectoryRequest, DirectoryResponse } from "./request.ts";
import { DIRECTORY_GROUP, type DirectoryState } from "./state.ts";

/** Calls another node. Rejects if the node cannot be reached or does not respond in time. @internal */
export type CallNode = (node: number, request: DirectoryRequest) => Promise<DirectoryResponse>;

/** What the parts of a member share. @internal */
export interface MemberContext {
  readonly self: number;
  readonly directory: Directory;
  readonly runtime: Runtime;
  /** Calls any node, including this one. */
  readonly call: CallNode;
  readonly isClosed: () => boolean;
}

/** @internal */
export interface DirectoryOptions {
  readonly self: number;
  readonly runtime: Runtime;
  /** Required, unless `ask` is given. */
  readonly call: CallNode;
  /** The interval for polling other nodes for directory changes, in milliseconds. Default 200. */
  readonly pollMs?: number | undefined;
  /** How long the node tries to make a change, in milliseconds. Default 10,000. */
  readonly changeMs?: number | undefined;
}

/** The factor by which the polling interval grows while a node follows the directory's log. */
const TOLD_FACTOR = 5;

/** @internal */
export class Directory {
  readonly #options: DirectoryOptions;
  readonly #call: CallNode;
  readonly #timer: BackgroundTimer;
  readonly #listeners = new Set<(state: DirectoryState) => void>();
  #state: DirectoryState | undefined = undefined;
  #consensus: Consensus | undefined = undefined;

  constructor(options: DirectoryOptions) {
    this.#options = options;
    this.#call = options.call;
    this.#timer = new BackgroundTimer(options.runtime);
    this.#schedulePoll();
  }

  /** The newest state that this node knows; undefined until it has one. */
  get state(): DirectoryState | undefined {
    return this.#state;
  }

  /** Whether the replica of the directory's log on this node is the leader. */
  get isLeader(): boolean {
    return this.#consensus?.status().isLeader ?? false;
  }

  /** The replica of the directory's log on this node, if it has one. */
  get consensus(): Consensus | undefined {
    return this.#consensus;
  }

  /** Calls `listener` with each newer state. @returns a function that removes it */
  listen(listener: (state: DirectoryState) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Adopts a state from any source if it is newer. */
  learn(state: DirectoryState): void {
    const before = this.#state;
    if (before !== undefined && before.clusterId !== state.clusterId) return;
    if (before !== undefined && state.version <= before.version) return;
    this.#state = state;
    for (const listener of this.#listeners) listener(state);
  }

  /** Sets the replica of the directory's log on this node; undefined if it no longer has one. */
  host(consensus: Consensus | undefined): void {
    this.#consensus = consensus;
  }

  /**
   * Makes a change through the nodes that host the directory. A change can safely be retried.
   *
   * @throws ClusterError with the code of the refusal; `KHONSU_UNAVAILABLE` if the outcome was not known in
   * time, in which case the change may still be made
   */
  async change(command: DirectoryCommand): Promise<void> {
    const { runtime, changeMs = 10_000 } = this.#options;
    const deadline = runtime.now() + changeMs;
    let last: unknown;
    do {
      try {
        const outcome = await this.propose(command);
        if (outcome?.kind === "done") return;
        if (outcome?.kind === "refused") throw toError(outcome.refusal);
        // The command was decided, but its outcome is not known here. Repeating it changes nothing.
      } catch (error) {
        if (error instanceof ClusterError && error.code !== "KHONSU_UNAVAILABLE") throw error;
        last = error;
      }
      await pause(runtime, jittered(runtime, 100));
    } while (runtime.now() < deadline && !this.#timer.isClosed);
    throw unavailable(last);
  }

  /**
   * Tries once, through the log on this node, or through each node that hosts the directory. Resolves with
   * undefined if the command was decided and its outcome is not known.
   */
  async propose(command: DirectoryCommand): Promise<DirectoryOutcome | undefined> {
    if (this.#consensus !== undefined) {
      try {
        return await this.proposeHere(command);
      } catch {
        // The replica was removed or cannot reach a quorum. Another may succeed.
      }
    }
    let last: unknown;
    for (const node of this.keepers()) {
      if (node === this.#options.self) continue;
      try {
        const response = await this.#call(node, { kind: "change", command });
        if (response.kind === "outcome") return response.outcome;
        last = response.kind === "refused" ? new Error(response.refusal.message) : undefined;
      } catch (error) {
        last = error;
      }
    }
    throw unavailable(last);
  }

  /**
   * Tries once through the log on this node, on behalf of another node. It does not forward the request: if
   * all logs failed, nodes would otherwise call each other in circles, with more requests each time.
   */
  async proposeHere(command: DirectoryCommand): Promise<DirectoryOutcome | undefined> {
    if (this.#consensus === undefined) throw unavailable(new Error("its log is not on this node"));
    const encoded = encodeDirectoryCommand(command);
    return (await this.#consensus.propose(encoded)) as DirectoryOutcome | undefined;
  }

  /**
   * Learns the changes that were made before the call. The state of a node that has just started is an old
   * one, since it grows with each entry that the node replays. Rejects if the changes cannot be learned.
   */
  async catchUp(): Promise<void> {
    if (this.#consensus !== undefined) return this.#consensus.readBarrier();
    const keepers = this.keepers();
    if (keepers.length === 0 || keepers.includes(this.#options.self))
      throw unavailable(new Error("its log is not open yet"));
    // One of them leads, and so has applied every change that was acknowledged.
    await Promise.all(keepers.map((node) => this.#fetchFrom(node)));
  }

  /** The nodes that host the directory, as far as this node knows. */
  keepers(): readonly number[] {
    return this.#state?.groups.get(DIRECTORY_GROUP)?.replicas.map(({ node }) => node) ?? [];
  }

  /** Stops polling other nodes. */
  close(): void {
    this.#timer.close();
  }

  #schedulePoll(): void {
    const { runtime, pollMs = 200 } = this.#options;
    // A node that follows the directory's log learns of changes immediately. It polls only in case it was
    // removed from the group without being told.
    const isReported = this.#consensus?.status().leader !== undefined;
    this.#timer.set(jittered(runtime, 2 * (isReported ? TOLD_FACTOR * pollMs : pollMs)), () => {
      this.#poll().finally(() => this.#schedulePoll());
    });
  }

  /** Polls one node for changes. Half of the requests go to nodes that host the directory. */
  async #poll(): Promise<void> {
    const { runtime, self } = this.#options;
    const state = this.#state;
    if (state === undefined) return;
    const all = [...state.members.values()]
      .filter((member) => member.state !== "gone")
      .map(({ node }) => node);
    const candidates = (runtime.random() < 0.5 ? this.keepers() : all).filter((node) => node !== self);
    const node = candidates[Math.floor(runtime.random() * candidates.length)];
    if (node === undefined) return;
    // If it fails, the next round polls another node.
    await this.#fetchFrom(node).catch(() => {});
  }

  async #fetchFrom(node: number): Promise<void> {
    const response = await this.#call(node, { kind: "fetch", after: this.#state!.version });
    if (response.kind === "state") this.learn(response.state);
  }
}

export function toError({ code, message, retryable }: DirectoryRefusal): ClusterError {
  return new ClusterError(code, message, { retryable });
}

function unavailable(cause: unknown): ClusterError {
  const why = cause instanceof Error ? `: ${cause.message}` : "";
  return new ClusterError("KHONSU_UNAVAILABLE", `The directory of the cluster cannot be reached${why}`, {
    retryable: true,
    cause,
  });
}
