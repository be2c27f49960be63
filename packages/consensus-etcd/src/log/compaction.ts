/**
 * Compacts etcd's revision history, which would otherwise fill its quota. The logs do not need the history,
 * because each entry is a separate key. In each interval one node compacts up to the revision at which the
 * previous interval began, so that other users of the same etcd keep the revisions they may still be
 * watching.
 */
import type { Runtime } from "@khonsu/core";
import { compareModified, type Etcd, put, rangeOf, readBy } from "../client/etcd.ts";
import type { Keys } from "./keys.ts";
import { isUnreachable } from "./retrying.ts";

export interface CompactionOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly runtime: Runtime;
  /** In milliseconds. 0 disables compaction. */
  readonly everyMs: number;
  /** Receives the error of each round that reached etcd, or undefined if it succeeded. */
  readonly onRound: (error: unknown) => void;
}

/** Another user of the same etcd has compacted further. */
const ALREADY_DONE = /revision has been compacted/;
const NOTHING = new Uint8Array();

export class Compaction {
  readonly #options: CompactionOptions;
  /** The record of the last interval, as last seen by this node. */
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
        .then(onRound, (error) => {
          // The node reports an outage as such, and only while it lasts.
          if (!isUnreachable(error)) onRound(ALREADY_DONE.test(String(error)) ? undefined : error);
        })
        .finally(() => this.#schedule());
    });
  }

  /** The node that replaces the record compacts. The others read the new record. */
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
