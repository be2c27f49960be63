/**
 * Decides when the state machine makes an image, and how much of the log below the image is kept.
 *
 * A byte of an image costs about as much as a byte of the log, whether it is made, written, read or sent. So
 * an image is due only if it is small compared with the log since the last one. Images then add a third to
 * the bytes written, and a start reads at most about four times the state. Of a large log a start would read
 * for too long. There an image is due once that log costs a start as much as the last image, so that images
 * take at most about half of the work, however large the state is.
 *
 * A replica that lags by more log than the image has bytes is better served by the image. So the log is kept
 * up to that size.
 */
import { sizeOf } from "../log/entry.ts";
import type { Log } from "../log/log.ts";
import { type Slot, slotAfter } from "../log/slot.ts";
import type { ResolvedOptions } from "../options.ts";

/**
 * A start reads this many entries without noticeable delay, in about a tenth of a second. For fewer entries
 * no image is made, however small it would be.
 */
const CHEAP_ENTRIES = 8192;
/** At a start an entry takes as long as this many bytes of an image, besides its own. */
export const ENTRY_BYTES = 128;
/** An image is due once the log since the last one is this many times as large as that image. */
export const LOG_TO_CHECKPOINT_RATIO = 3;
/**
 * A start takes some five seconds for this much log. If the log has more, an image is due once it costs a
 * start as much as the last one.
 */
export const LONG_LOG_BYTES = 2 ** 28;
/**
 * At least this many entries are kept for replicas that lag only a little. An image would replace their whole
 * state.
 */
const MOMENT_ENTRIES = 1024;

export class CheckpointPace {
  private readonly options: ResolvedOptions;
  private entriesSince = 0;
  private bytesSince = 0;
  /** The size of the last image; 0 before the first. */
  private imageBytes = 0;

  constructor(options: ResolvedOptions) {
    this.options = options;
  }

  /** Counts an applied entry of `bytes`. */
  onApplied(bytes: number): void {
    this.entriesSince++;
    this.bytesSince += bytes;
  }

  /** @param inProgress whether an image is being made. Then only the configured limits ask for another. */
  isDue(inProgress: boolean): boolean {
    const { checkpointBytes, checkpointEntries } = this.options;
    const isAtLimit = this.entriesSince >= checkpointEntries || this.bytesSince >= checkpointBytes;
    const logBytes = this.bytesSince + ENTRY_BYTES * this.entriesSince;
    const wanted = logBytes < LONG_LOG_BYTES ? LOG_TO_CHECKPOINT_RATIO * this.imageBytes : this.imageBytes;
    if (isAtLimit && logBytes >= wanted) return true;
    return (
      !inProgress &&
      this.entriesSince >= CHEAP_ENTRIES &&
      this.bytesSince >= LOG_TO_CHECKPOINT_RATIO * this.imageBytes
    );
  }

  /** Starts counting again, because the state machine makes an image or was replaced by one. */
  restart(): void {
    this.entriesSince = 0;
    this.bytesSince = 0;
  }

  /** Notes the size of an image that was made or received. */
  onImage(bytes: number): void {
    this.imageBytes = bytes;
  }
}

/**
 * The last slot to trim when an image of `imageBytes` at `slot` becomes current; 0 if the whole log stays.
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
    bytes += sizeOf(log.entryAt(through));
    if (bytes > checkpointBytes && slot - through >= MOMENT_ENTRIES) break;
    through = slotAfter(through, -1);
  }
  return through;
}
