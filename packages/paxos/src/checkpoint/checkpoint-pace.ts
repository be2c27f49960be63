/**
 * Decides when the state machine writes a checkpoint, and how much of the log below it is retained.
 *
 * A checkpoint byte costs about as much as a log byte to produce, write, read or send. A checkpoint is
 * therefore due only when it is small compared with the log since the previous one. Checkpoints then add a
 * third to the bytes written, and startup reads at most about four times the size of the state. For a large
 * log that would take too long, so there a checkpoint is due once replaying the log costs as much as loading
 * the previous checkpoint. Checkpoints then take at most about half of the work, however large the state is.
 *
 * A replica that lags by more log bytes than the checkpoint has is better served by the checkpoint, so the
 * log is retained only up to that size.
 */
import type { Log } from "../log/log.ts";
import { type Slot, slotAfter } from "../log/slot.ts";
import type { ResolvedOptions } from "../options.ts";

/**
 * Startup reads this many entries without noticeable delay, in about a tenth of a second. No checkpoint is
 * written for fewer entries, however small it would be.
 */
const CHEAP_ENTRIES = 8192;
/** The fixed startup cost of an entry, expressed in checkpoint bytes, in addition to its own bytes. */
export const ENTRY_BYTES = 128;
/** A checkpoint is due once the log since the previous one is this many times the size of that checkpoint. */
export const LOG_TO_CHECKPOINT_RATIO = 3;
/**
 * Replaying this much log at startup takes about five seconds. For a longer log, a checkpoint is due once the
 * replay costs as much as loading the previous checkpoint.
 */
export const LONG_LOG_BYTES = 2 ** 28;
/**
 * However small the checkpoint is, the log is retained up to both of these limits for slightly lagging
 * replicas, since a checkpoint would replace their whole state.
 */
const MOMENT_ENTRIES = 1024;
const MOMENT_BYTES = 2 ** 26;

export class CheckpointPace {
  private readonly options: ResolvedOptions;
  private entriesSince = 0;
  private bytesSince = 0;
  /** The size of the last checkpoint; 0 before the first. */
  private checkpointBytes = 0;

  constructor(options: ResolvedOptions) {
    this.options = options;
  }

  /** Whether an entry was applied since the last `restart`. */
  get hasEntries(): boolean {
    return this.entriesSince > 0;
  }

  /** Counts an applied entry of `bytes`. */
  onApplied(bytes: number): void {
    this.entriesSince++;
    this.bytesSince += bytes;
  }

  /**
   * @param inProgress whether a checkpoint is being written. If so, only the configured limits request
   * another.
   */
  isDue(inProgress: boolean): boolean {
    const { checkpointBytes, checkpointEntries } = this.options;
    const isAtLimit = this.entriesSince >= checkpointEntries || this.bytesSince >= checkpointBytes;
    const logBytes = this.bytesSince + ENTRY_BYTES * this.entriesSince;
    const wanted =
      logBytes < LONG_LOG_BYTES ? LOG_TO_CHECKPOINT_RATIO * this.checkpointBytes : this.checkpointBytes;
    if (isAtLimit && logBytes >= wanted) return true;
    return (
      !inProgress &&
      this.entriesSince >= CHEAP_ENTRIES &&
      this.bytesSince >= LOG_TO_CHECKPOINT_RATIO * this.checkpointBytes
    );
  }

  /** Resets the counters, because the state machine is writing a checkpoint or was restored from one. */
  restart(): void {
    this.entriesSince = 0;
    this.bytesSince = 0;
  }

  /** Records the size of a checkpoint that was written or received. */
  onCheckpoint(bytes: number): void {
    this.checkpointBytes = bytes;
  }
}

/**
 * The last slot to trim when a checkpoint of that size at `slot` becomes current; 0 if the whole log is
 * retained.
 */
export function trimmedBelow(
  log: Log,
  slot: Slot,
  checkpointBytes: number,
  { retainEntries }: ResolvedOptions,
): Slot {
  const lowest = Math.max(log.trimmed, slot - retainEntries) as Slot;
  let through = slot;
  let bytes = 0;
  while (through > lowest) {
    bytes += log.sizeAt(through);
    if (bytes > checkpointBytes && (slot - through >= MOMENT_ENTRIES || bytes > MOMENT_BYTES)) break;
    through = slotAfter(through, -1);
  }
  return through;
}
