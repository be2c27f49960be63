/**
 * The state machine behind the directory's replicated log. It applies the commands, and saves and restores
 * the state.
 */
import type { LogApplication } from "../ports/consensus.ts";
import { applyCommand } from "./apply.ts";
import { decodeDirectoryCommand, decodeState, encodeState } from "./codec.ts";
import type { DirectoryOutcome } from "./command.ts";
import type { DirectoryState } from "./state.ts";

export class DirectoryLog implements LogApplication {
  readonly #onState: (state: DirectoryState) => void;
  #state: DirectoryState | undefined = undefined;

  /** @param onState receives the state after each change */
  constructor(onState: (state: DirectoryState) => void) {
    this.#onState = onState;
  }

  /** Undefined before the first entry. */
  get state(): DirectoryState | undefined {
    return this.#state;
  }

  apply(_index: number, command: Uint8Array): DirectoryOutcome {
    const { state, outcome } = applyCommand(this.#state, decodeDirectoryCommand(command));
    this.#become(state);
    return outcome;
  }

  save(): Iterable<Uint8Array> {
    return this.#state === undefined ? [] : [encodeState(this.#state)];
  }

  restore(checkpointData: Uint8Array): void {
    this.#become(checkpointData.length === 0 ? undefined : decodeState(checkpointData));
  }

  #become(state: DirectoryState | undefined): void {
    if (state === this.#state) return;
    this.#state = state;
    if (state !== undefined) this.#onState(state);
  }
}
