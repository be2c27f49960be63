/**
 * Combines several batches of one schema into one contiguous batch. Their schema objects may differ in
 * dictionary ids and in the names of list items. The result has the schema object of the first batch.
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { batchOf, type Model } from "./batch-like.ts";
import { type DictionaryPolicy, planDictionaries, reducesSome } from "./dictionaries/dictionary-plan.ts";
import {
  declaredSchema,
  hasDictionaries,
  haveSameIndexTypes,
  withFields,
} from "./dictionaries/index-types.ts";
import { gatherColumns } from "./gather.ts";
import type { RowRange } from "./ranges.ts";
import { wholeRanges } from "./ranges.ts";
import { ownBatch } from "./retype.ts";
import { schemaText } from "./type-text.ts";

export type { Model };

/**
 * All rows of all batches in order, in one batch.
 *
 * @param batches at least one; their schemas fit the first one's (see `assertSchemaFits`)
 * @returns the batch itself if only one has rows and it is the first, otherwise new buffers with the schema
 *   and the metadata of the first
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the rows do not fit the offsets or dictionary indices of
 * their type
 */
export function concatBatches(batches: readonly RecordBatch[]): RecordBatch {
  const combined = concatWidening(batches.map(ownBatch));
  const { schema } = batches[0]!;
  if (!hasDictionaries(schema) || haveSameIndexTypes(schema, combined.schema)) return combined;
  throw new KhonsuError(
    "KHONSU_UNSUPPORTED_TYPE",
    `Cannot combine dictionaries: their values do not fit ${schemaText(schema, true)}; they need ${schemaText(combined.schema, true)}`,
  );
}

/**
 * Like `concatBatches`, but a dictionary gets wider indices if its used values need them (AV-24). The batches
 * may differ in their index types.
 * @internal
 */
export function concatWidening(batches: readonly RecordBatch[]): RecordBatch {
  const [first] = batches;
  if (first === undefined) throw new TypeError("Cannot concatenate no batches");
  const filled = batches.filter((batch) => batch.numRows > 0);
  if (filled.length === 0 || (filled.length === 1 && filled[0] === first)) return first;
  return gatherAll(first, filled, "keep");
}

/**
 * The rows of the ranges, in order, as a new batch with the schema and metadata of `model`. Dictionaries
 * get wider indices if they need them.
 *
 * @param batches the sources that the ranges refer to; each has rows
 * @internal
 */
export function gatherRows(
  model: Model,
  batches: readonly RecordBatch[],
  ranges: readonly RowRange[],
  dictionaries: DictionaryPolicy = "keep",
): RecordBatch {
  const columns = model.schema.fields.map((_, i) => batches.map((batch) => batch.data.children[i]!));
  const gathered = gatherColumns(model.schema.fields, columns, ranges, dictionaries);
  return batchOf(model, withFields(model.schema, gathered.fields), gathered.columns);
}

/**
 * The same rows without the dictionary values that they do not use, in the declared index types or the
 * smallest wider ones.
 *
 * @param options `keepsOrdered`: whether ordered dictionaries keep all values. A part that is appended to one
 *   with all values does not need them.
 * @internal
 */
export function withUsedValues(batch: RecordBatch, { keepsOrdered = true } = {}): RecordBatch {
  if (!hasDictionaries(batch.schema)) return batch;
  const model = { schema: declaredSchema(batch.schema), metadata: batch.metadata };
  return gatherAll(model, [batch], keepsOrdered ? "used" : "only-used");
}

/** The batch itself, unless it has widened dictionaries: then as `withUsedValues`. @internal */
export function narrowed(batch: RecordBatch): RecordBatch {
  return declaredSchema(batch.schema) === batch.schema ? batch : withUsedValues(batch);
}

/** Whether all dictionary values of the batches, used or not, fit the index types of the schema. @internal */
export function doAllValuesFit(schema: Schema, batches: readonly RecordBatch[]): boolean {
  const types = schema.fields.map(({ type }) => type);
  const columns = types.map((_, i) => batches.map(({ data }) => data.children[i]!));
  return !reducesSome(planDictionaries(types, columns, "keep"));
}

/** Like `gatherRows`, of all rows. Batches without rows may be among them. */
export function gatherAll(
  model: Model,
  batches: readonly RecordBatch[],
  dictionaries: DictionaryPolicy,
): RecordBatch {
  const filled = batches.filter((batch) => batch.numRows > 0);
  return gatherRows(model, filled, wholeRanges(filled.map((batch) => batch.data)), dictionaries);
}
