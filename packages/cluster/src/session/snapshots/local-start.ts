/**
 * TX-67: a transaction's one attempt to take its snapshot from a replica in this process. It waits for the
 * reads that start together, as with `Promise.all`. If they are in several shards, it leaves the snapshot to
 * them (TX-20), because the clock of one shard may be below a version in another.
 */
export class LocalStart {
  readonly #shards = new Set<number>();
  #taking: Promise<unknown> | undefined;

  constructor(take: () => Promise<unknown> | undefined) {
    this.#taking = Promise.resolve()
      .then(() => (this.#shards.size === 1 ? take() : undefined))
      .finally(() => {
        this.#taking = undefined;
      });
  }

  /** Returns what a first read of the shard has to wait for; undefined once the attempt has ended. */
  join(shard: number): Promise<unknown> | undefined {
    this.#shards.add(shard);
    return this.#taking;
  }
}
