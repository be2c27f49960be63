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
import { copyBits, countZeros, fillBits, isBitSet, newBitmap } from "./bitmap.ts";
import { type BufferArray, type Buffers, build, newArray } from "./build-data.ts";
import { copyBytes, copyOffsets, copyViews } from "./copy-buffers.ts";
import {
  type DictionaryPlan,
  type DictionaryPlans,
  type DictionaryPolicy,
  type OrderedDictionaries,
  planDictionaries,
  reducesSome,
} from "./dictionaries/dictionary-plan.ts";

import { indexTypeFor, withChildFields, withDictionaryTypes } from "./dictionaries/index-types.ts";
import { UsedValues } from "./dictionaries/used-dictionaries.ts";
import { bufferLayoutOf, childTypes, strideOf } from "./layout.ts";
import { countRows, pushRange, type RowRange, type SourceRows, wholeRanges } from "./ranges.ts";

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

/** Like `gatherColumns`, for a column that shares no dictionary with another. */
export function gatherColumn(
  type: DataType,
  sources: readonly Data[],
  ranges: readonly RowRange[],
  dictionaries: DictionaryPolicy,
): Data {
  return gatherColumns([new Field("", type, true)], [sources], ranges, dictionaries).columns[0]!;
}

/** All rows of columns without dictionaries, in new buffers. */
export function copyColumns(type: DataType, sources: readonly Data[]): Data {
  return gatherColumn(type, sources, wholeRanges(sources), "keep");
}

/** Like `gatherColumn`, for numbers without nulls. Many sources are cheaper as arrays than as columns. */
export function gatherNumbers(
  type: DataType,
  sources: readonly BufferArray[],
  ranges: readonly RowRange[],
): Data {
  const { ArrayType } = type;
  const { buffer } = copyBytes({ sources, ranges }, (source) => source, ArrayType.BYTES_PER_ELEMENT);
  const values: BufferArray = new ArrayType(buffer);
  return build(type, values.length, 0, { values });
}

function gather(
  type: DataType,
  sources: readonly Data[],
  ranges: readonly RowRange[],
  plans: DictionaryPlans,
): Data {
  const length = countRows(ranges);
  const rows: SourceRows = { sources, ranges, length };
  const layout = bufferLayoutOf(type);
  if (layout === "null") return new Data(type, 0, length, length);
  // A union has no validity bitmap.
  const { bitmap, nullCount } = DataType.isUnion(type) ? { nullCount: -1 } : gatherValidity(rows);
  const column = (buffers: Buffers, parts?: Parameters<typeof build>[4]) =>
    build(type, length, nullCount, { ...buffers, bitmap }, parts);
  /** @param rangesOf the rows of each child that the result refers to */
  const parent = (buffers: Buffers, rangesOf: (child: number) => readonly RowRange[]) => {
    const sourcesOf = (i: number) => sources.map((source) => source.children[i]!);
    const children = childTypes(type).map((child, i) => gather(child, sourcesOf(i), rangesOf(i), plans));
    return column(buffers, { children });
  };
  switch (layout) {
    case "bits":
      return column({ values: gatherBits(rows, (source) => source.values) });
    case "fixed":
      return column({ values: gatherValues(type, rows, new Data(type, 0, 0).stride) });
    case "bytes": {
      const { offsets, children } = copyOffsets(type, rows);
      const values = copyBytes({ sources, ranges: children }, (source) => source.values, 1);
      return column({ values, offsets });
    }
    case "view": {
      const { views, bytes } = copyViews(type, rows, bitmap);
      return column({ values: views }, { viewed: bytes.length === 0 ? [] : [bytes] });
    }
    case "list": {
      const { offsets, children } = copyOffsets(type, rows);
      return parent({ offsets }, () => children);
    }
    case "fixed-size-list": {
      const size = strideOf(type, new Data(type, 0, 0));
      const items: RowRange[] = [];
      for (const range of ranges) pushRange(items, range.source, range.start * size, range.length * size);
      return parent({}, () => items);
    }
    case "struct":
      return parent({}, () => ranges);
    case "sparse-union":
      return parent({ typeIds: gatherTypeIds(rows) }, () => ranges);
    case "dense-union": {
      const { offsets, typeIds, members } = gatherDenseUnion(type as Union, rows);
      return parent({ offsets, typeIds }, (child) => members[child]!);
    }
    case "dictionary": {
      const plan = plans.get((type as Dictionary).id)!;
      if (plan instanceof UsedValues) return column({ values: provisionalIndices(rows, plan, bitmap) });
      const values = gatherIndices(type as Dictionary, rows, plan, bitmap);
      return column({ values }, { dictionary: dictionaryOf(type as Dictionary, plan) });
    }
  }
}

