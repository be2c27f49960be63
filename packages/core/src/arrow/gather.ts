/**
 * Copies rows out of several columns of one type into one new column. Concatenation and upsert are made of
 * it. It copies buffers and decodes nothing, so every value keeps its bits.
 *
 * The result has the offset 0 and shares no buffer with its sources, except for dictionaries. Its buffers are
 * exactly as long as needed, its offsets begin at 0, and its children have only the rows that it refers to.
 * It has a validity bitmap only if there are nulls, and their number is counted.
 *
 * The sources have passed `checkBatch`, so no range reaches beyond a buffer. apache-arrow applies the slice
 * of a column to its values, offsets and type ids, and to children as long as the column. `Data.offset`
 * counts only for bits.
 */
import { Data, type DataType, type Dictionary, type Field, type Union, Vector } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { isBitSet } from "./bitmap.ts";
import { asBytes, type BufferArray, build, newArray } from "./build-data.ts";
import { copyBytes, copyOffsets } from "./copy-buffers.ts";
import type { DictionaryPlan, DictionaryPlans, DictionaryPolicy } from "./dictionary-plan.ts";
import { planDictionaries } from "./dictionary-plan.ts";
import { gatherBits, gatherBytes, gatherFixed, gatherValidity, gatherViews } from "./gather-flat.ts";
import { childTypes, layoutOf, strideOf } from "./layout.ts";
import { countRows, pushRange, type RowRange, type SourceRows } from "./ranges.ts";

/**
 * Gathers the rows of all columns of a batch. Columns with one dictionary id get one dictionary.
 *
 * @param fields the fields of the result, with its types
 * @param columns the sources of each field, one for each batch
 * @param dictionaries whether a dictionary that all sources share is kept
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows do not fit into the type's offsets or dictionary
 *   indices
 */
export function gatherColumns(
  fields: readonly Field[],
  columns: readonly (readonly Data[])[],
  ranges: readonly RowRange[],
  dictionaries: DictionaryPolicy,
): Data[] {
  const types = fields.map((field) => field.type);
  const plans = planDictionaries(types, columns, dictionaries);
  return types.map((type, i) => gather(type, columns[i]!, ranges, plans));
}

function gather(
  type: DataType,
  sources: readonly Data[],
  ranges: readonly RowRange[],
  plans: DictionaryPlans,
): Data {
  const rows: SourceRows = { sources, ranges, length: countRows(ranges) };
  switch (layoutOf(type)) {
    case "null":
      return new Data(type, 0, rows.length, rows.length);
    case "bits":
      return gatherBits(type, rows);
    case "fixed":
      return gatherFixed(type, rows);
    case "bytes":
      return gatherBytes(type, rows);
    case "view":
      return gatherViews(type, rows);
    case "list":
      return gatherList(type, rows, plans);
    case "fixed-size-list":
      return gatherFixedSizeList(type, rows, plans);
    case "struct":
      return gatherStruct(type, rows, plans);
    case "sparse-union":
      return gatherSparseUnion(type, rows, plans);
    case "dense-union":
      return gatherDenseUnion(type as Union, rows, plans);
    case "dictionary":
      return gatherDictionary(type as Dictionary, rows, plans);
  }
}

/** Gathers all children. `rangesOf` gives the rows of each child that the result refers to. */
function gatherChildren(
  type: DataType,
  { sources }: SourceRows,
  plans: DictionaryPlans,
  rangesOf: (child: number) => readonly RowRange[],
): Data[] {
  return childTypes(type).map((child, i) => {
    const children = sources.map((source) => source.children[i]!);
    return gather(child, children, rangesOf(i), plans);
  });
}

function gatherList(type: DataType, rows: SourceRows, plans: DictionaryPlans): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const { offsets, children: items } = copyOffsets(type, rows);
  const children = gatherChildren(type, rows, plans, () => items);
  return build(type, rows.length, nullCount, { bitmap, offsets }, { children });
}

