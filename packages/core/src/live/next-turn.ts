/**
 * Defers work to a later turn of the event loop, with one timer for all of it. A commit that wakes a live
 * query then only adds an item to a list.
 */
import type { Runtime } from "../runtime.ts";

export class NextTurn {
  static readonly #all = new WeakMap<Runtime, NextTurn>();
  readonly #runtime: Runtime;
  #tasks: (() => void)[] = [];

  private constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  static of(runtime: Runtime): NextTurn {
    const known = NextTurn.#all.get(runtime) ?? new NextTurn(runtime);
    NextTurn.#all.set(runtime, known);
    return known;
  }

  /** @param task must not throw */
  add(task: () => void): void {
    if (this.#tasks.push(task) === 1) this.#runtime.schedule(0, () => this.#run());
  }

  #run(): void {
    const tasks = this.#tasks;
    this.#tasks = [];
    for (const task of tasks) task();
  }
}
