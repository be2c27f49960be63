/** Columns with one dictionary id share a dictionary, so an added column needs unused ids. */
import { DataType, Dictionary, Field, type Schema } from "apache-arrow";
import { withChildFields } from "../arrow/index-types.ts";

export function withOwnDictionaryIds(added: readonly Field[], table: Schema): Field[] {
  let next = Math.max(-1, ...table.dictionaries.keys()) + 1;
  const renumbered = (field: Field): Field => {
    const { name, type, nullable, metadata } = field;
    if (!DataType.isDictionary(type)) return withChildFields(field, (type.children ?? []).map(renumbered));
    const values = renumbered(new Field("", type.dictionary)).type;
    return new Field(name, new Dictionary(values, type.indices, next++, type.isOrdered), nullable, metadata);
  };
  return added.map(renumbered);
}
