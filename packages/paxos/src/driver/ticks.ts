/**
 * Measures time for a driver, in ticks.
 *
 * Ticks fall on multiples of their length on the clock, so all replicas of a node tick in the same event loop
 * turn and their messages are sent together. The first tick is never shorter than the others, because a
 * replica may wait for a lease to expire by counting ticks (PX-18).
 *
 * An idle replica needs no tick for a while, so its process can sleep. The ticks that elapse meanwhile are
 * treated like those of a pause: the driver feeds them before any other input.
 */
import type { DriverClock } from "./interfaces.ts";

export class Ticks {
  private readonly clock: DriverClock;
  private readonly milliseconds: number;
  private readonly onTick: () => void;
  private readonly pace: () => number;
  /** The time of the last tick that was taken. */
  private takenAt: number;
  /** When the process should call `take` next. */
  private dueAt = Number.POSITIVE_INFINITY;
  private missedTicks = 0;
  private cancel: () => void = () => {};
  private isResting = false;
  private stopped = false;

  /**
   * @param onTick called when a tick is due, and must call `take`. Not called before `start` or after `stop`.
   * @param pace returns the number of ticks, at least 1, until the next call is needed. Default: 1.
   */
  constructor(clock: DriverClock, milliseconds: number, onTick: () => void, pace = () => 1) {
    this.clock = clock;
    this.milliseconds = milliseconds;
    this.onTick = onTick;
    this.pace = pace;
    this.takenAt = Math.ceil(clock.now() / milliseconds) * milliseconds;
  }

  start(): void {
    if (this.stopped) return;
    const ticks = this.pace();
    this.isResting = ticks > 1;
    this.dueAt = this.takenAt + ticks * this.milliseconds;
    const next = this.dueAt - this.clock.now();
    // Timers count whole milliseconds, and one that fires early must be set again, so the time is rounded up.
    // It is 0 if the current turn has taken longer than a tick.
    this.cancel = this.clock.after(Math.max(0, Math.ceil(next)), () => {
      if (this.stopped) return;
      this.isResting = false;
      this.onTick();
      this.start();
    });
  }

  /**
   * Re-evaluates how long to sleep, because an input arrived. Costs nothing if the replica is not sleeping.
   */
  adjust(): void {
    if (!this.isResting || this.stopped) return;
    this.cancel();
    this.start();
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
  }

  /** The number of ticks since the last call. More than one after sleeping, or if the process was busy. */
  take(): number {
    const now = this.clock.now();
    const ticks = Math.floor((now - this.takenAt) / this.milliseconds);
    if (ticks <= 0) return 0;
    this.missedTicks = Math.max(0, Math.floor((now - this.dueAt) / this.milliseconds));
    this.takenAt += ticks * this.milliseconds;
    this.dueAt = Math.max(this.dueAt, this.takenAt + this.milliseconds);
    return ticks;
  }

  /** The number of the last tick that was taken, counted from the origin of the clock. */
  get number(): number {
    return Math.round(this.takenAt / this.milliseconds);
  }

  /** How many of the most recently taken ticks elapsed because the process was paused or busy. */
  get missed(): number {
    return this.missedTicks;
  }
}
