/**
 * Reads the entries of an index from the rows of one version of a table. Entries are never stored (TB-11).
 */
import type { RecordBatch, Schema } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import type { IndexDefinition } from "../table/definition.ts";
import type { Contents } from "../table/table-contents.ts";
import type { Entries } from "./index-leaf.ts";
import {
  compareValues,
  plainSortReader,
  type SortComparer,
  type SortReader,
  type SortValue,
  sortComparer,
  sortReader,
} from "./sort-value.ts";
import { type UniqueRows, uniqueKeyOf } from "./unique-values.ts";

interface IndexColumn {
  readonly name: string;
  readonly position: number;
  readonly read: SortReader;
  readonly compare: SortComparer;
  readonly readPlain: (value: unknown) => SortValue;
}

/** An index over the columns of a schema. */
export class IndexPlan {
  readonly definition: IndexDefinition;
  /** The indexed columns, and then the other columns of the key, which break ties (TB-9). */
  readonly columns: readonly IndexColumn[];

  constructor(schema: Schema, key: readonly string[], definition: IndexDefinition) {
    this.definition = definition;
    this.columns = entryColumns(key, definition.on).map((name) => {
      const position = schema.fields.findIndex((field) => field.name === name);
      const { type } = schema.fields[position]!;
      return {
        name,
        position,
        read: sortReader(type),
        compare: sortComparer(type),
        readPlain: plainSortReader(schema, position),
      };
    });
  }
}

export function entryColumns(key: readonly string[], on: readonly string[]): string[] {
  return [...on, ...key.filter((name) => !on.includes(name))];
}

export class IndexEntries implements Entries, UniqueRows {
  readonly #plan: IndexPlan;
  readonly #columns: readonly IndexColumn[];
  readonly #contents: Contents;
  readonly #chunkBits: number;

  constructor(plan: IndexPlan, contents: Contents, chunkBits: number) {
    this.#plan = plan;
    this.#columns = plan.columns;
    this.#contents = contents;
    this.#chunkBits = chunkBits;
  }

  get places(): number {
    return this.#contents.places;
  }

  get numRows(): number {
    return this.#contents.numRows;
  }

  has(place: number): boolean {
    const { chunks, stamp } = this.#contents;
    return chunks[place >>> this.#chunkBits]?.has(place & ((1 << this.#chunkBits) - 1), stamp) === true;
  }

  /** The values of the indexed columns as one primitive. Undefined if the row does not exist. */
  keyAt(place: number): KeyValue | null | undefined {
    if (!this.has(place)) return undefined;
    const { length } = this.#plan.definition.on;
    return length === 1 ? this.valueAt(place, 0) : uniqueKeyOf(this.at(place).slice(0, length));
  }

  at(place: number): SortValue[] {
    const entry = new Array<SortValue>(this.#columns.length);
    for (let i = 0; i < entry.length; i++) entry[i] = this.valueAt(place, i);
    return entry;
  }

  compare(place: number, values: readonly SortValue[]): number {
    const { chunks, stamp } = this.#contents;
    const chunk = chunks[place >>> this.#chunkBits]!;
    const at = place & ((1 << this.#chunkBits) - 1);
    const isInColumns = chunk.lastWrite <= stamp && chunk.besideAt(at, stamp) === undefined;
    for (let i = 0; i < values.length && i < this.#columns.length; i++) {
      const { position, compare } = this.#columns[i]!;
      const order = isInColumns
        ? compare(chunk.columns[position]!, chunk.indexOf(at), values[i]!)
        : compareValues(this.valueAt(place, i), values[i]!);
      if (order !== 0) return order;
    }
    return 0;
  }

  /** @param place the id of an existing row */
  valueAt(place: number, part: number): SortValue {
    const { name, position, read, readPlain } = this.#columns[part]!;
    const { chunks, stamp } = this.#contents;
    const chunk = chunks[place >>> this.#chunkBits]!;
    const at = place & ((1 << this.#chunkBits) - 1);
    const beside = chunk.besideAt(at, stamp);
    if (beside !== undefined) {
      const { source, row } = beside;
      return row < 0
        ? readPlain((source as KeptRow)[name])
        : read((source as RecordBatch).data.children[position]!, row);
    }
    const older = chunk.olderNumber(at, position, stamp);
    return older === undefined ? read(chunk.columns[position]!, chunk.indexOf(at)) : readPlain(older);
  }
}
