/**
 * The ordered dictionaries of one version of a table (AV-24). They keep every value that was ever written, in
 * the order of arrival. The rows do not preserve that order: a row may be replaced before its value reaches a
 * shared column, and shared columns may have values of another version.
 */
import { type Data, DataType, type RecordBatch, type Schema, type Vector } from "apache-arrow";
import { gatherRows } from "../arrow/concat.ts";
import type { OrderedDictionaries } from "../arrow/dictionaries/dictionary-plan.ts";
import { someType } from "../arrow/layout.ts";

export class OrderedValues {
  readonly dictionaries: OrderedDictionaries;
  /** A batch without rows that has the dictionaries. */
  readonly carrier: RecordBatch;

  private constructor(schema: Schema, batches: readonly RecordBatch[]) {
    this.carrier = gatherRows({ schema, metadata: new Map() }, batches, [], "used");
    const dictionaries = new Map<number, Vector>();
    for (const column of this.carrier.data.children) collect(column, dictionaries);
    this.dictionaries = dictionaries;
  }

  /** The values of the batches; undefined if the schema has no ordered dictionary. */
  static of(batches: readonly RecordBatch[], schema = batches[0]!.schema): OrderedValues | undefined {
    if (!schema.fields.some(({ type }) => someType(type, isOrdered))) return undefined;
    return new OrderedValues(schema, batches.filter(hasRows));
  }

  /** The inverse of `carrier`. */
  static ofCarrier(carrier: RecordBatch): OrderedValues {
    return new OrderedValues(carrier.schema, [carrier]);
  }

  /** These values and the new ones of the batches; the same object if there are none. */
  with(batches: readonly RecordBatch[]): OrderedValues {
    const next = new OrderedValues(this.carrier.schema, [this.carrier, ...batches.filter(hasRows)]);
    const isSame = [...next.dictionaries].every(
      ([id, { length }]) => length === this.dictionaries.get(id)!.length,
    );
    return isSame ? this : next;
  }
}

function hasRows({ numRows }: RecordBatch): boolean {
  return numRows > 0;
}

function isOrdered(type: DataType): boolean {
  return DataType.isDictionary(type) && type.isOrdered;
}

function collect({ children, dictionary, type }: Data, dictionaries: Map<number, Vector>): void {
  if (DataType.isDictionary(type) && type.isOrdered) dictionaries.set(type.id, dictionary!);
  for (const child of children) collect(child, dictionaries);
}
