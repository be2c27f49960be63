/**
 * The interface that the Flight SQL service requires of a database. `@khonsu/sql` implements it over Khonsu's
 * tables, and applications can provide their own.
 */
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";

export interface SqlDatabase {
  /** A session for one connection. */
  openSession(options?: {
    /** The isolation level of its transactions. */
    readonly isolation?: string | undefined;
    /** Asks for stored times in their stored units: Arrow clients expect the types that they ingested. */
    readonly keepsTimeUnits?: boolean | undefined;
  }): SqlSession;
}

/** The context in which a statement runs. */
export interface SqlCall {
  /** Without one, the statement runs in its own transaction. */
  readonly transaction?: SqlTransaction | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface SqlSession {
  prepare(text: string, call?: SqlCall): Promise<SqlStatement>;
  /** The transaction takes its snapshot at its first statement, so that an idle one holds nothing. */
  begin(): Promise<SqlTransaction>;
  /** Stores the rows of a stream once all of them have arrived. Resolves to the row count. */
  ingest(
    target: IngestTarget,
    schema: Schema,
    batches: AsyncIterable<RecordBatch>,
    call?: SqlCall,
  ): Promise<number>;
  /** All tables, with `columns` only if requested. */
  tables(call?: SqlCall & { readonly columns?: boolean }): Promise<readonly SqlTable[]>;
  close(): Promise<void>;
}

export interface SqlTransaction {
  /**
   * Rejects if the commit is bound to fail. It is called after each change: Go clients lose their connection
   * after a failed commit, but not after a failed statement.
   */
  validate?(): Promise<void>;
  commit(): Promise<void>;
  rollback(): Promise<void>;
}

/** A prepared statement. It can run many times, and in transactions other than the one that prepared it. */
export interface SqlStatement {
  readonly kind: "query" | "change";
  /** True for a change that `run` also accepts, since it has RETURNING. */
  readonly hasRows?: boolean | undefined;
  /** The columns of the result. Their types may depend on those of the parameters. A change has none. */
  readonly schema: Schema;
  /** One field for each parameter, in order. */
  readonly parameters: Schema;
  /** Runs a query on one snapshot, which is taken before this resolves. */
  run(parameters: RecordBatch | undefined, call?: SqlCall): Promise<SqlRows>;
  /**
   * Runs once for each row of `parameters`, all in one transaction. Resolves to the number of changed rows.
   */
  change(parameters: RecordBatch | undefined, call?: SqlCall): Promise<number>;
  close(): Promise<void>;
}

/** The rows of a query, which are produced on demand. */
export interface SqlRows extends AsyncIterable<RecordBatch> {
  readonly schema: Schema;
  /** Ends the query. Iterating to the end, or leaving the loop, does so too. */
  close(): Promise<void>;
}

export interface SqlTable {
  readonly schema: string;
  readonly name: string;
  readonly columns?: Schema | undefined;
  readonly primaryKey: readonly string[];
  /** The name of the primary key. */
  readonly keyName?: string | undefined;
  readonly foreignKeys?: readonly SqlForeignKey[] | undefined;
}

/** A reference from the columns of a table to a key of its parent. */
export interface SqlForeignKey {
  readonly name: string;
  readonly columns: readonly string[];
  /** The referenced table, with the name and the columns of its primary key or unique index. */
  readonly parent: {
    readonly schema: string;
    readonly name: string;
    readonly keyName: string;
    readonly columns: readonly string[];
  };
  /** "restrict" is verified at the end of a statement, so clients are told that it is NO ACTION. */
  readonly onDelete: "restrict" | "cascade" | "set null";
  readonly onUpdate: "restrict" | "cascade";
}

export interface IngestTarget {
  readonly schema?: string | undefined;
  readonly table: string;
  readonly ifAbsent: "create" | "fail";
  readonly ifPresent: "append" | "replace" | "fail";
}
