/**
 * TX-70: a commit that is the next entry of the log, certified and applied to its tables while the entry is
 * being synced. A session in the node can then run the following transaction on its result. Nothing is
 * installed before the entry is decided, and that transaction commits only if the prediction has held.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { LocalValue, Prediction } from "../ports/shard-access.ts";
import type { Install } from "../shard/certify.ts";
import type { Applied } from "../shard/state-machine.ts";
import type { RowsRead } from "../shard/transaction.ts";

/** Like `Prediction.read`, for the state before the commit. */
export type ReadBefore = (read: RowsRead, epoch: number | undefined) => LocalValue | undefined;

/** @internal */
export class PredictedCommit implements Prediction {
  readonly shard: number;
  readonly timestamp: CommitTimestamp;
  readonly settled: Promise<void>;
  hasHeld: boolean | undefined = undefined;
  #installs: readonly Install[];
  readonly #readBefore: ReadBefore;
  #resolve: () => void = () => {};

  constructor(shard: number, { timestamp, installs }: NonNullable<Applied["installed"]>, before: ReadBefore) {
    this.shard = shard;
    this.timestamp = timestamp;
    this.#installs = installs;
    this.#readBefore = before;
    this.settled = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  read(read: RowsRead, epoch: number | undefined): LocalValue | undefined {
    const before = this.#readBefore(read, epoch);
    const install = this.#installs.find(({ key }) => key === read.key);
    // A value that was written as a whole may lack its rows or indexes.
    if (before === undefined || (install !== undefined && install.changes === undefined)) return undefined;
    const isKept = () => this.hasHeld !== false && before.isKept();
    return install === undefined
      ? { ...before, isKept }
      : { ...before, at: this.timestamp, version: this.timestamp, value: install.value!, isKept };
  }

  /** @param installed by the next entry; undefined if there is none */
  settle(installed: Applied["installed"]): void {
    const installs = this.#installs;
    this.hasHeld =
      installed?.timestamp === this.timestamp &&
      installed.installs.length === installs.length &&
      installed.installs.every((install, i) => install === installs[i]);
    this.#installs = [];
    this.#resolve();
  }
}
