/**
 * Waits until a live query's reads in one shard have changed, however long the shard is unreachable (LQ-6). A
 * shard responds after a change, or confirms after some seconds that there was none.
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import { type ServedResponse, WATCH_TIMEOUT_MS } from "../../ports/messages.ts";
import type { Validation } from "../../shard/validate.ts";
import { backoff, pause } from "../../time/pause.ts";
import type { SessionHost } from "../session-host.ts";

export const RECONNECT_MIN_MS = 50;
export const RECONNECT_MAX_MS = 1000;
/** An election takes less than this many milliseconds, and a request takes several times as long to fail. */
const SILENT_MS = 2000;

/** Calls `onSilence` if the response is late. */
export function noteSilence(runtime: Runtime, response: Promise<unknown>, onSilence: () => void): void {
  const cancel = runtime.schedule(SILENT_MS, onSilence);
  response.then(cancel, cancel);
}

export class ShardWait {
  /** Called once, after a change. The wait stops when its request returns and there is no listener. */
  onChange: (() => void) | undefined = undefined;
  isReachable = true;
  isOver = false;
  readonly #host: SessionHost;
  readonly #shard: number;
  readonly #onReachability: () => void;
  #validation: Validation;

  constructor(host: SessionHost, shard: number, validation: Validation, onReachability: () => void) {
    this.#host = host;
    this.#shard = shard;
    this.#validation = validation;
    this.#onReachability = onReachability;
    void this.#run();
  }

  /**
   * Continues with the reads of a later run, if they are the same. The pending request then serves that run.
   */
  adopt(validation: Validation): boolean {
    if (this.isOver || readsOf(validation) !== readsOf(this.#validation)) return false;
    this.#advanceTo(validation.snapshot);
    return true;
  }

  /** Whether the shard's leader confirms that the reads are unchanged. */
  async isValid(): Promise<boolean> {
    if (this.isOver || !this.isReachable) return false;
    const response = this.#call(true);
    return new Promise((resolve) => {
      noteSilence(this.#host.runtime, response, () => {
        this.#setReachable(false);
        resolve(false);
      });
      response.then(
        ({ kind }) => {
          this.#setReachable(true);
          resolve(kind === "valid");
        },
        () => resolve(false),
      );
    });
  }

  async #run(): Promise<void> {
    const { runtime } = this.#host;
    let failures = 0;
    do {
      try {
        const sent = this.#validation;
        const response = await this.#call(failures > 0);
        failures = 0;
        this.#setReachable(true);
        if (response.kind === "outdated") {
          // A run that has adopted the request meanwhile may have seen this change.
          if (sent !== this.#validation && response.clock <= this.#validation.snapshot) continue;
          this.#host.observe(response.clock);
        }
        if (response.kind !== "valid") break;
        // Otherwise the snapshot would fall below the shard's GC threshold, which counts as a change.
        if (response.clock !== undefined) this.#advanceTo(response.clock);
      } catch (error) {
        // The next run runs into the same error, and reports it.
        if (!(error instanceof ClusterError && error.retryable)) break;
        this.#setReachable(false);
        await pause(runtime, backoff(runtime, failures++, RECONNECT_MIN_MS, RECONNECT_MAX_MS));
      }
    } while (this.onChange !== undefined);
    this.isOver = true;
    this.onChange?.();
  }

  /** @param isProbe whether the shard should respond immediately, which shows that it is back */
  async #call(isProbe: boolean): Promise<ServedResponse> {
    const { shards } = this.#host;
    const validation = this.#validation;
    if (isProbe) return shards.ask(this.#shard, { kind: "validate", validation });
    return shards.ask(this.#shard, { kind: "awaitChange", validation }, WATCH_TIMEOUT_MS);
  }

  #advanceTo(snapshot: CommitTimestamp): void {
    if (snapshot > this.#validation.snapshot) this.#validation = { ...this.#validation, snapshot };
  }

  #setReachable(isReachable: boolean): void {
    if (isReachable === this.isReachable) return;
    this.isReachable = isReachable;
    this.#onReachability();
  }
}

/** A string that is equal for equal reads. */
function readsOf(validation: Validation): string {
  return JSON.stringify({ ...validation, snapshot: 0 }, (_name, value: unknown) => {
    const isExact = typeof value !== "bigint" && (typeof value !== "number" || Number.isFinite(value));
    return isExact ? value : { [typeof value]: String(value) };
  });
}
