/** What a statement needs to know of a table before it reads rows: columns, key and indexes. */
import type { MaybePromise, TransactionContext } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { andThen } from "@khonsu/core/internal";
import {
  type BatchTable,
  type IndexDefinition,
  isInferredKey,
  keyIndexOf,
  offeredInternalsOf,
  type TableMetadata,
} from "@khonsu/core/tables";
import { ownSchema } from "@khonsu/core/values";
import { quotedName } from "../values/quote.ts";
import { type Column, columnsOf } from "./columns.ts";
import { visibleIndexes } from "./hidden-key.ts";
import { catalogSchema } from "./information-schema.ts";
import type { TableRef } from "./names.ts";
import type { Snapshot } from "./snapshot.ts";
import { readValue } from "./table-value.ts";

export interface TableShape {
  readonly schemaOfRows: Schema;
  readonly columns: readonly Column[];
  /** Undefined unless it is one key of a store that reads and writes single rows. */
  readonly metadata: TableMetadata | undefined;
  /** The primary key and the unique indexes that a change must obey. The key comes first. */
  readonly constraints: readonly IndexDefinition[];
}

/** By transaction and key, the tables whose shapes its statements have used. */
const seenTables = new WeakMap<TransactionContext, Map<string, BatchTable>>();

/** RW-21: a statement may have failed for a shape before it read any row, and the program may continue. */
export function noteShapesRead(tx: TransactionContext): void {
  for (const table of seenTables.get(tx)?.values() ?? []) table.noteHeadRead();
  seenTables.delete(tx);
}

/** Undefined if the table is absent. It does not count as a read of the rows of a single key. */
export async function readShape(snapshot: Snapshot, ref: TableRef): Promise<TableShape | undefined> {
  const table = ref.key === undefined ? undefined : offeredInternalsOf(snapshot.tx).batchTable?.(ref.key);
  const metadata = table && (await readMetadata(snapshot, ref, table));
  if (table === undefined) snapshot.reads?.push(ref);
  if (metadata !== undefined) return cachedShapeOf(metadata);
  const schema = ref.isList ? catalogSchema(ref.view) : (await readValue(snapshot, ref))?.schema;
  return schema && { schemaOfRows: schema, columns: columnsOf(schema), metadata, constraints: [] };
}

/** As `readShape`, for one key. */
export function readMetadata(
  { tx, reads, isImplicit }: Snapshot,
  ref: TableRef,
  table: BatchTable,
): MaybePromise<TableMetadata | undefined> {
  reads?.push(ref);
  if (isImplicit === true) return table.metadata();
  return andThen(table.metadata(), (metadata) => {
    if (metadata !== undefined) seenTables.set(tx, (seenTables.get(tx) ?? new Map()).set(ref.key, table));
    return metadata;
  });
}

/** The versions of a table share their schema object until its columns change. */
const shapes = new WeakMap<Schema, TableShape>();

function cachedShapeOf(metadata: TableMetadata): TableShape {
  const known = shapes.get(metadata.schema);
  const isSame =
    known?.metadata?.definition === metadata.definition && known?.metadata?.keyColumn === metadata.keyColumn;
  const shape = known !== undefined && isSame ? { ...known, metadata } : shapeOf(metadata);
  shapes.set(metadata.schema, shape);
  return shape;
}

function shapeOf(metadata: TableMetadata): TableShape {
  const schema = ownSchema(metadata.schema);
  const { definition, keyColumn } = metadata;
  const key = keyColumn === undefined || isInferredKey(keyColumn) ? [] : [keyIndexOf(keyColumn)];
  const constraints = [...key, ...(definition?.indexes.filter(({ unique }) => unique) ?? [])];
  const columns = columnsOf(schema).map((column, i) =>
    definition?.key.includes(schema.fields[i]!.name) ? { ...column, isNullable: false } : column,
  );
  return { schemaOfRows: schema, columns, metadata, constraints };
}

/** Whether a plan for one shape also holds for the other. */
export function sameShape(a: TableShape, b: TableShape): boolean {
  if (a.columns === b.columns && a.constraints === b.constraints) return true;
  return JSON.stringify([a.columns, a.constraints]) === JSON.stringify([b.columns, b.constraints]);
}

/** The positions of columns, by their names in the store. */
export function positionsIn({ fields }: Schema, names: readonly string[]): readonly number[] {
  return names.map((name) => fields.findIndex((field) => field.name === name));
}

/** The constraints that statements see, which a hidden key is not. */
export function visibleConstraints({ schemaOfRows, constraints }: TableShape): readonly IndexDefinition[] {
  return visibleIndexes(schemaOfRows, constraints);
}

/** These constraints as parts of CREATE TABLE. */
export function constraintsOf(shape: TableShape): readonly string[] {
  const { schemaOfRows, columns } = shape;
  return visibleConstraints(shape).map(({ name, on }) => {
    const names = positionsIn(schemaOfRows, on).map((i) => quotedName(columns[i]!.name));
    return `${name === "" ? "PRIMARY KEY" : "UNIQUE"} (${names.join(", ")})`;
  });
}
