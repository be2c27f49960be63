/** The committed definitions and index ranges that a transaction on a cluster reads. */

import type { IsolationLevel, MaybePromise } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import type { CellRow, Partitioning } from "@khonsu/core/internal";
import { andThen, byteString, isRefusal } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import {
  areInterchangeable,
  decodeDefinition,
  doRowsFit,
  encodeDefinition,
  encodeQuery,
  type IndexQuery,
  keyNameOf,
  type TableDefinition,
  type TableMetadata,
  type TableVersion,
  tableOfKey,
} from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { ShardClient } from "../../ports/shard-access.ts";
import { decodeRows } from "../../shard/rows-change.ts";
import type { FoundCells, FoundRows } from "../../shard/tables/table-queries.ts";
import { WHOLE_TABLE, WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import type { RowsRead, VersionIdentity } from "../../shard/transaction.ts";
import { chunksOf, type StoredValue, tableBy, toBatch } from "../../values/stored-value.ts";
import { withDefinition } from "../../values/table-writes.ts";
import { readNewestRows, type ShardRequester } from "../newest-reads.ts";
import type { ReadLog, SeenKey } from "../read-log.ts";
import type { WriteIntent } from "../write-intent.ts";
import type { KnownTables } from "./known-tables.ts";

/** The rows that a shard has selected in a declared table. */
export interface FoundRange {
  readonly rows: readonly CellRow[];
  readonly count: number;
  readonly version: VersionIdentity;
  /** Under read committed it may be newer than the metadata that the query was made for. */
  readonly metadata: TableMetadata;
}

type FoundTable = Pick<FoundRows, "definition" | "key" | "keyColumn" | "version">;

/** The part of a transaction's state that table reads use. */
interface ReadingState extends ShardRequester {
  readonly isolation: IsolationLevel;
  readonly reads: ReadLog;
  readonly writes: { get(key: string): WriteIntent | undefined };
  readonly host: ShardClient & { readonly known: KnownTables };
  committed(key: string, isLookup: boolean): Promise<SeenKey>;
  fetchCells(read: RowsRead): MaybePromise<FoundCells>;
  fetchRows(read: RowsRead): Promise<FoundRows>;
}

/** How often a table is read while other transactions keep changing its columns. */
const ATTEMPTS_MAX = 8;

export class TableReads {
  /** How many buffered rows were completed with committed cells, summed over all range reads. */
  completedRows = 0;
  readonly #state: ReadingState;
  /** Undefined: the table is absent. */
  readonly #metadata = new Map<string, TableMetadata | undefined>();

  /** The results of `peek`. They may be newer than the snapshot, so no read uses them. */
  readonly #peeked = new Map<string, { metadata: TableMetadata | undefined; at: CommitTimestamp }>();

  readonly #rowCounts = new Map<string, number>();

  /** Under read committed, the version of each table whose metadata was seen first. */
  #metadataVersions: Map<string, VersionIdentity> | undefined = undefined;

  /** Under read committed, how each partitioned table was first read. Undefined: as an ordinary table. */
  firstPartitionings: Map<string, Partitioning | undefined> | undefined = undefined;

  constructor(state: ReadingState) {
    this.#state = state;
  }

  /** The metadata if an earlier read has shown it. */
  known(key: string): TableMetadata | undefined {
    return this.#metadata.get(key);
  }

  metadataVersion(key: string): VersionIdentity | undefined {
    return this.#metadataVersions?.get(key);
  }

  /** Whether a read has shown the metadata, or that the table is absent. */
  isKnown(key: string): boolean {
    return this.#metadata.has(key);
  }

  /** Whether a read or `peek` has shown the metadata, or that the table is absent. */
  hasSeen(key: string): boolean {
    return this.#metadata.has(key) || this.#peeked.has(key);
  }

  /** Like `known`, or else the result of `peek`. */
  seen(key: string): TableMetadata | undefined {
    return this.#metadata.has(key) ? this.#metadata.get(key) : this.#peeked.get(key)?.metadata;
  }

  /** Fetches the metadata for `seen`. It takes no snapshot, so a blind write still conflicts with nothing. */
  async peek(key: string): Promise<void> {
    if (this.hasSeen(key)) return;
    const response = await readNewestRows(this.#state, metadataRead(key));
    const metadata = response.found && metadataIn(response, schemaIn(response.found));
    this.#peeked.set(key, { metadata, at: response.at });
    this.#state.host.known.note(key, metadata?.definition);
  }

  /** Tells the client the newest definition of a table. Resolves with the shard's response. */
  async learnDefinition(key: string): Promise<FoundRows & { readonly at: CommitTimestamp }> {
    const response = await readNewestRows(this.#state, metadataRead(key));
    const { definition } = response;
    this.#state.host.known.note(key, definition === undefined ? undefined : definitionIn(definition));
    return response;
  }

  /** Whether the response has the metadata that `peek` gave. */
  matchesPeek(response: FoundRows): boolean {
    const { metadata } = this.#peeked.get(response.key)!;
    const schema = response.found && schemaIn(response.found);
    if (metadata === undefined || schema === undefined) return metadata === schema;
    return (
      metadata.keyColumn === response.keyColumn &&
      (metadata.definition && encodeDefinition(metadata.definition)) === response.definition &&
      areInterchangeable(metadata.schema, schema)
    );
  }

  /** The number of rows when `metadata` last asked the shard; undefined if it has not asked. */
  knownRowCount(key: string): number | undefined {
    return this.#rowCounts.get(key);
  }

  /** The columns and the definition. That does not count as a read yet, unless the table is absent. */
  metadata(key: string): MaybePromise<TableMetadata | undefined> {
    const isKept =
      this.#state.isolation !== "read-committed" || this.#metadata.get(key)?.definition !== undefined;
    return isKept && this.#metadata.has(key) ? this.#metadata.get(key) : this.fetchMetadata(key);
  }

  /** Like `metadata`, but always asks the shard. */
  async fetchMetadata(key: string): Promise<TableMetadata | undefined> {
    const found = await this.#state.fetchRows(metadataRead(key));
    this.#rowCounts.set(key, found.count ?? 0);
    if (found.found !== undefined) return this.note(found, schemaIn(found.found));
    const { value, definition } = await this.#state.committed(key, true);
    // Under read committed the table may have been partitioned in between.
    if (definition !== undefined) return this.#metadata.get(key);
    const metadata = value && { schema: value.schema, definition: undefined, keyColumn: undefined };
    this.#metadata.set(key, metadata);
    this.#state.host.known.note(key, undefined);
    return metadata;
  }

  /** Makes the metadata that the transaction has seen count as a read, unless it has dropped that table. */
  noteDefinitionRead(key: string): void {
    const state = this.#state;
    const write = state.writes.get(key);
    if (write?.ownsDefinition === true && write.inheritsDefinition !== true) return;
    const peeked = this.isKnown(key) ? undefined : this.#peeked.get(key);
    if (peeked !== undefined) state.reads.peeked = (state.reads.peeked ?? new Map()).set(key, peeked.at);
    // An absent table has been read as a key.
    if ((peeked ?? this.known(key)) !== undefined)
      state.reads.rows.addQuery(key, this.seen(key)?.keyColumn ?? "", "");
  }

  /**
   * RW-21: a program that catches a refusal has learned about the metadata, and may wait for a change.
   * Rows that caused it were recorded when they were fetched. Returns the error.
   */
  noteRefusal(key: string, error: unknown): unknown {
    if (isRefusal(error)) this.noteDefinitionRead(key);
    return error;
  }

  /** Runs a check that depends on the metadata, with `noteRefusal` for its error. */
  checking<T>(key: string, check: () => T): T {
    try {
      return check();
    } catch (error) {
      throw this.noteRefusal(key, error);
    }
  }

  /** Caches the metadata that arrived with rows. */
  note(found: FoundTable, schema: Schema): TableMetadata {
    const { key, definition } = found;
    const known = this.#metadata.get(key);
    if (known !== undefined && this.#state.isolation !== "read-committed") return known;
    if (known === undefined && this.#state.isolation === "read-committed")
      this.#metadataVersions = (this.#metadataVersions ?? new Map()).set(key, found.version);
    const isSame =
      known?.definition !== undefined &&
      encodeDefinition(known.definition) === definition &&
      doRowsFit(known.schema, schema);
    if (isSame) return known;
    const metadata = metadataIn(found, schema);
    this.#state.host.known.note(key, metadata.definition);
    this.#metadata.set(key, metadata);
    const partitioning = metadata.definition?.partitioning;
    if (partitioning !== undefined && this.#state.isolation === "read-committed")
      this.#notePartitioning(tableOfKey(key), partitioning);
    return metadata;
  }

  /** A read is recorded after its metadata, so an earlier one of the table's own key has met no marker. */
  #notePartitioning(table: string, partitioning: Partitioning): void {
    const { host, reads } = this.#state;
    this.firstPartitionings ??= new Map();
    if (this.firstPartitionings.has(table)) return;
    const basis =
      reads.rows.firstVersion(table) ?? reads.basisOf(host.shards.placement.shardOf(table), table);
    this.firstPartitionings.set(table, basis === "unread" ? partitioning : undefined);
  }

  /** Caches the metadata that arrived with the value of a marker or a partition. */
  noteValue(key: string, { definition, value, version }: SeenKey): void {
    if (definition === undefined || value === undefined) return;
    this.note({ key, definition, version, keyColumn: keyNameOf(definitionIn(definition).key) }, value.schema);
  }

  /** A committed value with its key and its definition. */
  async withMetadata(key: string, read: StoredValue | undefined): Promise<StoredValue | undefined> {
    let value = read;
    for (let attempt = 1; value !== undefined; attempt++) {
      const metadata = await this.metadata(key);
      // Under read committed the rows and the metadata may come from different versions.
      const isChanged =
        this.#state.isolation === "read-committed" &&
        metadata?.keyColumn !== undefined &&
        namesOf(metadata) !== namesOf(value);
      if (!isChanged || attempt === ATTEMPTS_MAX) break;
      this.#metadata.delete(key);
      ({ value } = await this.#state.committed(key, true));
    }
    const { definition, keyColumn } = this.#metadata.get(key) ?? {};
    if (value === undefined || (definition ?? keyColumn) === undefined) return value;
    let table = declaredValues.get(value);
    if (table === undefined) {
      table =
        definition === undefined ? tableBy(value, keyColumn!, key) : withDefinition(value, definition, key);
      declaredValues.set(value, table);
    }
    return table;
  }

  /**
   * The rows of a range, or their number. The caller records the read. Undefined: the query does not match
   * the table.
   */
  range(
    key: string,
    keyColumn: string,
    query: IndexQuery,
    isCountOnly: boolean,
  ): MaybePromise<FoundRange | undefined> {
    const read = {
      key,
      keyColumn,
      rows: [],
      query: encodeQuery(query),
      isCountOnly: isCountOnly || undefined,
    };
    return andThen(this.#state.fetchCells(read), (response) => {
      const { found, count = found?.rows.length ?? 0, version } = response;
      return found && { rows: found.rows, count, version, metadata: this.note(response, found.schema) };
    });
  }

  /** The number of rows, as a read of the whole table that fetches none. */
  async count(key: string): Promise<number | undefined> {
    const metadata = await this.metadata(key);
    if (metadata?.definition === undefined) return undefined;
    const found = await this.range(key, metadata.keyColumn!, WHOLE_TABLE, true);
    if (found !== undefined) this.#state.reads.rows.addQuery(key, metadata.keyColumn!, WHOLE_TABLE_QUERY);
    return found?.count;
  }

  /**
   * As `BatchTable.changesSince`, without the transaction's writes.
   *
   * @param keys rows whose `positions` are wanted, by the key of the table.
   */
  async changesSince(
    key: string,
    since: number | undefined,
    keys: readonly KeyValue[],
  ): Promise<(TableVersion & { readonly positions: readonly number[] | undefined }) | undefined> {
    const query = WHOLE_TABLE_QUERY;
    const response = await this.#state.fetchRows({
      key,
      keyColumn: keys.length === 0 ? "" : this.seen(key)!.keyColumn!,
      rows: keys,
      query,
      changedSince: since ?? 0,
    });
    const { definition, found, positions, version } = response;
    if (found === undefined) return undefined;
    this.#state.reads.rows.addQuery(key, "", query);
    const rows = toBatch(decodeRows(found));
    // Only a marker or a partition sends its definition.
    if (definition !== undefined) this.note(response, rows.schema);
    const [updated, deleted, ofKeys] = JSON.parse(positions ?? "[]") as (readonly number[] | null)[];
    const committed = async () => {
      const seen = await this.#state.committed(key, true);
      return seen.version === version ? chunksOf(seen.value!) : undefined;
    };
    const difference = updated && deleted ? { updated, deleted, rows } : undefined;
    return { version, schema: rows.schema, difference, committed, positions: ofKeys ?? undefined };
  }
}

/** Asks for the columns and the definition of a table. */
export function metadataRead(key: string): RowsRead {
  return { key, keyColumn: "", rows: [], query: "" };
}

/** Later reads need the same object, for which the results of the transaction's writes are cached. */
const declaredValues = new WeakMap<StoredValue, StoredValue>();

const DEFINITIONS_MAX = 256;
const definitions = new Map<string, TableDefinition>();

/** The same object for the same text, since tables and query builders are cached by it. */
function definitionIn(text: string): TableDefinition {
  if (!definitions.has(text)) {
    if (definitions.size === DEFINITIONS_MAX) definitions.clear();
    definitions.set(text, decodeDefinition(text));
  }
  return definitions.get(text)!;
}

const SCHEMAS_MAX = 64;
const CACHED_SCHEMA_BYTES_MAX = 2 ** 16;
const schemas = new Map<string, Schema>();

/** The same object for the same response to `metadataRead`, since bindings and encoders are cached by it. */
function schemaIn(columns: Uint8Array): Schema {
  if (columns.length > CACHED_SCHEMA_BYTES_MAX) return decodeRows(columns).schema;
  const text = byteString(columns, 0, columns.length);
  if (!schemas.has(text)) {
    if (schemas.size === SCHEMAS_MAX) schemas.clear();
    schemas.set(text, decodeRows(columns).schema);
  }
  return schemas.get(text)!;
}

function metadataIn({ definition, keyColumn }: FoundTable, schema: Schema): TableMetadata {
  return {
    schema,
    definition: definition === undefined ? undefined : definitionIn(definition),
    keyColumn,
  };
}

function namesOf({ schema }: Pick<TableMetadata, "schema">): string {
  return JSON.stringify(schema.fields.map(({ name }) => name));
}
