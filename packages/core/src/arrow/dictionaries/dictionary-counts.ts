/** Counts the distinct values of the dictionaries in many batches, to tell which index types they need. */
import { type Data, DataType, type RecordBatch, type Schema } from "apache-arrow";
import { type Identity, identityReader } from "../value-identity.ts";
import { schemaForSizes } from "./index-types.ts";

/** Any more values need the widest indices. */
const COUNTED_VALUES_MAX = 2 ** 16;

export class DictionaryCounts {
  /** By dictionary id. */
  readonly #values = new Map<number, Set<Identity> | "uncounted">();

  /** @param schema has the declared index types, and the dictionary ids under which the values count */
  add(schema: Schema, { data }: RecordBatch): void {
    for (const [i, { type }] of schema.fields.entries()) this.#addColumn(type, data.children[i]!);
  }

  /** The same object if its index types are wide enough. */
  fit(schema: Schema): Schema {
    return schemaForSizes(schema, (id) => {
      const values = this.#values.get(id);
      return values === "uncounted" ? COUNTED_VALUES_MAX + 1 : (values?.size ?? 0);
    });
  }

  #addColumn(type: DataType, { children, dictionary }: Data): void {
    for (const [i, child] of children.entries()) this.#addColumn(type.children[i]!.type, child);
    if (!DataType.isDictionary(type)) return;
    for (const piece of dictionary?.data ?? []) {
      this.#addColumn(type.dictionary, piece);
      const values = this.#values.get(type.id) ?? new Set();
      if (values === "uncounted") continue;
      const identityAt = identityReader(piece);
      for (let row = 0; row < piece.length && values.size <= COUNTED_VALUES_MAX; row++)
        values.add(identityAt(row));
      this.#values.set(type.id, values.size > COUNTED_VALUES_MAX ? "uncounted" : values);
    }
  }
}
