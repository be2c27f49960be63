/** The main thread, as the watchdog's thread controls it through a session of the inspector. */
import type { Debugger, Session } from "node:inspector/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Frame } from "./origins.ts";
import type { Verdict } from "./stall-verdict.ts";
import { WATCHDOG_KEY } from "./watchdog-protocol.ts";

const FRAMES_MAX = 100;

export class MainThread {
  readonly #session: Session;
  readonly #repeatMs: number;
  readonly #urls = new Map<string, string>();
  #onPaused: ((frames: readonly Debugger.CallFrame[]) => void) | undefined = undefined;

  /** @param repeatMs how long the thread may take to pause before the request is repeated */
  constructor(session: Session, repeatMs: number) {
    this.#session = session;
    this.#repeatMs = repeatMs;
  }

  async connect(): Promise<void> {
    this.#session.connectToMainThread();
    this.#session.on("Debugger.scriptParsed", ({ params }) => this.#urls.set(params.scriptId, params.url));
    this.#session.on("Debugger.paused", ({ params }) => {
      // A `debugger` statement pauses the thread too.
      if (this.#onPaused === undefined) this.resume(false).catch(() => {});
      else this.#onPaused(params.callFrames);
      this.#onPaused = undefined;
    });
    await this.#session.post("Debugger.enable");
  }

  /** Resolves with the innermost and the outermost frames. */
  async pause(command: "pause" | "stepInto" | "stepOut"): Promise<Frame[]> {
    const paused = new Promise<readonly Debugger.CallFrame[]>((resolve) => {
      this.#onPaused = resolve;
    });
    await this.#session.post(`Debugger.${command}`);
    // V8 ignores a request to pause while the thread is still resuming, and a step may never reach its goal.
    while ((await Promise.race([paused, sleep(this.#repeatMs)])) === undefined)
      await this.#session.post("Debugger.pause");
    const frames = await paused;
    return frames
      .filter((_, i) => i < FRAMES_MAX || i >= frames.length - FRAMES_MAX)
      .map(({ functionName, location }) => ({
        url: this.#urls.get(location.scriptId) ?? "",
        line: location.lineNumber + 1,
        functionName,
      }));
  }

  async call(method: "judge" | "exit", ...args: unknown[]): Promise<Verdict | undefined> {
    const expression = `globalThis[Symbol.for("${WATCHDOG_KEY}")].${method}(...${JSON.stringify(args)})`;
    return (await this.#session.post("Runtime.evaluate", { expression, returnByValue: true })).result.value;
  }

  async resume(terminateOnResume: boolean): Promise<void> {
    await this.#session.post("Debugger.resume", { terminateOnResume });
  }

  disconnect(): void {
    this.#session.disconnect();
  }
}
