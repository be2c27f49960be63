/** The committed definitions and index ranges that a transaction on a cluster reads. */

import type { IsolationLevel, MaybePromise } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import type { CellRow } from "@khonsu/core/internal";
import { andThen, isRefusal } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import {
  areInterchangeable,
  decodeDefinition,
  doRowsFit,
  encodeDefinition,
  encodeQuery,
  type IndexQuery,
  type TableDefinition,
  type TableMetadata,
  type TableVersion,
  tableBy,
  withDefinition,
} from "@khonsu/core/tables";
import { type StoredValue, toBatch } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import { TABLES_VERSION } from "../../shard/feature-versions.ts";
import { decodeRows } from "../../shard/rows-change.ts";
import type { FoundCells, FoundRows } from "../../shard/tables/table-queries.ts";
import { WHOLE_TABLE, WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import type { RowsRead, VersionIdentity } from "../../shard/transaction.ts";
import type { ReadLog, SeenKey } from "../read-log.ts";
import { type ShardClient, versionOfOwner } from "../reported-versions.ts";
import type { WriteIntent } from "../write-intent.ts";

/** The rows that a shard has selected in a declared table. */
export interface FoundRange {
  readonly rows: readonly CellRow[];
  readonly count: number;
  readonly version: VersionIdentity;
  /** Under read committed it may be newer than the head that the query was made for. */
  readonly head: TableMetadata;
}

/** The part of a transaction's state that table reads use. */
interface ReadingState {
  readonly isolation: IsolationLevel;
  readonly reads: ReadLog;
  readonly writes: { get(key: string): WriteIntent | undefined };
  readonly host: ShardClient;
  supportsTables(key: string): boolean;
  committed(key: string, isLookup: boolean): Promise<SeenKey>;
  fetchCells(read: RowsRead): MaybePromise<FoundCells>;
  fetchRows(read: RowsRead): Promise<FoundRows>;
  fetchNewestHead(key: string): Promise<FoundRows & { readonly at: CommitTimestamp }>;
}

/** How often a table is read while other transactions keep changing its columns. */
const ATTEMPTS_MAX = 8;

export class TableReads {
  /** How many buffered rows were completed with committed cells, summed over all range reads. */
  completedRows = 0;
  readonly #state: ReadingState;
  /** Undefined: the table is absent. */
  readonly #heads = new Map<string, TableMetadata | undefined>();

  /** The results of `peek`. They may be newer than the snapshot, so no read uses them. */
  readonly #peeked = new Map<string, { head: TableMetadata | undefined; at: CommitTimestamp } | undefined>();

  readonly #rowCounts = new Map<string, number>();

  /** Under read committed, the version of each table whose head was seen first. */
  #headVersions: Map<string, VersionIdentity> | undefined = undefined;

  constructor(state: ReadingState) {
    this.#state = state;
  }

  /** The head if an earlier read has shown it. */
  known(key: string): TableMetadata | undefined {
    return this.#heads.get(key);
  }

  headVersion(key: string): VersionIdentity | undefined {
    return this.#headVersions?.get(key);
  }

  /** Whether a read has shown the head, or that the table is absent. */
  isKnown(key: string): boolean {
    return this.#heads.has(key);
  }

  /** Whether a read or `peek` has shown the head, or that the table is absent. */
  hasSeen(key: string): boolean {
    return this.#heads.has(key) || this.#peeked.has(key);
  }

  /** Like `known`, or else the result of `peek`. */
  seen(key: string): TableMetadata | undefined {
    return this.#heads.has(key) ? this.#heads.get(key) : this.#peeked.get(key)?.head;
  }

  /** Fetches the head for `seen`. It takes no snapshot, so a blind write still conflicts with nothing. */
  async peek(key: string): Promise<void> {
    if (this.hasSeen(key)) return;
    const hasHeads = await this.hasVersion(key, TABLES_VERSION, false);
    const response = hasHeads ? await this.#state.fetchNewestHead(key) : undefined;
    const head = response?.found && headIn(response, decodeRows(response.found).schema);
    this.#peeked.set(key, response && { head, at: response.at });
  }

  /** Whether the response has the head that `peek` gave. */
  matchesPeek(response: FoundRows): boolean {
    const { head } = this.#peeked.get(response.key)!;
    const schema = response.found && decodeRows(response.found).schema;
    if (head === undefined || schema === undefined) return head === schema;
    return (
      head.keyColumn === response.keyColumn &&
      (head.definition && encodeDefinition(head.definition)) === response.definition &&
      areInterchangeable(head.schema, schema)
    );
  }

  /** The number of rows when `head` last asked the shard, or else 0. */
  knownRowCount(key: string): number {
    return this.#rowCounts.get(key) ?? 0;
  }

  /** The columns and the definition. That does not count as a read yet, unless the table is absent. */
  head(key: string): MaybePromise<TableMetadata | undefined> {
    const isKept =
      this.#state.isolation !== "read-committed" || this.#heads.get(key)?.definition !== undefined;
    return isKept && this.#heads.has(key) ? this.#heads.get(key) : this.fetchHead(key);
  }

  /** Like `head`, but always asks the shard. */
  async fetchHead(key: string): Promise<TableMetadata | undefined> {
    const found = (await this.keepsDefinitions(key)) ? await this.#state.fetchRows(headRead(key)) : undefined;
    this.#rowCounts.set(key, found?.count ?? 0);
    if (found?.found !== undefined) return this.note(found, decodeRows(found.found).schema);
    const { value } = await this.#state.committed(key, true);
    const head = value && { schema: value.schema, definition: undefined, keyColumn: undefined };
    this.#heads.set(key, head);
    return head;
  }

  /** Makes the head that the transaction has seen count as a read, unless it has dropped that table. */
  noteDefinitionRead(key: string): void {
    const state = this.#state;
    const write = state.writes.get(key);
    if (write?.ownsDefinition === true && write.inheritsDefinition !== true) return;
    const peeked = this.isKnown(key) ? undefined : this.#peeked.get(key);
    if (peeked !== undefined) state.reads.peeked = (state.reads.peeked ?? new Map()).set(key, peeked.at);
    // An absent table has been read as a key, and so has any table in a shard of an earlier release.
    if ((peeked ?? this.known(key)) !== undefined && state.supportsTables(key))
      state.reads.rows.addQuery(key, this.seen(key)?.keyColumn ?? "", "");
  }

  /**
   * RW-21: a program that catches a refusal has learned something about the head, and may wait for a change.
   * Rows that caused it were recorded when they were fetched. Returns the error.
   */
  noteRefusal(key: string, error: unknown): unknown {
    if (isRefusal(error)) this.noteDefinitionRead(key);
    return error;
  }

  /** Runs a check that depends on the head, with `noteRefusal` for its error. */
  checking<T>(key: string, check: () => T): T {
    try {
      return check();
    } catch (error) {
      throw this.noteRefusal(key, error);
    }
  }

  /** Caches the head that arrived with rows. */
  note(found: FoundCells | FoundRows, schema: Schema): TableMetadata {
    const { key, definition } = found;
    const known = this.#heads.get(key);
    if (known !== undefined && this.#state.isolation !== "read-committed") return known;
    if (known === undefined && this.#state.isolation === "read-committed")
      this.#headVersions = (this.#headVersions ?? new Map()).set(key, found.version);
    const isSame =
      known?.definition !== undefined &&
      encodeDefinition(known.definition) === definition &&
      doRowsFit(known.schema, schema);
    if (isSame) return known;
    const head = headIn(found, schema);
    this.#heads.set(key, head);
    return head;
  }

  /** A committed value with its key and its definition, in a shard that may have declared tables. */
  async withHead(key: string, read: StoredValue | undefined): Promise<StoredValue | undefined> {
    let value = read;
    for (let attempt = 1; value !== undefined; attempt++) {
      const head = await this.head(key);
      // Under read committed the rows and the head may come from different versions.
      const isChanged =
        this.#state.isolation === "read-committed" &&
        head?.keyColumn !== undefined &&
        namesOf(head) !== namesOf(value);
      if (!isChanged || attempt === ATTEMPTS_MAX) break;
      this.#heads.delete(key);
      ({ value } = await this.#state.committed(key, true));
    }
    const { definition, keyColumn } = this.#heads.get(key) ?? {};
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
      return found && { rows: found.rows, count, version, head: this.note(response, found.schema) };
    });
  }

  /** The number of rows, as a read of the whole table that fetches none. */
  async count(key: string): Promise<number | undefined> {
    const head = await this.head(key);
    if (head?.definition === undefined) return undefined;
    const found = await this.range(key, head.keyColumn!, WHOLE_TABLE, true);
    if (found !== undefined) this.#state.reads.rows.addQuery(key, head.keyColumn!, WHOLE_TABLE_QUERY);
    return found?.count;
  }

  /** As `BatchTable.changesSince`, for a key that the transaction has not written. */
  async changesSince(key: string, since: number | undefined): Promise<TableVersion | undefined> {
    if (!(await this.keepsDefinitions(key))) return undefined;
    const query = WHOLE_TABLE_QUERY;
    const { found, positions, version } = await this.#state.fetchRows({
      key,
      keyColumn: "",
      rows: [],
      query,
      changedSince: since ?? 0,
    });
    if (found === undefined) return undefined;
    this.#state.reads.rows.addQuery(key, "", query);
    const rows = toBatch(decodeRows(found));
    const [updated, deleted] = JSON.parse(positions ?? "[]") as readonly (readonly number[])[];
    return { version, schema: rows.schema, difference: updated && deleted && { updated, deleted, rows } };
  }

  /** Whether the shard of `key` may have declared tables. @throws as `hasVersion` */
  keepsDefinitions(key: string): Promise<boolean> {
    return this.hasVersion(key, TABLES_VERSION, true);
  }

  /**
   * Whether the shard of `key` has at least this feature version.
   *
   * @param isExact whether to ask again although the shard has recently reported an earlier version
   * @throws ClusterError `KHONSU_UNAVAILABLE` if it cannot be reached
   */
  async hasVersion(key: string, wanted: number, isExact: boolean): Promise<boolean> {
    const version = await versionOfOwner(this.#state.host, key, { wanted, mayCall: true, isExact });
    if (version !== undefined) return version >= wanted;
    throw new ClusterError("KHONSU_UNAVAILABLE", `Cannot reach the shard of ${JSON.stringify(key)}`, {
      retryable: true,
    });
  }
}

/** Asks for the columns and the definition of a table. */
export function headRead(key: string): RowsRead {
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

function headIn({ definition, keyColumn }: FoundCells | FoundRows, schema: Schema): TableMetadata {
  return {
    schema,
    definition: definition === undefined ? undefined : definitionIn(definition),
    keyColumn,
  };
}

function namesOf({ schema }: Pick<TableMetadata, "schema">): string {
  return JSON.stringify(schema.fields.map(({ name }) => name));
}
