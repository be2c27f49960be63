/**
 * Builds a dictionary of the values that gathered rows use, each once. The rows first get provisional
 * indices, because the number of values, and with it the index type, is known only after the last row.
 */
import type { Data, Vector } from "apache-arrow";
import { KhonsuError } from "../../errors.ts";
import { memoize } from "../memoize.ts";
import { pushRange, type RowRange } from "../ranges.ts";
import { dictionaryIdentities, type Identity } from "../value-identity.ts";

/** The values of the new dictionary, and the final index for each provisional one. */
export interface UsedEntries {
  readonly pieces: readonly Data[];
  readonly ranges: readonly RowRange[];
  readonly indices: Int32Array;
  /** The dictionary itself, if it exists already. */
  readonly dictionary: Vector | undefined;
}

interface Source {
  /** By index in the source, the provisional index plus 1; 0 while no row uses the value. */
  readonly provisional: Int32Array;
  readonly used: number[];
}

export class UsedValues {
  readonly #keepsUnused: boolean;
  readonly #sources = new Map<Vector, Source>();
  readonly #fixed: Vector | undefined;
  #count = 0;

  /**
   * @param keepsUnused for an ordered dictionary, whose unused values are part of its order
   * @param dictionaries those of all sources. The values keep this order.
   * @param fixed an ordered dictionary that has all values of the rows, and that the result gets unchanged
   */
  constructor(keepsUnused: boolean, dictionaries: Iterable<Vector>, fixed: Vector | undefined) {
    this.#keepsUnused = keepsUnused;
    this.#fixed = fixed;
    for (const dictionary of dictionaries) {
      this.#sources.set(dictionary, { provisional: new Int32Array(dictionary.length), used: [] });
    }
  }

  /** See `Source.provisional`. */
  knownOf(dictionary: Vector): ArrayLike<number> {
    return this.#sources.get(dictionary)!.provisional;
  }

  /** Notes the first use of a value, and returns its entry in `knownOf`. */
  add(dictionary: Vector, index: number): number {
    const { provisional, used } = this.#sources.get(dictionary)!;
    if (provisional[index] === undefined)
      throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot find index ${index} in its dictionary`);
    used.push(index);
    provisional[index] = ++this.#count;
    return this.#count;
  }

  /** To be called once, after the last row. */
  entries(): UsedEntries {
    if (this.#fixed !== undefined) return this.#entriesOf(this.#fixed);
    const indices = new Int32Array(this.#count);
    const known = new Map<Identity, number>();
    const pieces: Data[] = [];
    const ranges: RowRange[] = [];
    for (const [dictionary, { provisional, used }] of this.#sources) {
      const identityAt = dictionaryIdentities(dictionary);
      const kept = this.#keepsUnused ? provisional.keys() : Int32Array.from(used).sort();
      let [piece, start] = [0, 0];
      for (const index of kept) {
        const identity = identityAt(index);
        if (!known.has(identity)) {
          known.set(identity, known.size);
          while (index - start >= dictionary.data[piece]!.length) start += dictionary.data[piece++]!.length;
          pushRange(ranges, pieces.length + piece, index - start, 1);
        }
        if (provisional[index]! > 0) indices[provisional[index]! - 1] = known.get(identity)!;
      }
      for (const data of dictionary.data) pieces.push(data);
    }
    return { pieces, ranges, indices, dictionary: undefined };
  }

  #entriesOf(fixed: Vector): UsedEntries {
    const indices = new Int32Array(this.#count);
    for (const [dictionary, { provisional, used }] of this.#sources) {
      const identityAt = dictionaryIdentities(dictionary);
      for (const index of used) {
        const found = dictionary === fixed ? index : indicesOf(fixed).get(identityAt(index));
        if (found === undefined)
          throw new Error("Invariant: an ordered dictionary has the values of all rows");
        indices[provisional[index]! - 1] = found;
      }
    }
    return { pieces: fixed.data, ranges: [], indices, dictionary: fixed };
  }
}

/** For a dictionary that has each value once. */
const indicesOf = memoize((dictionary: Vector): ReadonlyMap<Identity, number> => {
  const identityAt = dictionaryIdentities(dictionary);
  return new Map(Array.from({ length: dictionary.length }, (_, index) => [identityAt(index), index]));
});
