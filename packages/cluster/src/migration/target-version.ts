/** Raises the target shard of a key migration to the feature version that the keys need (TX-38). */
import { ClusterError } from "../errors.ts";
import type { ShardRequest } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { unlessUnknown } from "../ports/unknown-request.ts";
import { MERGE_VERSION, ROWS_VERSION, WIDENING_VERSION } from "../shard/feature-versions.ts";

export class TargetVersion {
  readonly #shards: Pick<ShardAccess, "ask">;
  readonly #shard: number;
  /** The target has at least this version. */
  #known = MERGE_VERSION;
  /** The highest version that the target has been asked for. */
  #requested = MERGE_VERSION;

  constructor(shards: Pick<ShardAccess, "ask">, shard: number) {
    this.#shards = shards;
    this.#shard = shard;
  }

  /**
   * Raises the target to the version of the source shard. All nodes know that version, so only a majority of
   * the target has to be reachable. Rejects if the target cannot read the source's chunks afterwards.
   */
  async inherit(version: number): Promise<void> {
    if (version <= this.#known) return;
    // Nodes whose highest feature is rows read their chunks at any version, and switch when a client requests
    // it.
    if (version === ROWS_VERSION && this.#requested >= version) return;
    await this.#request(version);
    if (version > ROWS_VERSION && this.#known < version)
      throw new Error(`Shard ${this.#shard} has not switched to feature version ${version}`);
  }

  /**
   * Whether the target accepts a chunk in fragments. It switches if all nodes support them.
   *
   * @throws ClusterError `KHONSU_UNAVAILABLE`
   */
  async takesFragments(): Promise<boolean> {
    const isKnown = (): boolean => this.#known >= WIDENING_VERSION;
    if (!isKnown()) await this.#request(this.#known);
    return isKnown();
  }

  async #request(atLeast: number): Promise<void> {
    const isUnderstood = await this.#call({ kind: "featureVersion", isOfNode: false, atLeast });
    // Earlier releases reject `atLeast`.
    if (!isUnderstood && atLeast === ROWS_VERSION)
      await this.#call({ kind: "featureVersion", isOfNode: false });
    this.#requested = Math.max(this.#requested, atLeast);
  }

  /** Resolves with false if a node does not know the request. */
  async #call(request: ShardRequest): Promise<boolean> {
    try {
      const response = await this.#shards.ask(this.#shard, request).catch(unlessUnknown);
      if (response?.kind === "featureVersion") this.#known = Math.max(this.#known, response.version);
      return response !== undefined;
    } catch (cause) {
      const message = `Cannot reach shard ${this.#shard}, to which keys move`;
      throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, cause });
    }
  }
}
