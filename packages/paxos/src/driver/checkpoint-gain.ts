/**
 * Decides whether a checkpoint would shorten startup. The replica requests checkpoints based on the size of
 * the previous one (`checkpoint-pace.ts`). While the state grows with the log, as during an import, the next
 * checkpoint would be as large as everything it replaces. Only the application knows that, so the driver
 * postpones such a checkpoint. It also requests one after short commands that are expensive to replay.
 */

import { ENTRY_BYTES, LOG_TO_CHECKPOINT_RATIO, LONG_LOG_BYTES } from "../checkpoint/checkpoint-pace.ts";
import type { StateMachine } from "./interfaces.ts";

/** A checkpoint up to this size is so cheap that it is always written. */
const SMALL_BYTES = 2 ** 20;
/** Once startup takes seconds, a checkpoint only needs to replace this many times its own size. */
const GAIN_MIN = 1.5;
/** Rebuilding this much of the state takes about a second. */
const REBUILT_BYTES_MIN = 2 ** 25;
/** At a close, a checkpoint is written for a tenth of a second, and for that share of its own size. */
const CLOSING_BYTES_MIN = 2 ** 22;
const CLOSING_SHARE = 16;

type Application = Pick<StateMachine, "savedBytes" | "rebuiltBytes">;

export class CheckpointGain {
  private readonly application: Application;
  /** The bytes that startup would read: the last checkpoint and the log since. */
  private startBytes = 0;
  private rebuiltAtCheckpoint = 0;
  private isPostponed = false;

  constructor(application: Application) {
    this.application = application;
  }

  onApplied(commandBytes: number): void {
    this.startBytes += commandBytes + ENTRY_BYTES;
  }

  /** Records a checkpoint of the current state. */
  onCheckpoint(bytes: number): void {
    this.startBytes = bytes;
    this.rebuiltAtCheckpoint += this.rebuiltBytes;
    this.isPostponed = false;
  }

  /**
   * Whether the driver writes the checkpoint that the replica requests. Otherwise it is postponed.
   *
   * @param isClosing whether a startup is about to follow
   */
  admit(isClosing = false): boolean {
    const bytes = this.checkpointBytes;
    if (this.pays(bytes) || (isClosing && this.paysAtClose)) this.onCheckpoint(bytes);
    else this.isPostponed = true;
    return !this.isPostponed;
  }

  /** Whether the driver requests a checkpoint. While one is postponed, the log keeps deleted data. */
  get isDue(): boolean {
    return (this.isPostponed || this.rebuiltBytes >= REBUILT_BYTES_MIN) && this.pays(this.checkpointBytes);
  }

  /** Whether a checkpoint now would noticeably shorten the startup that follows. */
  get paysAtClose(): boolean {
    return this.rebuiltBytes >= Math.max(CLOSING_BYTES_MIN, this.checkpointBytes / CLOSING_SHARE);
  }

  /** Since the last checkpoint. */
  private get rebuiltBytes(): number {
    return (this.application.rebuiltBytes?.() ?? 0) - this.rebuiltAtCheckpoint;
  }

  private get checkpointBytes(): number {
    return this.application.savedBytes?.() ?? 0;
  }

  private pays(checkpointBytes: number): boolean {
    const startBytes = this.startBytes + this.rebuiltBytes;
    const gain = startBytes < LONG_LOG_BYTES ? LOG_TO_CHECKPOINT_RATIO : GAIN_MIN;
    return checkpointBytes <= Math.max(SMALL_BYTES, startBytes / gain);
  }
}
