/**
 * Defers work until all pending promise jobs have run, and the event loop has turned. A timer would add a
 * millisecond to every batch, and the fake timers of a test runner would stop `setImmediate` too. A message
 * has neither drawback.
 */
import { type Runtime, systemRuntime } from "@khonsu/core";

/** The returned function cancels the call of `run`. */
export type NextTurn = (run: () => void) => () => void;

/** Only Node's ports have `on`, `ref` and `unref`. */
interface Port {
  onmessage?: (() => void) | null;
  on?(type: "message", listener: () => void): void;
  ref?(): void;
  unref?(): void;
}

export function nextTurnOf(runtime: Runtime): NextTurn {
  if (runtime !== systemRuntime || typeof MessageChannel !== "function")
    return (run) => runtime.schedule(0, run);
  shared ??= new MessageScheduler();
  return shared.add;
}

let shared: MessageScheduler | undefined;

class MessageScheduler {
  /** Node handles up to a thousand messages of one port before its timers, so two channels take turns. */
  readonly #channels = [new MessageChannel(), new MessageChannel()];
  #tasks = new Set<() => void>();
  #isPosted = false;

  constructor() {
    for (const channel of this.#channels) {
      const port = channel.port1 as Port;
      const listener = () => this.#run(port);
      // For `onmessage` Node would load its HTTP client, which has the class of the events.
      if (port.on === undefined) port.onmessage = listener;
      else port.on("message", listener);
      port.unref?.();
    }
  }

  readonly add: NextTurn = (run) => {
    const tasks = this.#tasks.add(run);
    if (!this.#isPosted) {
      const { port1, port2 } = this.#channels.reverse()[0]!;
      this.#isPosted = true;
      (port1 as Port).ref?.();
      port2.postMessage(undefined);
    }
    return () => void tasks.delete(run);
  };

  #run(port: Port): void {
    const tasks = this.#tasks;
    this.#tasks = new Set();
    this.#isPosted = false;
    port.unref?.();
    for (const task of tasks) task();
  }
}