/** There is no bitmap if every row is valid. */
function gatherValidity(rows: SourceRows): { readonly bitmap?: Uint8Array; readonly nullCount: number } {
  if (!rows.sources.some((source) => source.nullCount > 0)) return { nullCount: 0 };
  // In a column that reports nulls but has no bitmap, all rows read as null.
  const bitmap = gatherBits(rows, (source) =>
    source.nullCount > 0 ? (source.nullBitmap ?? new Uint8Array(0)) : undefined,
  );
  const nullCount = countZeros(bitmap, rows.length);
  return nullCount === 0 ? { nullCount } : { bitmap, nullCount };
}

/** @param bitsOf undefined for a source whose bits are all set */
function gatherBits(rows: SourceRows, bitsOf: (source: Data) => Uint8Array | undefined): Uint8Array {
  const target = newBitmap(rows.length);
  const bitmaps = rows.sources.map(bitsOf);
  let at = 0;
  for (const { source, start, length } of rows.ranges) {
    const bits = bitmaps[source];
    if (bits === undefined) fillBits(target, at, length);
    else copyBits(bits, rows.sources[source]!.offset + start, target, at, length);
    at += length;
  }
  return target;
}

function gatherValues(type: DataType, rows: SourceRows, stride: number): BufferArray {
  const { ArrayType } = type;
  return new ArrayType(
    copyBytes(rows, (source) => source.values, stride * ArrayType.BYTES_PER_ELEMENT).buffer,
  );
}

function gatherDenseUnion(
  type: Union,
  rows: SourceRows,
): Required<Pick<Buffers, "offsets" | "typeIds">> & { members: RowRange[][] } {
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
  return { offsets, typeIds, members: plan };
}

function gatherTypeIds(rows: SourceRows): Int8Array {
  return new Int8Array(copyBytes(rows, (source) => source.typeIds, 1).buffer);
}

/** The indices in the new dictionary. That of a null row may be any number, and becomes 0 if they change. */
function gatherIndices(
  type: Dictionary,
  rows: SourceRows,
  plan: DictionaryPlan,
  bitmap: Uint8Array | undefined,
): BufferArray {
  const indices = gatherValues(type.indices, rows, 1);
  const isLarge = indices.BYTES_PER_ELEMENT === 8;
  let at = 0;
  for (const { source, length } of rows.ranges) {
    const remap = plan.remaps.get(rows.sources[source]!.dictionary!);
    for (let row = at; remap !== undefined && row < at + length; row++) {
      const index = bitmap === undefined || isBitSet(bitmap, row) ? remap[Number(indices[row])] : 0;
      if (index === undefined)
        throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot find index ${indices[row]} in its dictionary`);
      indices[row] = isLarge ? BigInt(index) : index;
    }
    at += length;
  }
  return indices;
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
    const known = used.knownOf(dictionary!);
    for (let row = start; row < start + length; row++, at++) {
      if (bitmap !== undefined && !isBitSet(bitmap, at)) continue;
      const index = Number(values[row]);
      indices[at] = (known[index] || used.add(dictionary!, index)) - 1;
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
  const columns = [gatherColumn(type.dictionary, pieces, ranges, "used")];
  return { dictionary: new Vector(columns), indices };
}

function finishDictionary(field: Field, column: Data, { dictionary, indices }: Reduced): [Field, Data] {
  const { length, nullCount } = column;
  const indexType = indexTypeFor((field.type as Dictionary).indices, dictionary.length);
  const final = withDictionaryTypes(field, indexType, dictionary.type);
  const bitmap = nullCount > 0 ? column.nullBitmap : undefined;
  const values = finalIndices(column, indices, indexType, bitmap);
  return [final, build(final.type, length, nullCount, { values, bitmap }, { dictionary })];
}

function finalIndices(
  column: Data,
  indices: Int32Array,
  type: DataType,
  bitmap: Uint8Array | undefined,
): BufferArray {
  const { length } = column;
  const values = type.ArrayType === Int32Array ? column.values : newArray(type, length);
  const isLarge = values instanceof BigInt64Array || values instanceof BigUint64Array;
  const provisional: Int32Array = column.values;
  for (let row = 0; row < length; row++) {
    if (bitmap !== undefined && !isBitSet(bitmap, row)) continue;
    const index = indices[provisional[row]!]!;
    values[row] = isLarge ? BigInt(index) : index;
  }
  return values;
}
