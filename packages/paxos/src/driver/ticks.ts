/**
 * Measures time for a driver, in ticks.
 *
 * Ticks come at whole multiples of their length on the clock. So all replicas of a node get theirs in the
 * same turn of the event loop, and their messages travel together. The first tick is never shorter than the
 * others, because a replica may wait for a lease to end by counting ticks (PX-18).
 *
 * A replica with nothing to do needs no tick for a while, and its process then sleeps. The ticks of that time
 * count like those of a pause: the driver takes them before any other input.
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
   * @param onTick called when a tick has come, and must call `take`. Not called before `start` or after
   * `stop`.
   * @param pace returns after how many ticks the next call is needed, from 1. Default: 1.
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

  /** Asks again how long a rest may last, because an input came. Costs nothing without a rest. */
  adjust(): void {
    if (!this.isResting || this.stopped) return;
    this.cancel();
    this.start();
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
  }

  /**
   * How many ticks have come since the last call. More than one after a rest, and if the process was busy.
   */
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

  /** How many of the ticks that were taken last went by because the process was paused or busy. */
  get missed(): number {
    return this.missedTicks;
  }
}
