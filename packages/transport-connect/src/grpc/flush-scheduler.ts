/**
 * Decides when the waiting items of a stream leave. While messages hold few items, they leave once the
 * current event is handled, before the event loop comes to later work such as the next write to the disk.
 * While messages are full, they leave at the end of the turn, so that what other streams bring in the same
 * turn is included.
 */
export interface FlushScheduler {
  /** Calls `leave` at the right time. */
  schedule(leave: () => void): void;
  /** Called after each message with the number of its items. */
  hasLeft(items: number): void;
}

/** A message with more items than this is full. */
const FEW_ITEMS = 2;

export class NodeDeparture implements FlushScheduler {
  #isFilled = false;
  /** Whether a message has left in this turn. */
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
    // A tick that is requested in a microtask comes once the queue of microtasks is empty.
    queueMicrotask(() => process.nextTick(leave));
  }

  hasLeft(items: number): void {
    this.#isFilled = items > FEW_ITEMS;
  }
}
