/**
 * Keeps the app's code from stopping the node that owns this process. An uncaught exception of the app is
 * only logged (AP-27), and code that keeps the thread is ended (AP-28).
 */
import { executionAsyncId } from "node:async_hooks";
import { url as inspectorUrl } from "node:inspector";
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import type { Logger } from "../../node/logger.ts";
import { CodeTracker, MODULE } from "./code-tracker.ts";
import { describeFrame, type Frame, isErrorOfApp, originOf, ownDirectory } from "./origins.ts";
import { type Verdict, verdictOn } from "./stall-verdict.ts";
import { HEARTBEAT, IS_DEBUGGED, WATCHDOG_KEY, type WatchdogData } from "./watchdog-protocol.ts";

export interface WatchdogOptions {
  /** How long the app's code may keep the thread, in milliseconds. */
  readonly limitMs: number;
  readonly log: Logger;
  /** Whether a module is loading or migrations are running. They may take any time. */
  readonly isDeploying: () => boolean;
}

const THREAD = new URL(`./watchdog-thread${extname(import.meta.url)}`, import.meta.url);
const INTERVAL_MS = 100;
/** Exiting costs more than waiting, so a short limit does not apply to it. */
const EXIT_AFTER_MS = 10_000;
const LOGGED_FRAMES = 10;

export class Watchdog {
  readonly tracker = new CodeTracker();
  readonly #options: WatchdogOptions;
  readonly #directory = ownDirectory();
  readonly #shared = new Int32Array(new SharedArrayBuffer(8));
  /** The heartbeat during which a stall was last logged. */
  #loggedAt = -1;

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** It lasts until the process ends, and does not keep it alive. */
  start(): void {
    const { limitMs, log } = this.#options;
    const shared = this.#shared;
    process.on("uncaughtException", (error) => this.#onException(error));
    // By default a promise that a function has forgotten to await would end the process.
    process.on("unhandledRejection", (err) =>
      log.error(
        { function: this.tracker.current?.name || undefined, err },
        "nothing awaits a rejected promise",
      ),
    );
    const calls = { judge: this.#judge.bind(this), exit: () => process.exit(1) };
    Object.defineProperty(globalThis, Symbol.for(WATCHDOG_KEY), { value: calls, configurable: true });
    setInterval(() => {
      Atomics.add(shared, HEARTBEAT, 1);
      Atomics.store(shared, IS_DEBUGGED, Number(inspectorUrl() !== undefined));
    }, INTERVAL_MS).unref();
    const workerData: WatchdogData = { shared, intervalMs: INTERVAL_MS, limitMs };
    new Worker(THREAD, { workerData, execArgv: [], env: {} })
      .on("error", (err) => log.error({ err }, "the watchdog has failed, so a stuck function stops the node"))
      .unref();
  }

  #onException(err: unknown): void {
    const { log } = this.#options;
    const { current, isExact } = this.tracker;
    if (isErrorOfApp(err, isExact ? current !== undefined : undefined, this.#directory)) {
      log.error({ function: current?.name || undefined, err }, "a callback of the app has thrown");
      return;
    }
    console.error(err);
    process.exit(1);
  }

  /**
   * Runs within the stalled code, while that is paused.
   * @param previous a verdict is carried out only if it repeats this one
   */
  #judge(frames: readonly Frame[], stalledMs: number, previous: Verdict | null): Verdict {
    const { isDeploying, log } = this.#options;
    const { current } = this.tracker;
    const origins = frames.map((frame) => originOf(frame, this.#directory));
    const owner = current === undefined ? undefined : current === MODULE ? "module" : "function";
    const verdict = verdictOn({
      origins,
      owner,
      isInJob: executionAsyncId() === 0,
      isDeploying: isDeploying(),
    });
    if (verdict === "exit" && stalledMs < EXIT_AFTER_MS) return "wait";
    if (verdict !== previous) return verdict;
    const fields = {
      at: describeFrame(frames[Math.max(0, origins.indexOf("app"))]!),
      stack: frames.slice(0, LOGGED_FRAMES).map(describeFrame),
      milliseconds: Math.round(stalledMs),
    };
    if (verdict === "terminate") this.#onTermination(fields);
    else if (verdict === "exit")
      log.fatal(
        { function: current?.name || undefined, ...fields },
        "a callback of the app is stuck, so the node exits",
      );
    else if (this.#loggedAt !== this.#shared[HEARTBEAT]) {
      this.#loggedAt = this.#shared[HEARTBEAT]!;
      log.warn(fields, "the node has been busy for a long time");
    }
    return verdict;
  }

  #onTermination(fields: { readonly milliseconds: number }): void {
    const suspects = this.tracker.takeSuspects();
    const names = [...new Set(suspects.map(({ name }) => name))].join(", ");
    const job = suspects.length === 1 ? suspects[0]!.job : undefined;
    const ofApp = { function: names || undefined, job: job?.id, attempt: job?.attempt };
    // A tick outlives the termination, and runs before any timer can mistake the call for one that waits.
    process.nextTick(() => {
      this.#options.log.error({ ...ofApp, ...fields }, "stuck code of the app was ended");
      for (const code of suspects) code.onStuck(fields.milliseconds / suspects.length, suspects.length === 1);
    });
  }
}
