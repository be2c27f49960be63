/** Runs statements one after the other, keeps the transaction that BEGIN opened, and prints results. */
import { toRecordBatch } from "@khonsu/core/values";
import { writeBatches } from "@khonsu/files";
import type { SqlDatabase, SqlSession, SqlTransaction } from "@khonsu/sql";
import { type RecordBatch, type Schema, Table } from "apache-arrow";
import type { ConnectionFlags, OutputFlags } from "../../commands/options.ts";
import { CommandError } from "../../failure.ts";
import type { Connection } from "../connection.ts";
import type { StoreClient } from "../store-client.ts";
import { withExcerpt } from "./excerpt.ts";
import type { NodeOutcome } from "./node-statements.ts";

/** What the command was called with. */
export interface SqlFlags extends ConnectionFlags, OutputFlags {
  readonly isolation: "serializable" | "repeatable-read" | "read-committed";
}

/** The first words of the statements that begin and end a transaction. */
const BEGIN = /^(begin|start\s+transaction)\b/i;
const COMMIT = /^(commit|end)\b/i;
const ROLLBACK = /^(rollback|abort)\b/i;

const DESCRIBE = `SELECT column_name AS "column", data_type AS type, is_nullable AS nullable,
  column_default AS "default", (SELECT string_agg(constraint_name, ', ' ORDER BY constraint_name)
    FROM information_schema.key_column_usage k WHERE k.table_schema = c.table_schema
    AND k.table_name = c.table_name AND k.column_name = c.column_name) AS constraints
  FROM information_schema.columns c
  WHERE if(table_schema = 'main', '', table_schema || '/') || table_name = ? ORDER BY ordinal_position`;

/** @param connection to the nodes that run statements. Without one they run in this process. */
export async function openShell(
  store: StoreClient,
  flags: SqlFlags,
  connection?: Connection,
): Promise<Shell> {
  const { SqlDatabase, splitStatements } = await import("@khonsu/sql");
  return new Shell(new SqlDatabase(store), splitStatements, flags, store, connection);
}

type Split = typeof import("@khonsu/sql").splitStatements;

export class Shell implements AsyncDisposable {
  readonly split: Split;
  readonly #database: SqlDatabase;
  readonly #session: SqlSession;
  readonly #flags: SqlFlags;
  readonly #store: StoreClient;
  readonly #connection: Connection | undefined;
  #transaction: SqlTransaction | undefined;
  /** Whether a node may have committed something that this client has not seen. */
  #isBehind = false;

  constructor(
    database: SqlDatabase,
    split: Split,
    flags: SqlFlags,
    store: StoreClient,
    connection?: Connection,
  ) {
    this.#store = store;
    this.#connection = connection;
    this.split = split;
    this.#database = database;
    this.#session = database.openSession(flags);
    this.#flags = flags;
  }

  get isInTransaction(): boolean {
    return this.#transaction !== undefined;
  }

  /** @throws CommandError after the first statement that fails; a transaction that is open then is undone */
  async runScript(text: string, values?: readonly string[]): Promise<void> {
    const { complete, rest } = this.split(text);
    const statements = rest === "" ? complete : [...complete, rest];
    if (statements.length === 0) throw new CommandError("There is no statement to run");
    if (statements.length > 1 && this.#flags.output !== "-")
      throw new CommandError("A file takes the rows of one statement: leave out the others, or --output");
    for (const statement of statements) await this.run(statement, values);
    if (this.isInTransaction)
      throw new CommandError("The script ends without COMMIT: its changes are undone");
  }

  /** @throws CommandError */
  async run(statement: string, values?: readonly string[], signal?: AbortSignal): Promise<void> {
    try {
      if (BEGIN.test(statement)) await this.#begin();
      else if (COMMIT.test(statement)) await this.#end((transaction) => transaction.commit(), "committed");
      else if (ROLLBACK.test(statement)) await this.#end((transaction) => transaction.rollback(), "undone");
      else await this.#execute(statement, values, signal);
    } catch (error) {
      throw withExcerpt(statement, error);
    }
  }

  /** Prints the names of all tables. */
  async printTables(): Promise<void> {
    await this.#catchUp();
    const tables = await this.#session.tables({ transaction: this.#transaction });
    const names = tables.map(({ schema, name }) => (schema === "main" ? name : `${schema}.${name}`));
    process.stdout.write(names.map((name) => `${name}\n`).join(""));
  }

  /** Prints the columns of a table, with their defaults and the constraints that they are part of. */
  async describe(name: string, signal?: AbortSignal): Promise<void> {
    // This fails with suggestions if there is no such table.
    await this.#catchUp();
    const statement = await this.#session.prepare(`FROM ${name}`, { transaction: this.#transaction, signal });
    const key = statement.tables[0]?.ref.key;
    if (key === undefined) await this.#execute(`DESCRIBE ${name}`, undefined, signal);
    else await this.#execute(DESCRIBE, [key], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transaction?.rollback();
    await this.#database.close();
  }

  async #begin(): Promise<void> {
    if (this.isInTransaction) throw new CommandError("A transaction is open already");
    await this.#catchUp();
    this.#transaction = await this.#session.begin();
  }

  async #end(end: (transaction: SqlTransaction) => Promise<void>, done: string): Promise<void> {
    const transaction = this.#transaction;
    if (transaction === undefined) throw new CommandError("No transaction is open: BEGIN opens one");
    this.#transaction = undefined;
    await end(transaction);
    process.stderr.write(`${done}\n`);
  }

  async #execute(
    statement: string,
    values: readonly string[] | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { batches, changed } =
      (await this.#onNode(statement, values, signal)) ?? (await this.#locally(statement, values, signal));
    if (batches === undefined) process.stderr.write(`${changed} ${changed === 1 ? "row" : "rows"} changed\n`);
    else
      await writeBatches(this.#flags.output, batches, {
        ...this.#flags,
        escapesFormulas: this.#flags.escapeFormulas,
      });
  }

  /** A transaction of several statements belongs to this client, so they run here. */
  async #onNode(
    text: string,
    values: readonly string[] | undefined,
    signal: AbortSignal | undefined,
  ): Promise<NodeOutcome | undefined> {
    if (this.#connection === undefined || this.isInTransaction) return undefined;
    const { runOnNode } = await import("./node-statements.ts");
    this.#isBehind = true;
    return runOnNode(this.#connection, { text, values, isolation: this.#flags.isolation }, signal);
  }

  async #locally(
    text: string,
    values: readonly string[] | undefined,
    signal: AbortSignal | undefined,
  ): Promise<NodeOutcome> {
    await this.#catchUp();
    const { rows, changed } = await this.#session.execute(text, values, {
      transaction: this.#transaction,
      signal,
    });
    return rows === undefined ? { changed } : { batches: atLeastOne(rows.schema, rows) };
  }

  async #catchUp(): Promise<void> {
    if (this.#isBehind) await this.#store.settled?.();
    this.#isBehind = false;
  }
}

async function* atLeastOne(schema: Schema, batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch> {
  let isEmpty = true;
  for await (const batch of batches) {
    isEmpty = false;
    // `@khonsu/sql` is not bundled with the command line, so it has another copy of apache-arrow.
    yield toRecordBatch(batch);
  }
  if (isEmpty) yield toRecordBatch(new Table(schema));
}
