/** A storage for tests. A write succeeds or fails when the test says so. */
import type { CommitRecord, Storage } from "../src/index.ts";

interface Write {
  readonly commits: readonly CommitRecord[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class ManualStorage implements Storage {
  /** Every group that was passed to `write`, as timestamps. */
  readonly groups: number[][] = [];
  #pending: Write | undefined = undefined;
  isClosed = false;

  /** Whether a group waits to be written. */
  get isWriting(): boolean {
    return this.#pending !== undefined;
  }

  write(commits: readonly CommitRecord[]): Promise<void> {
    if (this.#pending !== undefined) throw new Error("A write came before the last one ended");
    if (this.isClosed) throw new Error("A write came after close");
    this.groups.push(commits.map(({ timestamp }) => timestamp));
    return new Promise((resolve, reject) => {
      this.#pending = { commits, resolve, reject };
    });
  }

  /** Completes the write in progress, which makes its group durable. */
  complete(): void {
    this.#take().resolve();
  }

  fail(error: Error): void {
    this.#take().reject(error);
  }

  close(): void {
    this.isClosed = true;
  }

  #take(): Write {
    const write = this.#pending;
    if (write === undefined) throw new Error("No write is in progress");
    this.#pending = undefined;
    return write;
  }
}
