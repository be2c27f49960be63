/** The tables and their rows as the status page shows them. Values are text, as from `khonsu get`. */

import { KhonsuError, type TransactionContext } from "@khonsu/core";
import { Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { checkKey } from "@khonsu/core/internal";
import {
  type BatchTable,
  type IndexDefinition,
  internalsOf,
  keyIndexOf,
  type TableMetadata,
} from "@khonsu/core/tables";
import { batchOf, columnReaders, toText, typeText } from "@khonsu/files/internal/values";
import { keyAbsent } from "../../tables/key-absent.ts";

export interface TablesView {
  readonly tables: readonly { readonly name: string; readonly rows: number; readonly bytes: number }[];
  /** How many further tables have the prefix. */
  readonly omitted: number;
}

export interface RowsView {
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  /** The primary key has the name "", and comes first. A table without a key has none. */
  readonly indexes: readonly Pick<IndexDefinition, "name" | "on">[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** The parameter `after` of the next page. Absent on the last one. */
  readonly cursor: string | undefined;
}

const TABLES_MAX = 500;
const PAGE_ROWS = 50;
const CELL_LENGTH_MAX = 1000;
/** A value without a key can only be read whole. */
const UNKEYED_BYTES_MAX = 16 * 2 ** 20;

export async function declaredTables(tx: TransactionContext, prefix: string): Promise<TablesView> {
  const all = await internalsOf(tx).listTables({ prefix, bytesMin: Number.POSITIVE_INFINITY });
  const tables = all.slice(0, TABLES_MAX).map(({ bytes, key, rows }) => ({ name: key, rows, bytes }));
  return { tables, omitted: all.length - tables.length };
}

/**
 * @param query `table`; optionally `index`, `from` for each of its first columns, `reverse` and `after`
 * @throws `KHONSU_KEY_ABSENT`, `KHONSU_INVALID_KEY`, `KHONSU_INVALID_OPTION`, `KHONSU_INVALID_RANGE`
 */
export async function pageOfRows(tx: TransactionContext, query: URLSearchParams): Promise<RowsView> {
  const name = query.get("table") ?? "";
  checkKey(name);
  const table = internalsOf(tx).batchTable(name);
  const metadata = await table.metadata();
  if (metadata === undefined) throw keyAbsent(name);
  const { definition, keyColumn, schema } = metadata;
  const indexes = keyColumn === undefined ? [] : [keyIndexOf(keyColumn), ...(definition?.indexes ?? [])];
  const { rows, cursor } = await (indexes.length === 0
    ? byPosition(tx, name, query)
    : byIndex(table, metadata, indexes, query));
  const readers = columnReaders(rows);
  return {
    columns: schema.fields.map((field) => ({ name: field.name, type: typeText(field.type) })),
    indexes: indexes.map((index) => ({ name: index.name, on: index.on })),
    rows: Array.from({ length: rows.numRows }, (_, row) =>
      readers.map((read) => shortened(toText(read(row)))),
    ),
    cursor,
  };
}

type Page = { readonly rows: RecordBatch; readonly cursor: string | undefined };

function byIndex(
  table: BatchTable,
  metadata: TableMetadata,
  indexes: readonly IndexDefinition[],
  query: URLSearchParams,
): Promise<Page> {
  const index = indexes.find(({ name }) => name === (query.get("index") ?? ""));
  if (index === undefined) throw invalid(`the table has no index ${JSON.stringify(query.get("index"))}`);
  const texts = query.getAll("from");
  if (texts.length > index.on.length) throw invalid("there are more values than the index has columns");
  const from = texts.length === 0 ? undefined : boundOf(metadata.schema, index.on, texts);
  const after = query.get("after") ?? undefined;
  return table.page(metadata, index, { from, after, isReverse: query.has("reverse"), limit: PAGE_ROWS });
}

function boundOf({ fields }: Schema, on: readonly string[], texts: readonly string[]): RecordBatch {
  const types = texts.map((_, i) => new Field(on[i]!, fields.find(({ name }) => name === on[i])!.type));
  try {
    return batchOf(
      new Schema(types),
      texts.map((text) => [text]),
    );
  } catch (error) {
    throw invalid(messageOf(error));
  }
}

async function byPosition(tx: TransactionContext, key: string, query: URLSearchParams): Promise<Page> {
  const start = Number(query.get("after") ?? 0);
  if (!Number.isSafeInteger(start) || start < 0) throw invalid("after is not the number of a row");
  if ((await internalsOf(tx).listTables({ key, bytesMin: UNKEYED_BYTES_MAX })).length > 0)
    throw invalid("the table has no primary key, and is too large to be read whole. Use khonsu sql");
  const all = (await tx.read(key))!;
  const end = Math.min(all.numRows, start + PAGE_ROWS);
  return { rows: all.slice(Math.min(start, end), end), cursor: end < all.numRows ? String(end) : undefined };
}

function shortened(text: string | null): string | null {
  return text !== null && text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}…` : text;
}

function invalid(why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `Cannot show the rows: ${why}`);
}
