/**
 * Gives the buffers of a batch another type object that is equal to the old one, without copying values.
 * There are two uses:
 * - All chunks of a value get one schema object. A `Table` and the IPC writer compare schemas more strictly
 *   than `assertSchemaFits` does.
 * - A batch of another copy of apache-arrow becomes one of this copy. Its classes fail this copy's
 *   `instanceof`, and the IPC writer would write nothing for it, without an error.
 */

import { Data, type DataType, type Dictionary, type RecordBatch, type Schema, Vector } from "apache-arrow";
import { isKhonsuError } from "../errors.ts";
import { adoptSchema, isForeignBatch } from "./adopt-type.ts";
import { batchOf } from "./batch-like.ts";
import { invalid } from "./checks/check-batch.ts";
import { bufferLayoutOf, childTypes } from "./layout.ts";
import { typeText } from "./type-text.ts";

/**
 * The rows of the batch under `schema`, which they must fit: the batch itself if its types are those of the
 * schema.
 *
 * @param model has the schema that the result gets
 * @internal
 */
export function retypeBatch(batch: RecordBatch, model: Pick<RecordBatch, "schema">): RecordBatch {
  const { fields } = model.schema;
  const isSame = batch.schema.fields.every(
    (field, i) => field.type === fields[i]!.type && field.nullable === fields[i]!.nullable,
  );
  return isSame ? batch : withSchema(batch, model.schema, (dictionary) => dictionary);
}

const adoptedDictionaries = new WeakMap<Vector, Vector>();

/**
 * The batch itself, or one of this copy of apache-arrow over the same buffers if any part of it comes from
 * another copy (AV-4).
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if such a batch is broken; `KHONSU_UNSUPPORTED_TYPE` for a type
 * that this version of apache-arrow does not have
 * @internal
 */
export function ownBatch(batch: RecordBatch): RecordBatch {
  if (!isForeignBatch(batch)) return batch;
  try {
    const schema = adoptSchema(batch.schema);
    for (const [i, { type }] of schema.fields.entries()) checkArrays(batch.data.children[i]!, type);
    return withSchema(batch, schema, adoptDictionary);
  } catch (cause) {
    if (isKhonsuError(cause)) throw cause;
    throw invalid("it comes from another copy of apache-arrow and is incomplete", cause);
  }
}

/** Old versions keep some types in other arrays, such as a timestamp in two 32-bit numbers. */
function checkArrays(data: Data, type: DataType): void {
  const [found, needed] = [data.values?.BYTES_PER_ELEMENT, type.ArrayType?.BYTES_PER_ELEMENT];
  if (bufferLayoutOf(type) === "fixed" && data.length > 0 && found !== undefined && found !== needed)
    throw invalid(`its ${typeText(type)} is not laid out as in apache-arrow 21 or newer`);
  for (const part of data.dictionary?.data ?? []) checkArrays(part, (type as Dictionary).dictionary);
  for (const [i, child] of childTypes(type).entries())
    if (data.children[i] !== undefined) checkArrays(data.children[i], child);
}

function adoptDictionary(dictionary: Vector, type: DataType): Vector {
  if (!adoptedDictionaries.has(dictionary))
    adoptedDictionaries.set(
      dictionary,
      new Vector(dictionary.data.map((data) => retype(data, type, adoptDictionary))),
    );
  return adoptedDictionaries.get(dictionary)!;
}

type DictionaryMapping = (dictionary: Vector, type: DataType) => Vector;

function withSchema(batch: RecordBatch, schema: Schema, mapping: DictionaryMapping): RecordBatch {
  const columns = schema.fields.map((field, i) => retype(batch.data.children[i]!, field.type, mapping));
  return batchOf(batch, schema, columns);
}

/** The column under a type that its values fit, over the same buffers. */
export function retypeData(data: Data, type: DataType): Data {
  return retype(data, type, (dictionary) => dictionary);
}

function retype(data: Data, type: DataType, mapping: DictionaryMapping): Data {
  const types = childTypes(type);
  const children = data.children.map((child, i) =>
    child === undefined ? child : retype(child, types[i]!, mapping),
  );
  const dictionary = data.dictionary && mapping(data.dictionary, (type as Dictionary).dictionary);
  const { offset, length, nullCount, variadicBuffers } = data;
  return new Data(
    type,
    offset,
    length,
    nullCount,
    // Before version 21.2, another copy's `Data` would not be taken as a list of buffers.
    data.buffers,
    children,
    dictionary,
    variadicBuffers,
  );
}
