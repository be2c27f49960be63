/**
 * What the library and the process of the engine say to each other. Rows and schemas travel as Arrow streams.
 */

/** The table that takes the rows which travel with a statement. */
export const INLINE_TABLE = "khonsu:rows";

export interface Requests {
  /** Opens the engine. `catalog` is the database in which tables are kept. */
  readonly open: { readonly settings: EngineSettings; readonly catalog: string };
  /** Parses and binds a statement without running it. */
  readonly plan: PlanRequest;
  /** Runs statements that this package wrote. */
  readonly exec: { readonly sql: string };
  /** Adds rows to a table that `exec` has created. */
  readonly load: { readonly table: string; readonly rows: Uint8Array };
  /** Changes the rows of such a table. Rows are named by the engine's ids. */
  readonly patch: {
    readonly table: string;
    readonly updated: readonly number[];
    readonly deleted: readonly number[];
    /** The updated rows, and then the new ones. */
    readonly rows: Uint8Array;
    /** The request fails unless the last new row gets this id. */
    readonly lastId: number | undefined;
  };
  /** Begins to run a statement. `setup` makes what it reads; the end of the result undoes that. */
  readonly run: {
    readonly setup: string;
    readonly text: string;
    /** One statement of the user that defines a table. It runs between `setup` and `text`. */
    readonly definition?: string | undefined;
    readonly parameters?: Uint8Array | undefined;
    /** Rows for `INLINE_TABLE`, which `setup` creates. */
    readonly rows?: Uint8Array | undefined;
    /** Statements that fill tables of `setup`. They run after `rows` are added. */
    readonly fill?: string | undefined;
  };
  readonly next: { readonly result: number };
  readonly end: { readonly result: number };
}

export interface Answers {
  readonly open: { readonly version: string };
  readonly plan: PlanAnswer;
  readonly exec: undefined;
  readonly load: undefined;
  readonly patch: undefined;
  readonly run: Piece & {
    /** What `next` and `end` need; undefined if these are all rows, and the statement has ended. */
    readonly result: number | undefined;
  };
  readonly next: Piece;
  readonly end: undefined;
}

/** A part of a result. */
export interface Piece {
  /** A stream with the schema, and with rows unless there are none. */
  readonly rows: Uint8Array;
  readonly isLast: boolean;
}

export type Operation = keyof Requests;

export interface EngineSettings {
  readonly memoryBytes: number;
  readonly threads: number;
}

export interface PlanRequest {
  /** Creates empty tables with the names that the statement uses. */
  readonly setup: string;
  readonly text: string;
  /** Whether it is a change with RETURNING. */
  readonly returns?: boolean | undefined;
}

export type PlanAnswer =
  | { readonly missing: MissingTable }
  | {
      readonly kind: StatementKind;
      readonly schema: Uint8Array;
      /** False if the columns of the result show only when the statement runs. */
      readonly isSchemaKnown: boolean;
      readonly parameters: Uint8Array;
      /** The parameters whose type the statement does not determine. `parameters` lists them as text. */
      readonly untyped: readonly string[];
      /** The tables that the statement reads, with the columns that it needs; undefined if unknown. */
      readonly scans: readonly Scan[] | undefined;
    };

/** A table that the statement names and `setup` has not created. */
export interface MissingTable {
  /** Where its name stands in the statement, if the engine tells. It does not for DESCRIBE. */
  readonly position: number | undefined;
  /** The whole name, or its first or last part. */
  readonly name: string;
}

export type StatementKind = "query" | "insert" | "update" | "delete" | "other";

export interface Scan {
  readonly schema: string;
  readonly name: string;
  readonly columns: readonly string[];
}

export interface Fault {
  /** The class of the engine's error, such as "Binder"; "Fault" if the error is not the engine's. */
  readonly type: string;
  readonly message: string;
  /** Where in the statement, in UTF-16 code units. */
  readonly position?: number | undefined;
}

export type ToEngine =
  | { readonly id: number; readonly operation: Operation; readonly request: Requests[Operation] }
  /** Stops what runs for the request `id`. */
  | { readonly cancel: number }
  /** The process ends if it takes more memory. */
  | { readonly residentBytesMax: number };

export type FromEngine =
  | { readonly id: number; readonly answer: Answers[Operation] }
  | { readonly id: number; readonly fault: Fault }
  /** The process ends, since it has taken more memory than it may. */
  | { readonly full: true };
