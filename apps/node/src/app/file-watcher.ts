/** Reports that one of some files was saved. It watches their directories, because editors replace files. */
import { type FSWatcher, watch } from "node:fs";
import { dirname, join } from "node:path";

/** One save causes several events, so the watcher waits for a pause of this many milliseconds. */
const QUIET_MS = 50;

export class FileWatcher {
  readonly #onChange: () => void;
  readonly #onFailure: (error: unknown) => void;
  readonly #files = new Set<string>();
  readonly #directories = new Map<string, FSWatcher>();
  #timer: NodeJS.Timeout | undefined = undefined;
  #isClosed = false;

  constructor(onChange: () => void, onFailure: (error: unknown) => void) {
    this.#onChange = onChange;
    this.#onFailure = onFailure;
  }

  add(file: string): void {
    this.#files.add(file);
    const directory = dirname(file);
    if (this.#isClosed || this.#directories.has(directory)) return;
    const watcher = watch(directory, { persistent: false }, (_, name) => {
      if (name !== null && !this.#files.has(join(directory, name))) return;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(this.#onChange, QUIET_MS);
    });
    this.#directories.set(directory, watcher.on("error", this.#onFailure));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    for (const watcher of this.#directories.values()) watcher.close();
  }
}
