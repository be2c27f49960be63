/** Runs statements one after the other, keeps the transaction that BEGIN opened, and prints results. */

import { type RecordBatch, type Schema, Table } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { toRecordBatch } from "@khonsu/core/values";
import { writeBatches } from "@khonsu/files";
import { printable } from "@khonsu/files/printable";
import type { SqlDatabase, SqlSession, SqlTransaction } from "@khonsu/sql";
import type { ColumnsOf } from "@khonsu/sql/internal";
import { CommandError } from "../../failure.ts";
import type { ConnectionFlags, OutputFlags } from "../../flags/options.ts";
import type { Connection } from "../connection.ts";
import type { StoreClient } from "../store-client.ts";
import type { NodeResult, NodeTransaction } from "./node-statements.ts";

/** What the command was called with. */
export interface SqlFlags extends ConnectionFlags, OutputFlags {
  readonly isolation: "serializable" | "repeatable-read" | "read-committed";
}

/** The first words of the statements that begin and end a transaction. */
const BEGIN = /^(begin|start\s+transaction)\b/i;
const COMMIT = /^(commit|end)\b/i;
const ROLLBACK = /^(rollback|abort)\b(?!.*\bto\b)/is;

const DESCRIBE = `SELECT column_name AS "column", data_type AS type, is_nullable AS nullable,
  column_default AS "default", (SELECT string_agg(constraint_name, ', ' ORDER BY constraint_name)
    FROM information_schema.key_column_usage k WHERE k.table_schema = c.table_schema
    AND k.table_name = c.table_name AND k.column_name = c.column_name) AS constraints
  FROM information_schema.columns c
  WHERE if(table_schema = 'main', '', table_schema || '/') || table_name = ? ORDER BY ordinal_position`;

/** The changes that need no table. Any other statement on a new store suggests a wrong directory. */
const FIRST_CHANGE = /^(create\b|(drop|alter) \w+ if exists\b)/i;

/** Whether a store is created for the script if there is none. */
export async function suitsNewStore(script: string): Promise<boolean> {
  const { splitStatements, withoutComments } = await import("@khonsu/sql/internal");
  const { complete, rest } = splitStatements(script);
  return [...complete, rest].some((statement) => FIRST_CHANGE.test(withoutComments(statement)));
}

/** @param connection to the nodes that run statements. Without one they run in this process. */
export async function openShell(
  store: StoreClient,
  flags: SqlFlags,
  connection?: Connection,
): Promise<Shell> {
  const [{ SqlDatabase }, lexer] = await Promise.all([import("@khonsu/sql"), import("@khonsu/sql/internal")]);
  return new Shell(new SqlDatabase(store), lexer, flags, store, connection);
}

type Transaction = SqlTransaction | NodeTransaction;
type Lexer = typeof import("@khonsu/sql/internal");

export class Shell implements AsyncDisposable {
  readonly split: Lexer["splitStatements"];
  readonly #lexer: Lexer;
  readonly #database: SqlDatabase;
  readonly #session: SqlSession;
  readonly #flags: SqlFlags;
  readonly #store: StoreClient;
  readonly #connection: Connection | undefined;
  #transaction: Transaction | undefined;
  /** Whether a node may have committed something that this client has not seen. */
  #mayLag = false;

