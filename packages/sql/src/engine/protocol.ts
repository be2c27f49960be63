/**
 * The messages between the library and the engine's process. Rows and schemas are sent as Arrow streams.
 */

/** Rows that are sent with a statement, for a table that its setup creates. */
export interface InlineRows {
  readonly table: string;
  readonly rows: Uint8Array;
}

export interface Requests {
  /** Opens the engine. `catalog` is the database for cached tables. */
  readonly open: { readonly settings: EngineSettings; readonly catalog: string };
  /** Parses and binds a statement without running it. */
  readonly plan: PlanRequest;
  /** Binds a query, to find the columns of its result that have the type VARIANT. */
  readonly variants: PlanRequest;
  /** Gives the complete parse tree of a statement. */
  readonly tree: { readonly text: string };
  /** Gives the texts of queries. `trees` is a JSON array of their parse trees. */
  readonly spell: { readonly trees: string };
  /** Runs statements that this package wrote. */
  readonly exec: { readonly sql: string };
  /** Adds rows to a table that `exec` has created. */
  readonly load: { readonly table: string; readonly rows: Uint8Array };
  readonly patch: Patch;
  /** Finds the columns in which the rows of such a table with these ids differ from the given rows. */
  readonly compare: { readonly table: string; readonly ids: readonly number[]; readonly rows: Uint8Array };
  /** Starts a statement. `setup` creates what it reads, and is rolled back when the result ends. */
  readonly run: {
    readonly setup: string;
    readonly text: string;
    /** One statement of the user that defines a table. It runs between `setup` and `text`. */
    readonly definition?: string | undefined;
    readonly parameters?: Uint8Array | undefined;
    readonly rows?: readonly InlineRows[] | undefined;
    /** Changes of cached tables that only this statement sees. It must be a query. */
    readonly patches?: readonly Patch[] | undefined;
  };
  readonly next: { readonly result: number };
  readonly end: { readonly result: number };
}

export interface Responses {
  readonly open: { readonly version: string };
  readonly plan: PlanResponse;
  /** Their positions; none if the query cannot be bound. */
  readonly variants: readonly number[];
  /** As JSON, which `statementIn` reads. */
  readonly tree: string;
  readonly spell: readonly string[];
  readonly exec: undefined;
  readonly load: undefined;
  readonly patch: undefined;
  /** Their names. */
  readonly compare: readonly string[];
  readonly run: Piece & {
    /** The id for `next` and `end`; undefined if these are all rows, and the statement has ended. */
    readonly result: number | undefined;
  };
  readonly next: Piece;
  readonly end: undefined;
}

/** Changes the rows of a table that `exec` has created. Rows are named by the engine's ids. */
export interface Patch {
  readonly table: string;
  readonly updated: readonly number[];
  /** The names of the columns that the updated rows get. */
  readonly assigned: readonly string[];
  readonly deleted: readonly number[];
  /** The updated rows, and then the new ones. */
  readonly rows: Uint8Array;
  /** The request fails unless the last new row gets this id. */
  readonly lastId?: number | undefined;
}

/** A part of a result. */
export interface Piece {
  /** A stream with the schema, and with rows unless there are none. */
  readonly rows: Uint8Array;
  readonly isLast: boolean;
}

export type RequestKind = keyof Requests;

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

export type PlanResponse =
  | { readonly missing: MissingTable }
  | {
      readonly kind: StatementKind;
      readonly schema: Uint8Array;
      /** False if the columns of the result are known only when the statement runs. */
      readonly isSchemaKnown: boolean;
      readonly parameters: Uint8Array;
      /** The parameters whose type the statement does not determine. `parameters` lists them as text. */
      readonly untyped: readonly string[];
      /** The tables that the statement reads, with the columns that it needs; undefined if unknown. */
      readonly scans: readonly Scan[] | undefined;
    };

/** A table that the statement names and `setup` has not created. */
export interface MissingTable {
  /** The offset of its name in the statement, if the engine reports it. It does not for DESCRIBE. */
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
  /** The offset in the statement, in UTF-16 code units. */
  readonly position?: number | undefined;
}

export type ToEngine =
  | { readonly id: number; readonly kind: RequestKind; readonly request: Requests[RequestKind] }
  /** Cancels the request with this id. */
  | { readonly cancel: number }
  /** The process exits if it uses more memory. */
  | { readonly residentBytesMax: number };

export type FromEngine =
  | { readonly id: number; readonly response: Responses[RequestKind] }
  | { readonly id: number; readonly fault: Fault }
  /** The process exits, because it has exceeded its memory limit. */
  | { readonly full: true };
