/**
 * A map keyed by transaction id that avoids formatting ids as text. It looks ids up by start timestamp; the
 * few that share one form a linked list. It iterates in insertion order, except among ids with the same start
 * timestamp.
 */
import type { Timestamp, TransactionId } from "./transaction-id.ts";

interface Slot<T> {
  readonly id: TransactionId;
  value: T;
  /** The next id with the same start timestamp. */
  next: Slot<T> | undefined;
}

export class TransactionMap<T> {
  readonly #slots = new Map<Timestamp, Slot<T>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: TransactionId): T | undefined {
    return this.#slotOf(id)?.value;
  }

  set(id: TransactionId, value: T): void {
    const slot = this.#slotOf(id);
    if (slot !== undefined) {
      slot.value = value;
      return;
    }
    this.#slots.set(id.birth, { id, value, next: this.#slots.get(id.birth) });
    this.#size++;
  }

  /** @returns whether the map contained the id */
  delete(id: TransactionId): boolean {
    const slot = this.#slotOf(id);
    if (slot === undefined) return false;
    this.#size--;
    const first = this.#slots.get(id.birth)!;
    if (first !== slot) {
      let before = first;
      while (before.next !== slot) before = before.next!;
      before.next = slot.next;
    } else if (slot.next === undefined) this.#slots.delete(id.birth);
    else this.#slots.set(id.birth, slot.next);
    return true;
  }

  /** Removes all ids with a start timestamp up to `threshold`. */
  deleteUpTo(threshold: Timestamp): void {
    for (const [start, first] of this.#slots) {
      if (start > threshold) continue;
      for (let slot: Slot<T> | undefined = first; slot !== undefined; slot = slot.next) this.#size--;
      this.#slots.delete(start);
    }
  }

  *values(): Generator<T, undefined> {
    for (const first of this.#slots.values()) {
      for (let slot: Slot<T> | undefined = first; slot !== undefined; slot = slot.next) yield slot.value;
    }
  }

  #slotOf({ birth, random, home }: TransactionId): Slot<T> | undefined {
    let slot = this.#size === 0 ? undefined : this.#slots.get(birth);
    while (slot !== undefined && !(slot.id.random === random && slot.id.home === home)) slot = slot.next;
    return slot;
  }
}
