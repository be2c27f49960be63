/**
 * What follows from the columns and the definition of a table. Equal tables share it, such as one for each
 * tenant, so that it stays in the CPU cache however many there are.
 */
import type { Schema } from "apache-arrow";
import { sharedSchemaOf } from "../arrow/schema.ts";
import type { Cells } from "../cells/cell.ts";
import type { TableDefinition } from "../table/definition.ts";
import { IndexLayout } from "./indexes/index-layout.ts";

export interface TableLayout {
  /** The primary key, and then the indexes of the definition. */
  readonly indexes: readonly IndexLayout[];
  /** The unique secondary indexes, by their positions in `indexes`. */
  readonly uniqueIndexes: readonly number[];
  /** The columns of all index entries. */
  readonly entryPositions: readonly number[];
  readonly noCells: Cells;
}

const LAYOUTS_PER_SCHEMA_MAX = 16;
const layouts = new WeakMap<Schema, Map<string, TableLayout>>();

export function tableLayoutOf(
  ofTable: Schema,
  key: readonly string[],
  definition: TableDefinition | undefined,
): TableLayout {
  const schema = sharedSchemaOf(ofTable);
  const definitions = [{ name: "", on: key, unique: true }, ...(definition?.indexes ?? [])];
  const text = JSON.stringify(definitions);
  const known = layouts.get(schema) ?? new Map<string, TableLayout>();
  if (known.has(text)) return known.get(text)!;
  const indexes = definitions.map((index) => new IndexLayout(schema, key, index));
  const layout = {
    indexes,
    uniqueIndexes: definitions.flatMap(({ unique }, i) => (i > 0 && unique ? [i] : [])),
    entryPositions: [...new Set(indexes.flatMap(({ positions }) => positions))],
    noCells: schema.fields.map(() => undefined),
  };
  if (known.size === LAYOUTS_PER_SCHEMA_MAX) known.clear();
  layouts.set(schema, known.set(text, layout));
  return layout;
}
