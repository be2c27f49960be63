/**
 * Decides when the queued items of a stream are sent. While messages hold few items, they are sent as soon as
 * the current event is handled, before the event loop reaches later work such as the next disk write. While
 * messages are full, they are sent at the end of the turn, so that they include the items produced by other
 * streams in the same turn.
 */
export interface FlushScheduler {
  /** Calls `leave` at the right time. */
  schedule(leave: () => void): void;
  /** Called after each message with the number of its items. */
  hasLeft(items: number): void;
}

/** A message with more items than this is full. */
const FEW_ITEMS = 2;

export class NodeFlushScheduler implements FlushScheduler {
  #isFilled = false;
  /** Whether a message has been sent in this turn. */
  #hasLeft = false;

  schedule(leave: () => void): void {
    if (this.#isFilled || this.#hasLeft) {
      setImmediate(leave);
      return;
    }
    this.#hasLeft = true;
    setImmediate(() => {
      this.#hasLeft = false;
    });
    // A tick that is requested in a microtask runs once the microtask queue is empty.
    queueMicrotask(() => process.nextTick(leave));
  }

  hasLeft(items: number): void {
    this.#isFilled = items > FEW_ITEMS;
  }
}
