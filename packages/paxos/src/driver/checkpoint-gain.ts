/**
 * Decides whether a checkpoint would shorten startup. The replica requests checkpoints based on the size of
 * the previous one (`checkpoint-pace.ts`). While the state grows with the log, as during an import, the next
 * checkpoint would be as large as everything it replaces. Only the application knows that, so the driver
 * postpones such a checkpoint.
 */

import { ENTRY_BYTES, LOG_TO_CHECKPOINT_RATIO, LONG_LOG_BYTES } from "../checkpoint/checkpoint-pace.ts";
import type { StateMachine } from "./interfaces.ts";

/** A checkpoint up to this size is so cheap that it is always written. */
const SMALL_BYTES = 2 ** 20;
/** Once startup takes seconds, a checkpoint only needs to replace this many times its own size. */
const GAIN_MIN = 1.5;

export class CheckpointGain {
  private readonly application: Pick<StateMachine, "savedBytes">;
  /** The bytes that startup would read: the last checkpoint and the log since. */
  private startBytes = 0;
  private isPostponed = false;

  constructor(application: Pick<StateMachine, "savedBytes">) {
    this.application = application;
  }

  onApplied(commandBytes: number): void {
    this.startBytes += commandBytes + ENTRY_BYTES;
  }

  /** Records a checkpoint of the current state. */
  onCheckpoint(bytes: number): void {
    this.startBytes = bytes;
    this.isPostponed = false;
  }

  /** Whether the driver writes the checkpoint that the replica requests. Otherwise it is postponed. */
  admit(): boolean {
    const bytes = this.checkpointBytes;
    if (this.pays(bytes)) this.onCheckpoint(bytes);
    else this.isPostponed = true;
    return !this.isPostponed;
  }

  /** Whether a postponed checkpoint is now worthwhile. Until it is written, the log keeps deleted data. */
  get isDue(): boolean {
    return this.isPostponed && this.pays(this.checkpointBytes);
  }

  private get checkpointBytes(): number {
    return this.application.savedBytes?.() ?? 0;
  }

  private pays(checkpointBytes: number): boolean {
    const gain = this.startBytes < LONG_LOG_BYTES ? LOG_TO_CHECKPOINT_RATIO : GAIN_MIN;
    return checkpointBytes <= Math.max(SMALL_BYTES, this.startBytes / gain);
  }
}
