/** Counts the work of a replica, and keeps the keys of an even sample of its requests. */
import type { KeyRange } from "@khonsu/core/isolation";

/** What a replica was asked since the last time. @internal */
export interface SampledRequest {
  /** Reads that it served and entries that it applied. */
  readonly count: number;
  /** What some of the requests touch. A key stands as a range of one. */
  readonly sample: readonly (readonly KeyRange[])[];
}

/** A read, or a transaction. @internal */
export interface Touching {
  readonly keys?: readonly string[];
  readonly reads?: readonly { readonly key: string }[];
  readonly writes?: readonly { readonly key: string }[];
  readonly rows?: readonly { readonly key: string }[] | undefined;
  readonly ranges: readonly (KeyRange | { readonly range: KeyRange })[];
}

const SAMPLE_MAX = 512;
/** The most keys that are kept of one request. */
const KEYS_MAX = 16;
/** Its multiples are spread evenly between whole numbers, so the sample needs no source of chance. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

/** @internal */
export class LoadSampler {
  #count = 0;
  #offered = 0;
  #sample: KeyRange[][] = [];

  /** @param request undefined for work without keys */
  note(request: Touching | undefined): void {
    this.#count++;
    if (request === undefined) return;
    const offered = ++this.#offered;
    const place = offered <= SAMPLE_MAX ? offered - 1 : Math.floor(((offered * GOLDEN) % 1) * offered);
    if (place < SAMPLE_MAX) this.#sample[place] = rangesOf(request);
  }

  /** Returns what was noted, and begins again. */
  take(): SampledRequest {
    const asked = { count: this.#count, sample: this.#sample.filter((ranges) => ranges.length > 0) };
    this.#count = 0;
    this.#offered = 0;
    this.#sample = [];
    return asked;
  }
}

function rangesOf({ keys = [], ranges, reads = [], rows = [], writes = [] }: Touching): KeyRange[] {
  const some = [ranges, keys, writes, reads, rows].flatMap((list) => [...list.slice(0, KEYS_MAX)]);
  return some.slice(0, KEYS_MAX).map((each) => {
    if (typeof each === "string") return rangeOf(each);
    if ("key" in each) return rangeOf(each.key);
    return "range" in each ? each.range : each;
  });
}

function rangeOf(key: string): KeyRange {
  return { low: key, high: key, isHighIncluded: true };
}