function gatherFixedSizeList(type: DataType, rows: SourceRows, plans: DictionaryPlans): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const size = strideOf(type, new Data(type, 0, 0));
  const items: RowRange[] = [];
  for (const { source, start, length } of rows.ranges) pushRange(items, source, start * size, length * size);
  const children = gatherChildren(type, rows, plans, () => items);
  return build(type, rows.length, nullCount, { bitmap }, { children });
}

function gatherStruct(type: DataType, rows: SourceRows, plans: DictionaryPlans): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const children = gatherChildren(type, rows, plans, () => rows.ranges);
  return build(type, rows.length, nullCount, { bitmap }, { children });
}

function gatherSparseUnion(type: DataType, rows: SourceRows, plans: DictionaryPlans): Data {
  const children = gatherChildren(type, rows, plans, () => rows.ranges);
  return build(type, rows.length, -1, { typeIds: gatherTypeIds(rows) }, { children });
}

function gatherDenseUnion(type: Union, rows: SourceRows, plans: DictionaryPlans): Data {
  const typeIds = gatherTypeIds(rows);
  const offsets = new Int32Array(rows.length);
  const plan: RowRange[][] = type.children.map(() => []);
  const used: number[] = type.children.map(() => 0);
  let at = 0;
  for (const { source, start, length } of rows.ranges) {
    const { valueOffsets, children } = rows.sources[source]!;
    for (let row = start; row < start + length; row++, at++) {
      const child = type.typeIdToChildIndex[typeIds[at]!] ?? -1;
      const from: number = valueOffsets[row];
      if (from < 0 || from >= (children[child]?.length ?? 0)) {
        throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot find row ${row} of a union among its children`);
      }
      pushRange(plan[child]!, source, from, 1);
      offsets[at] = used[child]!;
      used[child]!++;
    }
  }
  const children = gatherChildren(type, rows, plans, (child) => plan[child]!);
  return build(type, rows.length, -1, { offsets, typeIds }, { children });
}

function gatherTypeIds(rows: SourceRows): Int8Array {
  const typeIds = new Int8Array(rows.length);
  copyBytes(rows, (source) => source.typeIds, 1, asBytes(typeIds));
  return typeIds;
}

function gatherDictionary(type: Dictionary, rows: SourceRows, plans: DictionaryPlans): Data {
  const { bitmap, nullCount } = gatherValidity(rows);
  const plan = plans.get(type.id)!;
  const indices = newArray(type.indices, rows.length);
  copyBytes(rows, (source) => source.values, indices.BYTES_PER_ELEMENT, asBytes(indices));
  let at = 0;
  for (const { source, length } of rows.ranges) {
    const remap = plan.remaps.get(rows.sources[source]!.dictionary!);
    if (remap !== undefined) remapIndices(indices, at, length, remap, bitmap);
    at += length;
  }
  const dictionary = dictionaryOf(type, plan);
  return build(type, rows.length, nullCount, { values: indices, bitmap }, { dictionary });
}

/**
 * Replaces the indices of the old dictionary by those of the new one. That of a null row may be any number,
 * and becomes 0.
 */
function remapIndices(
  indices: BufferArray,
  at: number,
  count: number,
  remap: Int32Array,
  bitmap: Uint8Array | undefined,
): void {
  const isLarge = indices instanceof BigInt64Array || indices instanceof BigUint64Array;
  for (let row = at; row < at + count; row++) {
    const isValid = bitmap === undefined || isBitSet(bitmap, row);
    const index = isValid ? remap[Number(indices[row])] : 0;
    if (index === undefined) {
      throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot find index ${indices[row]} in its dictionary`);
    }
    indices[row] = isLarge ? BigInt(index) : index;
  }
}

/** The dictionary of a plan. It is made at the first call, and shared by all columns with its id. */
function dictionaryOf(type: Dictionary, plan: DictionaryPlan): Vector {
  if (plan.dictionary === undefined) {
    const inner = planDictionaries([type.dictionary], [plan.chunks], plan.policy);
    plan.dictionary = new Vector([gather(type.dictionary, plan.chunks, plan.ranges, inner)]);
  }
  return plan.dictionary;
}
