/**
 * The interfaces that the small driver needs: clock, network and application. All outside effects go through
 * them, so a test can control them.
 */

import type { Slot } from "../log/slot.ts";
import type { Envelope } from "../message.ts";

export interface DriverClock {
  /** Milliseconds since any fixed time. It never goes back, and continues while the process is paused. */
  now(): number;
  /** Calls `callback` once after about `milliseconds`. Returns a function that cancels the call. */
  after(milliseconds: number, callback: () => void): () => void;
}

export interface DriverTransport {
  /** Sends a message, or drops it. Must not call the driver before it returns. */
  send(envelope: Envelope): void;
}

/** The application. Its methods are deterministic, and synchronous except for `restoreFrom`. */
export interface StateMachine {
  /**
   * Applies a command and returns the answer for the client that proposed it. Called once per slot and run,
   * in slot order.
   */
  apply(slot: Slot, command: Uint8Array): unknown;
  /**
   * Returns an image of the current state in pieces. The driver takes one piece in each turn of the event
   * loop, so that a large image does not block other work. Commands applied in the meantime must not show in
   * the image. The driver takes all pieces or closes the iteration.
   */
  save(): Iterable<Uint8Array>;
  /**
   * About how many bytes `save` would give now, rather too few than too many. An image above 1 MiB is then
   * postponed until it saves a good part of what a start reads. Default: none is postponed.
   */
  savedBytes?(): number;
  /** Replaces the state by an image, whose pieces are joined. */
  restore(checkpointData: Uint8Array): void;
  /**
   * As `restore`, from pieces that come over time, so that a large image neither blocks other work nor has to
   * be in memory as a whole. They are cut anywhere, and do not change afterwards. The state must change only
   * after the last piece: if the image is damaged, `pieces` throws at its end. No command is applied before
   * the promise resolves.
   */
  restoreFrom?(pieces: AsyncIterable<Uint8Array>): Promise<void>;
}
