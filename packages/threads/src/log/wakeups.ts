/**
 * Wakes a member from its event loop. Writers notify after every entry only while some member waits for one.
 * A writer can die between its swap and its notification, so a waiting member also polls (TH-8). That timer
 * keeps the thread alive, which `Atomics.waitAsync` does not.
 */
import { Control, type SharedMemory } from "./shared-memory.ts";

const POLL_MS = 100;

export interface Sleeper {
  /** Whether the member wants to be notified of the next entry. */
  isListening(): boolean;
  /** Whether its thread must stay alive for that. */
  isAwaited(): boolean;
  wake(): void;
  /** Called periodically while the member listens. */
  poll(): void;
}

export class Wakeups {
  readonly #memory: SharedMemory;
  readonly #sleeper: Sleeper;
  #timer: NodeJS.Timeout | undefined = undefined;
  #isWaiting = false;
  #isScheduled = false;
  #isStopped = false;

  constructor(memory: SharedMemory, sleeper: Sleeper) {
    this.#memory = memory;
    this.#sleeper = sleeper;
  }

  /** Call it when the member starts to listen, or has a message. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#run();
    });
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
    // Settles the pending wait, which would keep the replica in memory.
    this.#memory.notify();
  }

  #run(): void {
    if (this.#isStopped) return;
    const { control } = this.#memory;
    const signal = Atomics.load(control, Control.signal);
    // Arming comes before reading the log, so an entry is either read now or followed by a notification.
    if (this.#sleeper.isListening()) Atomics.store(control, Control.armed, 1);
    this.#sleeper.wake();
    if (this.#isStopped) return;
    this.#updateTimer();
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    const resume = () => {
      this.#isWaiting = false;
      this.#run();
    };
    const wait = Atomics.waitAsync(control, Control.signal, signal);
    if (wait.async) void wait.value.then(resume);
    else setImmediate(resume);
  }

  #updateTimer(): void {
    if (!this.#sleeper.isListening()) {
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    this.#timer ??= setInterval(() => {
      this.#run();
      if (!this.#isStopped) this.#sleeper.poll();
    }, POLL_MS);
    if (this.#sleeper.isAwaited()) this.#timer.ref();
    else this.#timer.unref();
  }
}
