/** The individual rows that a transaction has read. Reading a row again returns the same result. */

import type { Schema } from "@khonsu/core/apache-arrow";
import type { CellRow } from "@khonsu/core/internal";
import { isSameKeyName } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { byCodeUnits, type RowsRead, type VersionIdentity } from "../shard/transaction.ts";

export interface FoundRow {
  /** The columns of the table. */
  readonly schema: Schema;
  /** Undefined if the row is absent. */
  readonly cells: CellRow | undefined;
}

export interface SeenRow {
  /** The version of the table that was read. */
  readonly version: VersionIdentity;
  /** Undefined: there is no table. */
  readonly found: FoundRow | undefined;
}

interface SeenRows {
  /** The key of the table. */
  readonly key: string;
  readonly keyColumn: string;
  /** Undefined for a row that is cheaper to read again than to keep. */
  readonly rows: Map<KeyValue, SeenRow | undefined>;
  readonly firstVersion: VersionIdentity;
}

export class RowReads {
  /** Most transactions read few tables. */
  readonly #tables: SeenRows[] = [];
  /** The index ranges and the definitions that were read. */
  readonly #queries: RowsRead[] = [];
  #knownQueries: Set<string> | undefined = undefined;
  #lastVersions: Map<string, number> | undefined = undefined;

  /** @param query as in `RowsRead` */
  addQuery(key: string, keyColumn: string, query: string): void {
    this.#knownQueries ??= new Set();
    const { size } = this.#knownQueries;
    if (this.#knownQueries.add(`${key.length} ${key}${query}`).size > size)
      this.#queries.push({ key, keyColumn, rows: [], query });
  }

  get(key: string, keyColumn: string, row: KeyValue): SeenRow | undefined {
    return this.#find(key, keyColumn)?.rows.get(row);
  }

  add(key: string, keyColumn: string, row: KeyValue, seen: SeenRow): void {
    this.rowsOf(key, keyColumn, seen.version).set(row, seen);
  }

  /** The rows that were read in a table. The caller has to add at least one. */
  rowsOf(key: string, keyColumn: string, version: VersionIdentity): Map<KeyValue, SeenRow | undefined> {
    let table = this.#find(key, keyColumn);
    if (table === undefined) {
      table = { key, keyColumn, rows: new Map(), firstVersion: version };
      this.#tables.push(table);
    }
    return table.rows;
  }

  /** The version of the table in which its first row was read. Undefined: no row was read. */
  firstVersion(key: string): VersionIdentity | undefined {
    return this.#tables.find((table) => table.key === key)?.firstVersion;
  }

  /** Like `firstVersion`, among the reads by other key columns. */
  firstVersionByOtherKey(key: string, keyColumn: string): VersionIdentity | undefined {
    return this.#tables.find((table) => table.key === key && !isSameKeyName(table.keyColumn, keyColumn))
      ?.firstVersion;
  }

  /** Under read committed, records that a row of this version was read or looked up. */
  noteVersion(key: string, version: VersionIdentity): void {
    if (this.hasReadAfter(key, version)) return;
    this.#lastVersions = (this.#lastVersions ?? new Map()).set(key, version);
  }

  hasReadAfter(key: string, version: VersionIdentity): boolean {
    return (this.#lastVersions?.get(key) ?? 0) > version;
  }

  /** The keys of the tables, possibly with duplicates. */
  keys(): string[] {
    return [...this.#tables, ...this.#queries].map(({ key }) => key);
  }

  /** The reads of tables for which `isWanted` is true. Undefined: there are none. */
  of(isWanted: (key: string) => boolean): readonly RowsRead[] | undefined {
    const reads: RowsRead[] = [];
    for (const { key, keyColumn, rows } of this.#tables)
      if (isWanted(key)) reads.push({ key, keyColumn, rows: [...rows.keys()] });
    for (const query of this.#queries) if (isWanted(query.key)) reads.push(query);
    return reads.length > 1 ? reads.sort((a, b) => byCodeUnits(a.key, b.key)) : reads[0] && reads;
  }

  #find(key: string, keyColumn: string): SeenRows | undefined {
    return this.#tables.find((table) => table.key === key && isSameKeyName(table.keyColumn, keyColumn));
  }
}
