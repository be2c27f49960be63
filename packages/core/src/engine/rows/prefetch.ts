/**
 * The cells of a row are far apart, and decoding one waits for its memory. In a large table it is faster to
 * request them all first, so that the cache misses overlap.
 */
import type { Schema } from "apache-arrow";
import { memoize } from "../../arrow/memoize.ts";
import { sharedSchemaOf } from "../../arrow/schema.ts";
import { compileCallOfEach } from "../../row-codec/row-makers.ts";
import type { ChunkColumn } from "./column.ts";

/** A CPU has only about this many cache misses in flight. */
const COLUMNS_MAX = 16;

/** Takes the result of a prefetch. The compiler would remove loads whose result is not used. */
export const prefetched: Int32Array = new Int32Array(1);

type Load = (columns: readonly ChunkColumn[], slot: number) => number;

export interface Prefetcher {
  readonly slots: Load;
  /** It waits for the slots, which point into the heaps. */
  readonly heaps: Load;
}

const loadNothing: Load = () => 0;

export function prefetcherFor(positions: readonly number[]): Prefetcher {
  const first = positions.slice(0, COLUMNS_MAX);
  return {
    slots: compileCallOfEach<ChunkColumn>(first, "prefetch") ?? loadNothing,
    heaps: compileCallOfEach<ChunkColumn>(first, "prefetchHeap") ?? loadNothing,
  };
}

const prefetcherOfShared = memoize(({ fields }: Schema) => prefetcherFor([...fields.keys()]));

/** For all columns. */
export const prefetcherOf = (ofTable: Schema): Prefetcher => prefetcherOfShared(sharedSchemaOf(ofTable));
