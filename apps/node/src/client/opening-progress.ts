/** Shows the progress of opening a store, once that has taken long enough for a user to wonder. */
import type { LoadProgress } from "@khonsu/core";
import { printable } from "@khonsu/files/printable";
import type { Phase, Progress } from "../progress.ts";

const SILENT_MS = 1000;

export class OpeningProgress implements Disposable {
  readonly #directory: string;
  readonly #progress: Progress;
  readonly #now: () => number;
  readonly #startedAt: number;
  #phase: Phase | undefined = undefined;

  constructor(directory: string, progress: Progress, now = () => performance.now()) {
    this.#directory = directory;
    this.#progress = progress;
    this.#now = now;
    this.#startedAt = now();
  }

  /** The `onProgress` of one step of the opening, whose last report has all of its bytes. */
  step(verb: string): (progress: LoadProgress) => void {
    return ({ bytes, totalBytes }) => {
      if (bytes >= (totalBytes ?? 0)) this[Symbol.dispose]();
      else if (this.#now() - this.#startedAt >= SILENT_MS) {
        this.#phase ??= this.#progress.begin(`${verb} ${printable(this.#directory)}`, totalBytes);
        this.#phase.update(bytes);
      }
    };
  }

  [Symbol.dispose](): void {
    this.#phase?.end();
    this.#phase = undefined;
  }
}
