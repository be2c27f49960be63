/** Builds a validated batch from columns whose dictionary indices may be wider than the schema declares. */

import { type Data, DataType, Field, type RecordBatch, type Schema, Struct } from "apache-arrow";
import { assertChecked } from "./checks/check-batch.ts";
import {
  hasDictionaries,
  withChildFields,
  withDictionaryTypes,
  withFields,
} from "./dictionaries/index-types.ts";
import { makeBatch } from "./make-batch.ts";
import { nullColumn } from "./null-column.ts";
import { retypeData } from "./retype.ts";

/** @param columns at least one, of equal length */
export function batchOfColumns(declared: Schema, columns: readonly Data[]): RecordBatch {
  const schema = hasDictionaries(declared)
    ? withFields(
        declared,
        declared.fields.map((field, i) => widened(field, columns[i]!)),
      )
    : declared;
  const typed = schema.fields.map(({ type }, i) =>
    columns[i]!.type === type ? columns[i]! : retypeData(columns[i]!, type),
  );
  const batch = makeBatch(schema, new Struct(schema.fields), columns[0]!.length, typed);
  assertChecked(batch);
  return batch;
}

function widened(field: Field, column: Data): Field {
  const { type } = column;
  if (DataType.isDictionary(type)) {
    // Dictionaries within the values may be wider than the column's type says.
    const values = column.dictionary?.data.find(({ length }) => length > 0);
    const declared = new Field("", type.dictionary);
    return withDictionaryTypes(field, type.indices, (values ? widened(declared, values) : declared).type);
  }
  const children: Field[] = field.type.children ?? [];
  return withChildFields(
    field,
    children.map((child, i) => widened(child, column.children[i]!)),
  );
}

/** @internal */
export function emptyBatchOf(schema: Schema): RecordBatch {
  return batchOfColumns(
    schema,
    schema.fields.map(({ type }) => nullColumn(type, 0)),
  );
}
