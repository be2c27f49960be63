/**
 * The requests that wait for a change of their reads, for live queries and `retry`. Each check moves a wait's
 * snapshot to the shard's clock, so it examines each commit once. If there are many waits, one check covers
 * several entries, so that they take only a small share of the time.
 */
import type { Runtime } from "@khonsu/core";
import { type Validation, type ValidationResult, validate } from "../shard/validate.ts";
import type { ShardLog } from "./shard-log.ts";

interface Wait {
  validation: Validation;
  readonly end: () => void;
}

/** The pause after a check is this many times as long as the check. */
const PAUSE_FACTOR = 20;
/** This bounds the pause in milliseconds, since a garbage collection can make any check slow. */
const PAUSE_PER_WAIT_MS = 0.2;

export class ChangeWaits {
  readonly #log: ShardLog;
  readonly #runtime: Runtime;
  readonly #waits = new Set<Wait>();
  #stopListening: () => void = () => {};
  #isPaused = false;
  #isCheckDue = false;

  constructor(log: ShardLog, runtime: Runtime) {
    this.#log = log;
    this.#runtime = runtime;
  }

  /** Resolves after a change or after `milliseconds`, with the same reads at a snapshot that may be later. */
  until(validation: Validation, milliseconds: number): Promise<Validation> {
    return new Promise((resolve) => {
      const end = () => {
        cancel();
        if (this.#waits.delete(wait) && this.#waits.size === 0) this.#stopListening();
        resolve(wait.validation);
      };
      const wait: Wait = { validation, end };
      const cancel = this.#runtime.schedule(milliseconds, end);
      if (this.#waits.add(wait).size === 1) this.#stopListening = this.#log.listen(this.#checkAll);
      this.#check(wait);
    });
  }

  readonly #checkAll = (): void => {
    this.#isCheckDue = this.#isPaused;
    if (this.#isPaused) return;
    const runtime = this.#runtime;
    const startedAt = runtime.now();
    for (const wait of this.#waits) this.#check(wait);
    const pauseMs = Math.min(
      PAUSE_FACTOR * (runtime.now() - startedAt),
      PAUSE_PER_WAIT_MS * this.#waits.size,
    );
    if (pauseMs < 1) return;
    this.#isPaused = true;
    runtime.schedule(pauseMs, () => {
      this.#isPaused = false;
      if (this.#isCheckDue) this.#checkAll();
    });
  };

  #check(wait: Wait): void {
    const { machine } = this.#log;
    const result = validate(machine, wait.validation);
    if (isChange(result)) wait.end();
    // While the reads are blocked, a prepared transaction may still commit below the clock.
    else if (result.kind === "valid" && machine.clock > wait.validation.snapshot)
      wait.validation = { ...wait.validation, snapshot: machine.clock };
  }
}

export function isChange({ kind }: ValidationResult): boolean {
  return kind === "moved" || kind === "outdated";
}