  constructor(
    database: SqlDatabase,
    lexer: Lexer,
    flags: SqlFlags,
    store: StoreClient,
    connection?: Connection,
  ) {
    this.#store = store;
    this.#connection = connection;
    this.split = lexer.splitStatements;
    this.#lexer = lexer;
    this.#database = database;
    this.#session = database.openSession({ isolation: flags.isolation });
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
    let columnsOf: ColumnsOf | undefined;
    for (const statement of statements) {
      await this.run(
        columnsOf ? await this.#lexer.withDumpLiterals(statement, columnsOf) : statement,
        values,
      );
      if (this.#lexer.announcesDump(statement)) columnsOf = (table) => this.#columnsOf(table);
    }
    if (this.isInTransaction)
      throw new CommandError("The script ends without COMMIT: its changes are undone");
  }

  /** @throws CommandError */
  async run(statement: string, values?: readonly string[], signal?: AbortSignal): Promise<void> {
    const words = this.#lexer.withoutComments(statement);
    try {
      if (BEGIN.test(words)) await this.#begin();
      else if (COMMIT.test(words)) await this.#end((transaction) => transaction.commit(), "committed");
      else if (ROLLBACK.test(words)) await this.#end((transaction) => transaction.rollback(), "undone");
      else await this.#execute(statement, values, signal);
    } catch (error) {
      throw withExcerpt(statement, error);
    }
  }

  /** Prints the names of all tables. */
  async printTables(signal?: AbortSignal): Promise<void> {
    const tables = await this.#tables(signal);
    const names = tables.map(({ schema, name }) => (schema === "main" ? name : `${schema}.${name}`));
    process.stdout.write(names.map((name) => `${printable(name)}\n`).join(""));
  }

  /** Prints the columns of a table, with their defaults and the constraints that they are part of. */
  async describe(name: string, signal?: AbortSignal): Promise<void> {
    const parts = name.trim().match(/"(?:[^"]|"")*"|[^."]+/g) ?? [];
    const path = parts.map((part) => part.replace(/^"(.*)"$/s, "$1").replaceAll('""', '"')).join("/");
    const keys = (await this.#tables(signal)).map(({ schema, name }) =>
      schema === "main" ? name : `${schema}/${name}`,
    );
    const similar = keys.filter((key) => key.toLowerCase() === path.toLowerCase());
    const key = keys.includes(path) ? path : similar.length === 1 ? similar[0] : undefined;
    // DESCRIBE also takes several keys as one table, and suggests names if there is no such table.
    if (key === undefined) await this.#execute(`DESCRIBE ${name}`, undefined, signal);
    else await this.#execute(DESCRIBE, [key], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transaction?.rollback();
    await this.#database.close();
  }

  async #begin(): Promise<void> {
    if (this.isInTransaction) throw new CommandError("A transaction is open already");
    if (this.#connection !== undefined) {
      const { NodeTransaction } = await import("./node-statements.ts");
      this.#transaction = await NodeTransaction.begin(this.#connection, this.#flags.isolation);
    }
    if (this.#transaction !== undefined) {
      this.#mayLag = true;
      return;
    }
    await this.#catchUp();
    this.#transaction = await this.#session.begin();
  }

  async #tables(signal: AbortSignal | undefined): Promise<readonly { schema: string; name: string }[]> {
    const tables: { schema: string; name: string }[] = [];
    for await (const batch of (await this.#outcome("SHOW TABLES", undefined, signal)).batches!)
      for (const { schema, name } of batch) tables.push({ schema, name });
    return tables;
  }

  async #columnsOf(table: string): ReturnType<ColumnsOf> {
    const columns: { name: string; type: string }[] = [];
    for await (const batch of (await this.#outcome(`DESCRIBE ${table}`, undefined, undefined)).batches!)
      for (const { column_name: name, column_type: type } of batch) columns.push({ name, type });
    return columns;
  }

  async #end(end: (transaction: Transaction) => Promise<void>, done: string): Promise<void> {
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
    const { batches, changed } = await this.#outcome(statement, values, signal);
    if (batches === undefined) process.stderr.write(`${changed} ${changed === 1 ? "row" : "rows"} changed\n`);
    else
      await writeBatches(this.#flags.output, batches, {
        ...this.#flags,
        escapesFormulas: this.#flags.escapeFormulas,
      });
  }

  /** Runs a statement on a node if one can, and otherwise in this process. */
  async #outcome(
    text: string,
    values: readonly string[] | undefined,
    signal: AbortSignal | undefined,
  ): Promise<NodeResult> {
    const transaction = this.#transaction;
    const request = { text, values, isolation: this.#flags.isolation };
    if (transaction !== undefined && "run" in transaction) return transaction.run(request, signal);
    if (transaction === undefined && this.#connection !== undefined) {
      const { runOnNode } = await import("./node-statements.ts");
      this.#mayLag = true;
      const outcome = await runOnNode(this.#connection, request, signal);
      if (outcome !== undefined) return outcome;
    }
    await this.#catchUp();
    const { rows, changed } = await this.#session.execute(text, values, { transaction, signal });
    return rows === undefined ? { changed } : { batches: atLeastOne(rows.schema, rows) };
  }

  async #catchUp(): Promise<void> {
    if (this.#mayLag) await this.#store.settled?.();
    this.#mayLag = false;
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

/** So much of a line is shown before and after the place. */
const AROUND = 60;

/** @returns the error itself if it names no place in the statement */
function withExcerpt(statement: string, error: unknown): unknown {
  if (!(error instanceof Error) || !("position" in error) || typeof error.position !== "number") return error;
  const { position } = error;
  const start = Math.max(statement.lastIndexOf("\n", position - 1) + 1, position - AROUND);
  const [line = ""] = statement.slice(start, position + AROUND).split("\n");
  const before = line.slice(0, position - start).replaceAll(/[^\t]/g, " ");
  const code = codeOf(error);
  const message = `${error.message}\n  ${line}\n  ${before}^`;
  return new CommandError(message, { cause: error.cause, ...(code !== undefined && { code }) });
}
