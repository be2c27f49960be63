/** A directory that is removed at the end of its scope, or when a signal ends the process before that. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { atEnd, endAtSignals } from "./ending.ts";

export class TemporaryDirectory implements Disposable {
  readonly path: string;
  readonly #remove: () => void;
  readonly #signals: Disposable;

  constructor(prefix: string) {
    this.path = mkdtempSync(join(tmpdir(), prefix));
    this.#remove = atEnd(() => rmSync(this.path, { recursive: true, force: true }));
    this.#signals = endAtSignals();
  }

  [Symbol.dispose](): void {
    this.#signals[Symbol.dispose]();
    this.#remove();
  }
}
