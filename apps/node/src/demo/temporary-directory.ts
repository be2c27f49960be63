/** A directory that is removed at the end of its scope, or when a signal ends the process before that. */
import { mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export class TemporaryDirectory implements Disposable {
  readonly path: string;

  constructor(prefix: string) {
    this.path = mkdtempSync(join(tmpdir(), prefix));
    process.once("exit", this.#remove);
    for (const signal of SIGNALS) process.once(signal, exitBy);
  }

  [Symbol.dispose](): void {
    process.off("exit", this.#remove);
    for (const signal of SIGNALS) process.off(signal, exitBy);
    this.#remove();
  }

  readonly #remove = (): void => rmSync(this.path, { recursive: true, force: true });
}

/** Ends the process with the status that the signal would cause, but runs its exit listeners. */
function exitBy(signal: (typeof SIGNALS)[number]): never {
  process.exit(128 + constants.signals[signal]);
}
