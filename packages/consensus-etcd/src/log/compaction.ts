/**
 * Has etcd forget its history, which would fill its quota. The logs do not need it: their entries are keys of
 * their own. One node compacts in each interval, up to the revision at which the interval before began, so
 * that other users of the same etcd keep what they may still watch.
 */
import type { Runtime } from "@khonsu/core";
import { compareModified, type Etcd, put, rangeOf, readBy } from "../client/etcd.ts";
import type { Keys } from "./keys.ts";

export interface CompactionOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly runtime: Runtime;
  /** In milliseconds. 0: never. */
  readonly everyMs: number;
  /** Receives the error of each round, or undefined if it had none. */
  readonly onRound: (error: unknown) => void;
}

/** Another user of the same etcd has compacted further. */
const ALREADY_DONE = /revision has been compacted/;
const NOTHING = new Uint8Array();

export class Compaction {
  readonly #options: CompactionOptions;
  /** The record of the last interval, as this node knows it. */
  #known: bigint | undefined = undefined;
  #cancel: () => void = () => {};
  #isClosed = false;

  constructor(options: CompactionOptions) {
    this.#options = options;
    if (options.everyMs > 0) this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #schedule(): void {
    const { everyMs, onRound, runtime } = this.#options;
    if (this.#isClosed) return;
    this.#cancel = runtime.schedule(everyMs, () => {
      // After a failure the next interval compacts more.
      this.#round()
        .then(onRound, (error) => onRound(ALREADY_DONE.test(String(error)) ? undefined : error))
        .finally(() => this.#schedule());
    });
  }

  /** The node that replaces the record compacts. The others learn the new record. */
  async #round(): Promise<void> {
    const { etcd, keys } = this.#options;
    const key = keys.compacted;
    const known = this.#known;
    const response = await etcd.txn({
      compare: [compareModified(key, known ?? 0n)],
      success: [put(key, NOTHING), rangeOf({ key })],
      failure: [rangeOf({ key })],
    });
    this.#known = readBy(response, response.succeeded ? 1 : 0)[0]?.modRevision;
    if (response.succeeded && known !== undefined) await etcd.compact(known);
  }
}
