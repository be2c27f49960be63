/**
 * Records the reads and writes of `tx.table` as accesses to keys that sort like the entries of its indexes.
 */
import type { Page, PageOptions, RowTableContext } from "@khonsu/core";
import type { Attempt } from "./attempt.ts";

type Row = Record<string, unknown>;
type Table = RowTableContext<Row, string, unknown>;

export interface RecordedType {
  readonly keyColumns: readonly string[];
  readonly indexes: Readonly<Record<string, { readonly on: readonly string[] }>>;
}

/**
 * Implements the methods that the workloads use. Their values are text and integers, and indexed values never
 * change.
 */
export function recordedTable(table: Table, name: string, type: RecordedType, attempt: Attempt): object {
  const nameOf = (index: string, values: readonly unknown[]) =>
    `${name}#${index}/${values.map((value) => `${typeof value === "number" ? 2 ** 40 + value : value}/`).join("")}`;
  const rowName = (key: unknown) => nameOf("", Array.isArray(key) ? key : [key]);
  const entryName = (index: string, row: Row) =>
    nameOf(
      index,
      [...(type.indexes[index]?.on ?? []), ...type.keyColumns].map((column) => row[column]),
    );

  async function page(index: string, options: PageOptions): Promise<Page<Row>> {
    const found = await (index === "" ? table : table.by(index)).page(options);
    const { prefix = [], from = prefix, to, reverse, limit } = options;
    let [low, high] = [
      nameOf(index, from),
      to === undefined ? `${nameOf(index, prefix)}\uffff` : nameOf(index, to),
    ];
    const last = found.rows.length === limit ? entryName(index, found.rows.at(-1)!) : undefined;
    if (last !== undefined) [low, high] = reverse ? [last, high] : [low, last];
    attempt.ranges.push({ low, high, isHighIncluded: true });
    return found;
  }

  return {
    get(key: unknown) {
      if (!attempt.writes.has(rowName(key))) attempt.reads.add(rowName(key));
      return table.get(key);
    },
    upsert(row: Row) {
      for (const index of ["", ...Object.keys(type.indexes)]) attempt.writes.add(entryName(index, row));
      table.upsert(row);
    },
    delete(key: unknown) {
      attempt.writes.add(rowName(key));
      return table.delete(key);
    },
    page: (options: PageOptions) => page("", options),
    by: (index: string) => ({ page: (options: PageOptions) => page(index, options) }),
  };
}
