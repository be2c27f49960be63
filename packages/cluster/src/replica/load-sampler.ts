/** Counts the work of a replica, and keeps the keys of a uniform sample of its requests. */
import type { KeyRange } from "@khonsu/core/isolation";

/** The requests that a replica has received since the last sample. @internal */
export interface SampledRequest {
  /** Reads that it served and entries that it applied. */
  readonly count: number;
  /** The keys that a sample of the requests touches. A single key is represented as a one-key range. */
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
/** The maximum number of keys kept per request. */
const KEYS_MAX = 16;
/** Its multiples are spread evenly between integers, so sampling needs no source of randomness. */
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
    const position = offered <= SAMPLE_MAX ? offered - 1 : Math.floor(((offered * GOLDEN) % 1) * offered);
    if (position < SAMPLE_MAX) this.#sample[position] = rangesOf(request);
  }

  /** Returns the recorded sample and starts a new one. */
  take(): SampledRequest {
    const sampled = { count: this.#count, sample: this.#sample.filter((ranges) => ranges.length > 0) };
    this.#count = 0;
    this.#offered = 0;
    this.#sample = [];
    return sampled;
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
