/**
 * The application of the suite. It records all commands in order, and checks what a log promises to its
 * application: indexes increase, calls do not overlap, and no command comes before `restore` has replaced the
 * state. It prepares some of the commands asynchronously.
 */
import assert from "node:assert/strict";
import type { LogApplication } from "@khonsu/cluster";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

interface CheckpointData {
  readonly commands: readonly string[];
  readonly last: number;
}

export class RecordingApplication implements LogApplication {
  readonly commands: string[] = [];
  restored = 0;
  saved = 0;
  #last = 0;
  #isBusy = false;
  readonly #onFault: (fault: unknown) => void;
  readonly #pause: () => Promise<void>;

  /**
   * @param onFault called when the log violates a guarantee. An error alone is not enough, since the log may
   * survive it or stop permanently.
   */
  constructor(onFault: (fault: unknown) => void, pause: () => Promise<void>) {
    this.#onFault = onFault;
    this.#pause = pause;
  }

  /** The index of the last applied command. */
  get last(): number {
    return this.#last;
  }

  prepare(command: Uint8Array): Promise<void> | undefined {
    if (!this.#alone(() => nameOf(command).endsWith("7"))) return undefined;
    this.#isBusy = true;
    return this.#pause().then(() => {
      this.#isBusy = false;
    });
  }

  apply(index: number, command: Uint8Array): string {
    return this.#alone(() => {
      assert.ok(index > this.#last, `Applied at ${index} after ${this.#last}: indexes rise`);
      this.#last = index;
      this.commands.push(nameOf(command));
      return `${this.commands.length}:${nameOf(command)}`;
    });
  }

  save(): Iterable<Uint8Array> {
    return this.#alone(() => {
      this.saved++;
      const checkpointData = encoder.encode(
        JSON.stringify({ commands: this.commands, last: this.#last } satisfies CheckpointData),
      );
      // The checkpoint data is returned in chunks, which the log must join.
      return [checkpointData.subarray(0, 1), checkpointData.subarray(1)];
    });
  }

  restore(checkpointData: Uint8Array): void {
    this.#alone(() => {
      const { commands, last } = JSON.parse(decoder.decode(checkpointData)) as CheckpointData;
      assert.ok(last >= this.#last, `Restored to ${last} at ${this.#last}: the state must never go back`);
      this.restored++;
      this.commands.splice(0, this.commands.length, ...commands);
      this.#last = last;
    });
  }

  #alone<R>(run: () => R): R {
    try {
      assert.ok(!this.#isBusy, "Called within another call");
      this.#isBusy = true;
      return run();
    } catch (error) {
      this.#onFault(error);
      throw error;
    } finally {
      this.#isBusy = false;
    }
  }
}

export function command(name: string): Uint8Array {
  return encoder.encode(name);
}

/** A short name for a command. Large commands differ in their length and their last letters. */
function nameOf(bytes: Uint8Array): string {
  return bytes.length <= 200 ? decoder.decode(bytes) : `${bytes.length}:${decoder.decode(bytes.slice(-20))}`;
}
