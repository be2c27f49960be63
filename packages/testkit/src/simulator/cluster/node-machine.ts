// The machine of a simulated node, with clocks that outlive the processes running on it. A crash can end a
// process at any effect of any of its groups. While a process is paused, all its events wait.
//
// Invariant: after its end, a process has no more effect on its disk, on the network or on its own timers.

import type { Runtime } from "@khonsu/core";
import { SimulatedNodeClock } from "../node-clock.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";

export class NodeMachine {
  readonly node: number;
  readonly scheduler: Scheduler;
  /** The clock for the date and time of day. It can jump. */
  readonly wall: SimulatedNodeClock;
  /** The clock for timers. It never jumps, and drifts with the other clock. */
  readonly #monotonic: SimulatedNodeClock;
  #pauses = 0;
  #process: NodeProcess | undefined;

  constructor(node: number, scheduler: Scheduler, skewUs: number) {
    this.node = node;
    this.scheduler = scheduler;
    this.wall = new SimulatedNodeClock(scheduler, skewUs);
    this.#monotonic = new SimulatedNodeClock(scheduler);
  }

  /** The process that runs now. */
  get process(): NodeProcess | undefined {
    return this.#process?.isOver === false ? this.#process : undefined;
  }

  get isPaused(): boolean {
    return this.#pauses > 0;
  }

  get monotonicMs(): number {
    return this.#monotonic.nowUs / 1000;
  }

  /** How long `milliseconds` by this machine's timers take, in virtual microseconds. */
  durationUs(milliseconds: number): number {
    return this.#monotonic.duration(milliseconds * 1000);
  }

  startProcess(random: Prng): NodeProcess {
    this.#pauses = 0;
    this.#process = new NodeProcess(this, random);
    return this.#process;
  }

  jump(byUs: number): void {
    this.wall.jump(byUs);
  }

  drift(driftPpm: number): void {
    this.wall.drift(driftPpm);
    this.#monotonic.drift(driftPpm);
  }

  /** Sets the clocks to the correct time and rate. */
  setRight(): void {
    this.drift(0);
    this.wall.jump(this.scheduler.nowUs - this.wall.nowUs);
  }

  pause(): void {
    this.#pauses += 1;
  }

  resume(): void {
    this.#pauses = Math.max(0, this.#pauses - 1);
    if (this.#pauses === 0) this.process?.catchUp();
  }
}

export class NodeProcess implements Runtime {
  readonly #machine: NodeMachine;
  readonly #random: Prng;
  #isOver = false;
  #waiting: (() => void)[] = [];
  #effectsUntilEnd: number | undefined;
  #onLastEffect: () => void = () => {};

  constructor(machine: NodeMachine, random: Prng) {
    this.#machine = machine;
    this.#random = random;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  end(): void {
    this.#isOver = true;
    this.#waiting = [];
  }

  /** Ends the process after the next `effects` effects, by calling `onLastEffect`. */
  endAfter(effects: number, onLastEffect: () => void): void {
    this.#effectsUntilEnd = effects;
    this.#onLastEffect = onLastEffect;
  }

  cancelEnd(): void {
    this.#effectsUntilEnd = undefined;
  }

  /** Counts an effect of a group. */
  countEffect(): void {
    if (this.#effectsUntilEnd === undefined || this.#isOver) return;
    this.#effectsUntilEnd -= 1;
    if (this.#effectsUntilEnd > 0) return;
    this.#effectsUntilEnd = undefined;
    this.#onLastEffect();
  }

  /** Runs an event of the process: now, after its pause, or never if the process has ended. */
  run(action: () => void): void {
    if (this.#isOver) return;
    if (this.#machine.isPaused) this.#waiting.push(action);
    else action();
  }

  /** Runs the events that waited during a pause, in order and each in its own turn. */
  catchUp(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const action of waiting) this.#machine.scheduler.after(0, () => this.run(action));
  }

  now(): number {
    return this.#machine.monotonicMs;
  }

  random(): number {
    return this.#random.fraction();
  }

  schedule(milliseconds: number, run: () => void): () => void {
    let isCancelled = false;
    const timer = this.#machine.scheduler.after(this.#machine.durationUs(milliseconds), () =>
      this.run(() => {
        if (!isCancelled) run();
      }),
    );
    return () => {
      isCancelled = true;
      timer.cancel();
    };
  }
}
