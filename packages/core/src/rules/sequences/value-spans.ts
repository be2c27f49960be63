/**
 * The explicit values that a transaction or an upload has for one sequence, in bounded memory. Only the
 * ranges of partitions that have one of them are to be raised, so the largest value alone does not suffice.
 */

/** It may have any values from `lowest` to `largest`, and does have these two. */
export interface Span {
  lowest: number;
  largest: number;
}

const SPANS_MAX = 1024;

export class ValueSpans {
  /** Values with the same quotient by this share a span. */
  #width = 1;
  #spans = new Map<number, Span>();

  add(value: number): void {
    this.addSpan(value, value);
  }

  addSpan(lowest: number, largest: number): void {
    this.#merge(lowest, largest);
    while (this.#spans.size > SPANS_MAX) {
      const narrower = this.#spans;
      this.#width *= 4;
      this.#spans = new Map();
      for (const span of narrower.values()) this.#merge(span.lowest, span.largest);
    }
  }

  list(): Span[] {
    return [...this.#spans.values()];
  }

  #merge(lowest: number, largest: number): void {
    const quotient = Math.floor(lowest / this.#width);
    const span = this.#spans.get(quotient);
    if (span === undefined) this.#spans.set(quotient, { lowest, largest });
    else {
      span.lowest = Math.min(span.lowest, lowest);
      span.largest = Math.max(span.largest, largest);
    }
  }
}
