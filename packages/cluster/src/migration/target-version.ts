/** Raises the target shard of a key migration to the feature version that the keys need (TX-38). */
import { ClusterError } from "../errors.ts";
import type { ShardRequest } from "../ports/messages.ts";
import type { ShardAccess } from "../ports/shard-access.ts";
import { MERGE_VERSION, ROWS_VERSION, WIDENING_VERSION } from "../shard/feature-versions.ts";

export class TargetVersion {
  readonly #shards: Pick<ShardAccess, "ask">;
  readonly #shard: number;
  /** The target has at least this version. */
  #known = MERGE_VERSION;
  /** The highest version that was requested. */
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
    const hasResponded = await this.#request(version);
    if (version <= ROWS_VERSION || this.#known >= version) return;
    if (hasResponded) throw new Error(`Shard ${this.#shard} has not switched to feature version ${version}`);
    throw new ClusterError("KHONSU_UNAVAILABLE", `Cannot reach shard ${this.#shard}, to which keys move`, {
      retryable: true,
    });
  }

  /** Whether the target accepts a chunk in fragments. It switches if all nodes support them. */
  async takesFragments(): Promise<boolean> {
    const isKnown = (): boolean => this.#known >= WIDENING_VERSION;
    if (!isKnown()) await this.#request(this.#known);
    return isKnown();
  }

  /** Resolves with whether the target has responded. */
  async #request(atLeast: number): Promise<boolean> {
    this.#requested = Math.max(this.#requested, atLeast);
    const hasResponded = await this.#call({ kind: "featureVersion", isOfNode: false, atLeast });
    // Earlier releases reject `atLeast`.
    if (hasResponded || atLeast !== ROWS_VERSION) return hasResponded;
    return this.#call({ kind: "featureVersion", isOfNode: false });
  }

  async #call(request: ShardRequest): Promise<boolean> {
    const response = await this.#shards.ask(this.#shard, request).catch(() => undefined);
    if (response?.kind === "featureVersion") this.#known = Math.max(this.#known, response.version);
    return response?.kind === "featureVersion";
  }
}
