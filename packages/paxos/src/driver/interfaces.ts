/**
 * The interfaces that the small driver needs: clock, network and application. All side effects go through
 * them, so a test can control them.
 */

import type { Slot } from "../log/slot.ts";
import type { Envelope } from "../message.ts";

export interface DriverClock {
  /**
   * Milliseconds since an arbitrary fixed point. It is monotonic and keeps running while the process is
   * paused.
   */
  now(): number;
  /** Calls `callback` once after about `milliseconds`. Returns a function that cancels the call. */
  after(milliseconds: number, callback: () => void): () => void;
}

export interface DriverTransport {
  /** Sends a message, or drops it. Must not call the driver before it returns. */
  send(envelope: Envelope): void;
}

/** The application. Its methods are deterministic, and synchronous except for `prepare` and `restoreFrom`. */
export interface StateMachine {
  /**
   * Applies a command and returns the result for the client that proposed it. Called once per slot and run,
   * in slot order.
   */
  apply(slot: Slot, command: Uint8Array): unknown;
  /**
   * Called before each `apply`. If it returns a promise, the driver calls no other method until that
   * resolves, so that expensive work can be spread over many event loop turns. It must not change the state
   * or the result of `apply`. A rejection stops the replica.
   */
  prepare?(command: Uint8Array): Promise<void> | undefined;
  /**
   * Returns a checkpoint of the current state in chunks. The driver consumes one chunk per event loop turn,
   * so that a large checkpoint does not block other work. Commands applied in the meantime must not appear in
   * it. The driver consumes all chunks or closes the iterator.
   */
  save(): Iterable<Uint8Array>;
  /**
   * An estimate of how many bytes `save` would return now, preferably on the low side. With it, a checkpoint
   * above 1 MiB is postponed until it substantially reduces what startup reads. Default: no checkpoint is
   * postponed.
   */
  savedBytes?(): number;
  /**
   * How many bytes of the state all commands so far have rebuilt, as a short command that creates an index
   * does. It never decreases. A replay repeats that work, so these bytes bring the next checkpoint closer.
   */
  rebuiltBytes?(): number;
  /** Replaces the state with checkpoint data whose chunks have been concatenated. */
  restore(checkpointData: Uint8Array): void;
  /**
   * Like `restore`, but from a stream of chunks, so that a large checkpoint neither blocks other work nor has
   * to fit in memory at once. Chunk boundaries are arbitrary, and chunks are not modified afterwards. The
   * state must change only after the last chunk: if the data is corrupt, `pieces` throws at its end. No
   * command is applied before the promise resolves.
   */
  restoreFrom?(pieces: AsyncIterable<Uint8Array>): Promise<void>;
}
