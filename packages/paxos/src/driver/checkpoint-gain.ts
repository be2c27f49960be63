/**
 * Tells whether an image would shorten a start. The replica asks for images by the size of the last one
 * (`checkpoint-pace.ts`). While the state grows with the log, as during an import, the next one would be as large
 * as all that it replaces. Only the application knows that, so the driver postpones such an image.
 */

import { ENTRY_BYTES, LOG_TO_CHECKPOINT_RATIO, LONG_LOG_BYTES } from "../checkpoint/checkpoint-pace.ts";
import type { StateMachine } from "./interfaces.ts";

/** An image up to this size costs so little that it is always made. */
const SMALL_BYTES = 2 ** 20;
/** Once a start takes seconds, an image needs to replace only this many times its own size. */
const GAIN_MIN = 1.5;

export class CheckpointGain {
  private readonly application: Pick<StateMachine, "savedBytes">;
  /** What a start would read: the last image, and the log since. */
  private startBytes = 0;
  private isPostponed = false;

  constructor(application: Pick<StateMachine, "savedBytes">) {
    this.application = application;
  }

  onApplied(commandBytes: number): void {
    this.startBytes += commandBytes + ENTRY_BYTES;
  }

  /** Notes an image of the present state. */
  onImage(bytes: number): void {
    this.startBytes = bytes;
    this.isPostponed = false;
  }

  /** Whether the driver makes the image that the replica asks for. Otherwise the image is postponed. */
  admit(): boolean {
    const bytes = this.imageBytes;
    if (this.pays(bytes)) this.onImage(bytes);
    else this.isPostponed = true;
    return !this.isPostponed;
  }

  /** Whether a postponed image pays by now. Until it is made, the log keeps deleted data in memory. */
  get isDue(): boolean {
    return this.isPostponed && this.pays(this.imageBytes);
  }

  private get imageBytes(): number {
    return this.application.savedBytes?.() ?? 0;
  }

  private pays(checkpointBytes: number): boolean {
    const gain = this.startBytes < LONG_LOG_BYTES ? LOG_TO_CHECKPOINT_RATIO : GAIN_MIN;
    return checkpointBytes <= Math.max(SMALL_BYTES, this.startBytes / gain);
  }
}
