/**
 * Gives the buffers of a batch another type object that is equal to the old one, without copying values.
 * There are two uses:
 * - All chunks of a value get one schema object. A `Table` and the IPC writer compare schemas more strictly
 *   than `assertSchemaFits` does.
 * - A batch of another copy of apache-arrow becomes one of this copy. Its classes fail this copy's
 *   `instanceof`, and the IPC writer would write nothing for it, without an error.
 */
import { Data, type DataType, type Dictionary, type RecordBatch, type Schema, Vector } from "apache-arrow";
import { batchOf } from "./concat.ts";
import { childTypes } from "./layout.ts";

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

/** Wraps a batch from another copy of apache-arrow as a batch of this copy, over the same buffers. */
export function adoptBatch(batch: RecordBatch, schema: Schema): RecordBatch {
  return withSchema(batch, schema, adoptDictionary);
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
    data as Data<DataType>,
    children,
    dictionary,
    variadicBuffers,
  );
}
