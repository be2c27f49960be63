/** Tracks how long conditions have held across consecutive rounds of a background task. */
export class ConditionTimer {
  /** Since when each condition has held, as of the previous round and of this one. */
  #before = new Map<string, number>();
  #since = new Map<string, number>();
  #now = 0;

  /** A condition that was not recorded in the last round starts over. */
  beginRound(now: number): void {
    this.#before = this.#since;
    this.#since = new Map();
    this.#now = now;
  }

  /** Notes that `condition` holds in this round. @returns for how many milliseconds it has held */
  note(condition: string): number {
    const since = this.#before.get(condition) ?? this.#now;
    this.#since.set(condition, since);
    return this.#now - since;
  }
}
