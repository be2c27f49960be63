/** Shows the progress of opening a store, once that has taken long enough for a user to wonder. */
import type { LoadProgress } from "@khonsu/core";
import { printable } from "@khonsu/files/printable";
import type { Phase, Progress } from "../progress.ts";

const SILENT_MS = 1000;

export class OpeningProgress implements Disposable {
  readonly #title: string;
  readonly #progress: Progress;
  readonly #now: () => number;
  readonly #startedAt: number;
  #phase: Phase | undefined = undefined;

  constructor(directory: string, progress: Progress, now = () => performance.now()) {
    this.#title = `Opening ${printable(directory)}`;
    this.#progress = progress;
    this.#now = now;
    this.#startedAt = now();
  }

  /** Takes the reports of the storage's check and then those of its load. Each ends with all of its bytes. */
  readonly report = ({ bytes, totalBytes }: LoadProgress): void => {
    if (bytes >= (totalBytes ?? 0)) this[Symbol.dispose]();
    else if (this.#now() - this.#startedAt >= SILENT_MS) {
      this.#phase ??= this.#progress.begin(this.#title, totalBytes);
      this.#phase.update(bytes);
    }
  };

  [Symbol.dispose](): void {
    this.#phase?.end();
    this.#phase = undefined;
  }
}
