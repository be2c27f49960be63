/**
 * Plans the dictionaries of a batch whose rows come from several sources, and the new indices of the sources'
 * values. Arrow IPC identifies a dictionary by its id, so columns with one id must share a dictionary, and
 * the plan is made for a whole batch.
 *
 * - If all sources share one dictionary, it is kept, and so are the indices.
 * - Otherwise the values of the first dictionary come first, and new values of the others follow. Lists and
 *   structs are not compared, and all count as new.
 * - If the result overflows the index type, or the sources have other index types, only the values that the
 *   rows use are kept (`used-dictionaries.ts`).
 */
import { type Data, DataType, type Dictionary, type Vector } from "apache-arrow";
import { dictionaryKeys, isKeyType, type KeyValue } from "../key-value.ts";
import { childTypes, someType } from "../layout.ts";
import { pushRange, type RowRange } from "../ranges.ts";
import { dictionaryIdentities } from "../value-identity.ts";
import { indexCapacity, isSameIndexType } from "./index-types.ts";
import { UsedValues } from "./used-dictionaries.ts";

/**
 * Whether a dictionary that all sources share is kept, or copied into new buffers, or whether dictionaries
 * are always reduced to their used values: "used" exempts ordered ones, "only-used" does not.
 * @internal
 */
export type DictionaryPolicy = "keep" | "rebuild" | "used" | "only-used";

/** The ordered dictionaries that a result must have, by id. */
export type OrderedDictionaries = ReadonlyMap<number, Vector>;

export interface DictionaryPlan {
  readonly policy: DictionaryPolicy;
  /** The new dictionary. Undefined until its first use if it has to be assembled. */
  dictionary: Vector | undefined;
  /** The pieces of the dictionaries, and the values to take from them. */
  readonly chunks: readonly Data[];
  readonly ranges: readonly RowRange[];
  /** For each dictionary of a source the new indices of its values. Absent if the indices stay the same. */
  readonly remaps: ReadonlyMap<Vector, Int32Array>;
}

/** Keyed by dictionary id. */
export type DictionaryPlans = ReadonlyMap<number, DictionaryPlan | UsedValues>;

interface Group {
  readonly type: Dictionary;
  readonly dictionaries: Set<Vector>;
  hasOtherIndexTypes: boolean;
}

const NO_PLANS: DictionaryPlans = new Map();

/**
 * @param types the types of the result's columns
 * @param columns the sources of each type
 */
export function planDictionaries(
  types: readonly DataType[],
  columns: readonly (readonly Data[])[],
  policy: DictionaryPolicy,
  ordered?: OrderedDictionaries,
): DictionaryPlans {
  if (!types.some((type) => someType(type, DataType.isDictionary))) return NO_PLANS;
  const groups = new Map<number, Group>();
  for (const [i, type] of types.entries()) collect(type, columns[i]!, groups);
  return new Map(
    Array.from(groups, ([id, group]) => [
      id,
      planGroup(group, policy) ??
        new UsedValues(group.type.isOrdered && policy !== "only-used", group.dictionaries, ordered?.get(id)),
    ]),
  );
}

function collect(type: DataType, sources: readonly Data[], groups: Map<number, Group>): void {
  if (DataType.isDictionary(type)) {
    const group = groups.get(type.id) ?? { type, dictionaries: new Set(), hasOtherIndexTypes: false };
    groups.set(type.id, group);
    for (const source of sources) {
      // The child of empty lists may have no dictionary.
      if (source.dictionary !== undefined) group.dictionaries.add(source.dictionary);
      group.hasOtherIndexTypes ||= !isSameIndexType(type.indices, (source.type as Dictionary).indices);
    }
    group.hasOtherIndexTypes ||=
      someType(type.dictionary, DataType.isDictionary) && needsInnerPlan(type, group);
  }
  for (const [i, child] of childTypes(type).entries()) {
    collect(
      child,
      sources.map((source) => source.children[i]!),
      groups,
    );
  }
}

/** Whether dictionaries within the values of a dictionary have to be reduced, which may change its type. */
function needsInnerPlan(type: Dictionary, { dictionaries }: Group): boolean {
  const pieces = [...dictionaries].flatMap(({ data }) => data);
  return reducesSome(planDictionaries([type.dictionary], [pieces], "keep"));
}

/** Whether any dictionary is reduced to its used values. */
export function reducesSome(plans: DictionaryPlans): boolean {
  return [...plans.values()].some((plan) => plan instanceof UsedValues);
}

/** Undefined if only the used values can be kept. */
function planGroup(group: Group, policy: DictionaryPolicy): DictionaryPlan | undefined {
  const { type, dictionaries } = group;
  if (policy === "used" || policy === "only-used" || group.hasOtherIndexTypes) return undefined;
  const [first, ...others] = dictionaries;
  const chunks = [...dictionaries].flatMap((dictionary) => dictionary.data);
  const isShared = first !== undefined && others.every((other) => haveSameChunks(first, other));
  if (isShared && policy === "keep") {
    return { policy, dictionary: first, chunks, ranges: [], remaps: new Map() };
  }
  const union = new DictionaryUnion(type.dictionary);
  const remaps = new Map<Vector, Int32Array>();
  for (const dictionary of dictionaries) {
    const remap = union.add(dictionary);
    if (dictionary !== first) remaps.set(dictionary, remap);
  }
  if (union.size > indexCapacity(type.indices)) return undefined;
  return { policy, dictionary: undefined, chunks, ranges: union.ranges, remaps };
}

/** Two vectors may be different objects over the same data. */
function haveSameChunks(a: Vector, b: Vector): boolean {
  return a === b || (a.data.length === b.data.length && a.data.every((data, i) => data === b.data[i]));
}

class DictionaryUnion {
  readonly ranges: RowRange[] = [];
  size = 0;
  #chunks = 0;
  readonly #hasEquality: boolean;
  readonly #indexes = new Map<KeyValue | null, number>();

  constructor(valueType: DataType) {
    this.#hasEquality = isKeyType(valueType);
  }

  /**
   * Returns the index in the union for each value of the dictionary. The first dictionary keeps its indices.
   */
  add(dictionary: Vector): Int32Array {
    const isFirst = this.#chunks === 0;
    const remap = new Int32Array(dictionary.length);
    const keys = this.#hasEquality ? identitiesOf(dictionary) : undefined;
    let index = 0;
    for (const data of dictionary.data) {
      for (let row = 0; row < data.length; row++, index++) {
        const known = keys && this.#indexes.get(keys[index]!);
        if (known !== undefined && !isFirst) {
          remap[index] = known;
          continue;
        }
        if (keys !== undefined && known === undefined) this.#indexes.set(keys[index]!, this.size);
        pushRange(this.ranges, this.#chunks, row, 1);
        remap[index] = this.size++;
      }
      this.#chunks++;
    }
    return remap;
  }
}

/** For values other than floats, the cached keys serve as identities. */
function identitiesOf(dictionary: Vector): readonly (KeyValue | null)[] {
  if (!DataType.isFloat(dictionary.type)) return dictionaryKeys(dictionary);
  const identityAt = dictionaryIdentities(dictionary);
  return Array.from({ length: dictionary.length }, (_, index) => identityAt(index));
}
