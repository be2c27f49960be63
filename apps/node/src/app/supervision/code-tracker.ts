/** Knows which of the app's functions the thread is running, also after an `await` and in callbacks. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { AppCode, Supervisor } from "@khonsu/app/internal";

/** Stands for the app's module and its migrations, and for the callbacks that they have left. */
export const MODULE: AppCode = { name: "", onStuck() {} };
/** A run that never settles stays open, so the oldest are forgotten. */
const OPEN_MAX = 20_000;

export class CodeTracker implements Supervisor {
  /** Without context frames it would slow down every promise, and make ending code abort the process. */
  readonly #storage = hasContextFrames() ? new AsyncLocalStorage<AppCode | undefined>() : undefined;
  /** Only without the storage: the code that has not ended, and that which `enter` is calling. */
  readonly #open = new Set<AppCode>();
  #entered: AppCode | undefined = undefined;

  /** Whether `current` is known everywhere, rather than only until the first `await`. */
  get isExact(): boolean {
    return this.#storage !== undefined;
  }

  get current(): AppCode | undefined {
    return this.#storage === undefined ? this.#entered : this.#storage.getStore();
  }

  /** Node runs the pending promise jobs after each immediate. */
  readonly nextTurn = (run: () => void): (() => void) => {
    const immediate = setImmediate(run);
    return () => clearImmediate(immediate);
  };

  enter<T>(code: AppCode, run: () => T): T {
    if (this.#storage !== undefined) {
      // Each promise job begins with its own context, so the caller's need not be restored.
      this.#storage.enterWith(code);
      return run();
    }
    if (this.#open.add(code).size > OPEN_MAX) this.#open.delete(this.#open.values().next().value!);
    this.#entered = code;
    try {
      return run();
    } finally {
      this.#entered = undefined;
    }
  }

  /** Calls `run` as the app's module, from anywhere. */
  asModule<T>(run: () => T): T {
    return this.#storage === undefined ? this.enter(MODULE, run) : this.#storage.run(MODULE, run);
  }

  leave(code: AppCode): void {
    if (this.#storage === undefined) this.#open.delete(code);
  }

  /** Calls `run` as the node's own code. */
  outside(run: () => void): void {
    if (this.#storage === undefined) run();
    else this.#storage.run(undefined, run);
  }

  /** Called when the present code is about to be ended. Returns all that it may be. */
  takeSuspects(): AppCode[] {
    const { current } = this;
    // Neither `enter` nor the storage gets to restore its state.
    this.#entered = undefined;
    this.#storage?.enterWith(undefined);
    return (current === undefined ? [...this.#open] : [current]).filter((code) => code !== MODULE);
  }
}

function hasContextFrames(): boolean {
  const flags = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
  return !flags.replaceAll("_", "-").includes("--no-async-context-frame");
}
