/**
 * AP-23: the positions of the calls that other nodes have forwarded, by the ids that those have given them.
 */
import type { Runtime } from "@khonsu/core";
import { Position } from "./position.ts";

/** A successor may be on its way while a call ends, so its position is kept for at least this many ms. */
const KEPT_MS = 5000;

export class ReceivedPositions {
  readonly #runtime: Runtime;
  /** Those that have no successor yet. */
  #recent = new Map<string, Position>();
  #older = new Map<string, Position>();
  #sweptAt = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Undefined if the predecessor has not arrived, or is forgotten. */
  add(id: string, previousId: string | undefined): Position | undefined {
    const previous = previousId === undefined ? undefined : this.#take(previousId);
    if (previousId !== undefined && previous === undefined) return undefined;
    if (previous === undefined) this.#sweep();
    const position = new Position(previous);
    this.#recent.set(id, position);
    return position;
  }

  #take(id: string): Position | undefined {
    const positions = this.#recent.has(id) ? this.#recent : this.#older;
    const position = positions.get(id);
    positions.delete(id);
    return position;
  }

  #sweep(): void {
    const now = this.#runtime.now();
    if (now - this.#sweptAt < KEPT_MS) return;
    this.#sweptAt = now;
    for (const [id, position] of this.#older)
      if (position.isHeld || !position.isEnded) this.#recent.set(id, position);
    this.#older = this.#recent;
    this.#recent = new Map();
  }
}
