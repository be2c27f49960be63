/** A session: prepares statements, begins transactions, and stores whole tables. */

import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { untilAborted } from "@khonsu/core/internal";
import { type IngestTarget, ingest } from "./change/ingest.ts";
import type { Parameters } from "./parameters.ts";
import type { EngineHost } from "./query/engine-host.ts";
import { GivenValues } from "./query/given.ts";
import type { SnapshotResult } from "./query/open-query.ts";
import type { RunRequest } from "./query/plan-cache.ts";
import { StatementRunner } from "./runner.ts";
import { SqlStatement } from "./statement.ts";
import { foreignKeysOf, listTables, primaryKeyOf, type SqlForeignKey } from "./tables/catalog.ts";
import { visibleFields } from "./tables/hidden-key.ts";
import { withCatalog } from "./tables/listing.ts";
import { mapInSlices } from "./tables/many-keys.ts";
import { nameOf } from "./tables/names.ts";
import { KEY_NAME, keyNameOf } from "./tables/rule-text.ts";
import { inCallback, inOrder } from "./transaction/statement-order.ts";
import { SqlTransaction } from "./transaction/transaction.ts";
import type { SqlCall, Work } from "./transaction/work.ts";

export interface SqlTable {
  readonly schema: string;
  readonly name: string;
  readonly columns?: Schema | undefined;
  readonly primaryKey: readonly string[];
  /** Absent unless a statement has named the primary key. */
  readonly keyName?: string | undefined;
  /** Absent if the table refers to no other. */
  readonly foreignKeys?: readonly SqlForeignKey[] | undefined;
}

/** Other queries are recognized only by planning, which has to follow earlier changes. */
const PLAIN_QUERY = /^\s*(select|from)\b(?!\s*(pg_catalog\.)?setval\b)/i;

export type { IngestTarget };

/** What a statement did: a query has rows, a change the number of rows that it changed. */
export type ExecuteResult =
  | { readonly rows: SnapshotResult; readonly changed?: undefined }
  | { readonly changed: number; readonly rows?: undefined };

export interface ExecuteCall extends SqlCall {
  /** Awaited before a change or a definition runs. If it rejects, the statement does not run. */
  readonly beforeChange?: (() => Promise<void>) | undefined;
}

export class SqlSession {
  readonly #runner: StatementRunner;
  readonly #work: Work;

  /** @internal */
  constructor(host: EngineHost, work: Work) {
    this.#runner = new StatementRunner(host, work);
    this.#work = work;
  }

  /** @throws SqlError if the statement is wrong, or names a table that does not exist */
  prepare(text: string, call: SqlCall = {}): Promise<SqlStatement> {
    return inOrder(call, (own) => this.#prepare(text, own), true);
  }

  async #prepare(text: string, call: SqlCall): Promise<SqlStatement> {
    return new SqlStatement(this.#runner, await this.#runner.plan(text, call));
  }

  /**
   * Prepares a statement and runs it once. A query reads each table once, which prepared statements do not.
   *
   * @param parameters the values for `?`, or by name for `$name`
   */
  execute(text: string, parameters?: Parameters, call: ExecuteCall = {}): Promise<ExecuteResult> {
    return inOrder(call, (own) => this.#execute(text, parameters, own), PLAIN_QUERY.test(text));
  }

  async #execute(
    text: string,
    parameters: Parameters | undefined,
    call: ExecuteCall,
  ): Promise<ExecuteResult> {
    const runner = this.#runner;
    const known = runner.host.plans.find(text);
    let request: RunRequest = {
      text,
      known,
      isPrepared: false,
      given: new GivenValues(parameters),
      signal: call.signal,
    };
    // No transaction should be open while the engine starts.
    if (known === undefined) await runner.host.get();
    if (known === undefined || known.kind === "query") {
      const { plan, result } = await runner.query(request, call);
      if (result !== undefined) return { rows: result };
      request = { ...request, known: plan, isPrepared: true };
    }
    if (call.beforeChange !== undefined) await inCallback(call, call.beforeChange.bind(call));
    const { count, rows } = await runner.change(request, call);
    return rows === undefined ? { changed: count } : { rows };
  }

  /** The transaction takes its snapshot at its first statement. */
  async begin(): Promise<SqlTransaction> {
    return new SqlTransaction(this.#work.store, this.#work.isolation);
  }

  /**
   * Stores the rows of a stream once the stream has ended.
   *
   * @returns their number
   * @throws SqlError `KHONSU_TABLE_ABSENT`, `KHONSU_TABLE_PRESENT`; `KHONSU_SQL_INVALID` if rows do not fit
   */
  async ingest(
    target: IngestTarget,
    schema: Schema,
    batches: AsyncIterable<RecordBatch>,
    call: SqlCall = {},
  ): Promise<number> {
    // The batches may come from statements of the same transaction, so only its commit waits for all of them.
    const rows = ingest(this.#work, target, schema, batches, call);
    call.transaction?.commitAfter(untilAborted(rows, call.signal));
    return rows;
  }

  /** All tables in the order of their keys, with `columns` only if asked for. */
  tables({
    columns = false,
    ...call
  }: SqlCall & { readonly columns?: boolean } = {}): Promise<readonly SqlTable[]> {
    return this.#work.read(call, (snapshot) =>
      withCatalog(snapshot, async (tx) => {
        const tables = await listTables(tx);
        return mapInSlices(tables, async (table) => ({
          ...nameOf(table.key),
          ...(columns && { columns: new Schema([...visibleFields(table.schema)], table.schema.metadata) }),
          primaryKey: await primaryKeyOf(tx, table),
          ...(table.schema.metadata.has(KEY_NAME) && { keyName: keyNameOf(table.key, table.schema) }),
          ...(table.rules.references.length > 0 && { foreignKeys: foreignKeysOf(table, tables) }),
        }));
      }),
    );
  }

  async close(): Promise<void> {}
}
