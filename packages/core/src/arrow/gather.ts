/**
 * Copies rows out of several columns of one type into one new column. Concatenation and upsert are built on
 * it. It copies buffers and decodes nothing, so every value keeps its bits.
 *
 * The result has the offset 0 and shares no buffer with its sources, except for dictionaries. Its buffers are
 * exactly as long as needed, its offsets begin at 0, and its children have only the rows that it refers to.
 * It has a validity bitmap only if there are nulls, and their number is counted.
 *
 * The sources have passed `checkBatch`, so no range reaches beyond a buffer. apache-arrow applies the slice
 * of a column to its values, offsets and type ids, and to children as long as the column. `Data.offset`
 * applies only to bitmaps.
 */
import { Data, DataType, type Dictionary, Field, type Union, Vector } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { isBitSet } from "./bitmap.ts";
import { asBytes, type BufferArray, build, newArray } from "./build-data.ts";
import { copyBytes, copyOffsets } from "./copy-buffers.ts";
import {
  type DictionaryPlan,
  type DictionaryPlans,
  type DictionaryPolicy,
  type OrderedDictionaries,
  planDictionaries,
  reducesSome,
} from "./dictionary-plan.ts";
import { gatherBits, gatherBytes, gatherFixed, gatherValidity, gatherViews } from "./gather-flat.ts";
import { indexTypeFor, withChildFields, withDictionaryTypes } from "./index-types.ts";
import { childTypes, layoutOf, strideOf } from "./layout.ts";
import { countRows, pushRange, type RowRange, type SourceRows } from "./ranges.ts";
import { UsedValues } from "./used-dictionaries.ts";

/** New columns. A field differs from the requested one only if its dictionary needs wider indices. */
export interface Gathered {
  readonly fields: readonly Field[];
  readonly columns: Data[];
}

/**
 * Gathers the rows of all columns of a batch. Columns with one dictionary id get one dictionary.
 *
 * @param fields the fields of the result, with its types
 * @param columns the sources of each field, one for each batch
 * @param ordered for the policy "used"
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows do not fit into the type's offsets
 */
export function gatherColumns(
  fields: readonly Field[],
  columns: readonly (readonly Data[])[],
  ranges: readonly RowRange[],
  dictionaries: DictionaryPolicy,
  ordered?: OrderedDictionaries,
): Gathered {
  const types = fields.map((field) => field.type);
  const plans = planDictionaries(types, columns, dictionaries, ordered);
  const gathered = { fields, columns: types.map((type, i) => gather(type, columns[i]!, ranges, plans)) };
  return plans.size > 0 && reducesSome(plans) ? withFinalIndices(gathered, plans, new Map()) : gathered;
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

/** Gathers all children. `rangesOf` returns the rows of each child that the result refers to. */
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
  if (plan instanceof UsedValues) {
    return build(type, rows.length, nullCount, { values: provisionalIndices(rows, plan, bitmap), bitmap });
  }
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
 * Replaces the indices of the old dictionary by those of the new one. The index of a null row may be any
 * number, and becomes 0.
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

/** The dictionary of a plan. It is built on the first call, and shared by all columns with its id. */
function dictionaryOf(type: Dictionary, plan: DictionaryPlan): Vector {
  if (plan.dictionary === undefined) {
    const inner = planDictionaries([type.dictionary], [plan.chunks], plan.policy);
    plan.dictionary = new Vector([gather(type.dictionary, plan.chunks, plan.ranges, inner)]);
  }
  return plan.dictionary;
}

function provisionalIndices(rows: SourceRows, used: UsedValues, bitmap: Uint8Array | undefined): Int32Array {
  const indices = new Int32Array(rows.length);
  let at = 0;
  for (const { source, start, length } of rows.ranges) {
    const { dictionary, values } = rows.sources[source]!;
    const provisionalOf = used.mappingOf(dictionary!);
    for (let row = start; row < start + length; row++, at++) {
      if (bitmap === undefined || isBitSet(bitmap, at)) indices[at] = provisionalOf(Number(values[row]));
    }
  }
  return indices;
}

/** A dictionary of used values, and the final index for each provisional one. */
interface Reduced {
  readonly dictionary: Vector;
  readonly indices: Int32Array;
}

/** Replaces provisional indices, in the narrowest index type that is at least as wide as the field's. */
function withFinalIndices(
  { fields, columns }: Gathered,
  plans: DictionaryPlans,
  reduced: Map<UsedValues, Reduced>,
): Gathered {
  const finished = fields.map((field, i): [Field, Data] => {
    const { type } = field;
    const column = columns[i]!;
    if (!DataType.isDictionary(type)) {
      if (column.children.length === 0) return [field, column];
      const inner = withFinalIndices({ fields: type.children, columns: column.children }, plans, reduced);
      const outer = withChildFields(field, inner.fields);
      return [
        outer,
        column.clone(outer.type, 0, column.length, column.nullCount, column as never, inner.columns),
      ];
    }
    const plan = plans.get(type.id);
    if (!(plan instanceof UsedValues)) return [field, column];
    if (!reduced.has(plan)) reduced.set(plan, reduce(type, plan));
    return finishDictionary(field, column, reduced.get(plan)!);
  });
  return { fields: finished.map(([field]) => field), columns: finished.map(([, column]) => column) };
}

function reduce(type: Dictionary, used: UsedValues): Reduced {
  const { dictionary, indices, pieces, ranges } = used.entries();
  if (dictionary !== undefined) return { dictionary, indices };
  const { columns } = gatherColumns([new Field("", type.dictionary, true)], [pieces], ranges, "used");
  return { dictionary: new Vector(columns), indices };
}

function finishDictionary(field: Field, column: Data, { dictionary, indices }: Reduced): [Field, Data] {
  const { length, nullCount } = column;
  const indexType = indexTypeFor((field.type as Dictionary).indices, dictionary.length);
  const final = withDictionaryTypes(field, indexType, dictionary.type);
  const bitmap = nullCount > 0 ? column.nullBitmap : undefined;
  const values = newArray(indexType, length);
  const isLarge = values instanceof BigInt64Array || values instanceof BigUint64Array;
  for (let row = 0; row < length; row++) {
    if (bitmap !== undefined && !isBitSet(bitmap, row)) continue;
    const index = indices[column.values[row]]!;
    values[row] = isLarge ? BigInt(index) : index;
  }
  return [final, build(final.type, length, nullCount, { values, bitmap }, { dictionary })];
}
