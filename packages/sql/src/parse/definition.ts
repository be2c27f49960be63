/** The statements that define tables, as the parser reads them. Names are spelled as in the statement. */

/** The parts of a name, such as a schema and a table. */
export type Path = readonly string[];

export type Operator = "=" | "<>" | "<" | "<=" | ">" | ">=";

/** A column, maybe with casts, or the text of an expression without columns. */
export type Operand =
  | { readonly column: string; readonly casts: readonly string[]; readonly constant?: undefined }
  | { readonly constant: string; readonly column?: undefined };

export type Condition =
  | { readonly kind: "and" | "or"; readonly parts: readonly Condition[] }
  | { readonly kind: "not"; readonly part: Condition }
  | { readonly kind: "compare"; readonly left: Operand; readonly operator: Operator; readonly right: Operand }
  | { readonly kind: "in"; readonly left: Operand; readonly list: readonly Operand[] }
  | { readonly kind: "null"; readonly left: Operand };

export interface ForeignKey {
  readonly kind: "reference";
  readonly name: string | undefined;
  readonly on: readonly string[];
  readonly table: Path;
  /** Undefined for the primary key. */
  readonly to: readonly string[] | undefined;
  readonly onDelete: "restrict" | "cascade" | "set null";
  /** The columns after SET NULL; undefined for all. */
  readonly setNull: readonly string[] | undefined;
  readonly onUpdate: "restrict" | "cascade";
  readonly isDeferred: boolean;
}

export type Constraint =
  | { readonly kind: "key" | "unique"; readonly name: string | undefined; readonly on: readonly string[] }
  | { readonly kind: "check"; readonly name: string | undefined; readonly condition: Condition }
  | ForeignKey;

export interface SequenceOptions {
  readonly name?: Path | undefined;
  readonly start?: bigint | undefined;
  readonly restart?: bigint | undefined;
  /** The table and then the column of OWNED BY. */
  readonly owner?: Path | undefined;
}

export type ColumnDefault =
  | { readonly kind: "constant"; readonly text: string }
  | { readonly kind: "now" | "today" | "uuidv4" | "uuidv7" }
  | ({ readonly kind: "sequence"; readonly isIdentity?: boolean | undefined } & SequenceOptions);

export interface ColumnType {
  /** As the engine spells it. */
  readonly type: string;
  /** Whether it has fewer places than the statement asks for, so that it must not round. */
  readonly isExact: boolean;
  /** The most characters that a text may have; undefined for no limit. */
  readonly length: number | undefined;
}

export interface ColumnDefinition extends ColumnType {
  readonly name: string;
  readonly isRequired: boolean;
  readonly default: ColumnDefault | undefined;
}

/** Columns with their own constraints and those of the table, in the order of the text. */
export interface Elements {
  readonly columns: readonly ColumnDefinition[];
  readonly constraints: readonly Constraint[];
}

export interface AddIndex {
  readonly kind: "addIndex";
  readonly name: string | undefined;
  readonly on: readonly string[];
  readonly unique: boolean;
  readonly ifNotExists: boolean;
}

export interface Dropping {
  readonly ifExists: boolean;
  /** Whether references that depend on the dropped object are dropped too. */
  readonly cascades: boolean;
}

export interface Partition {
  readonly kind: "partition";
  /** Empty for a copied table; undefined for an ordinary one. */
  readonly by: readonly string[] | undefined;
  readonly count?: number | undefined;
}

/** One of the changes that a statement makes to a table. */
export type Action =
  | ({ readonly kind: "add"; readonly ifNotExists: boolean } & Elements)
  | AddIndex
  | Partition
  | ({ readonly kind: "dropColumn"; readonly column: string } & Dropping)
  | ({ readonly kind: "dropConstraint"; readonly name: string } & Dropping)
  | { readonly kind: "renameConstraint"; readonly name: string; readonly to: string }
  | { readonly kind: "setDefault"; readonly column: string; readonly default: ColumnDefault | undefined }
  | { readonly kind: "dropIdentity"; readonly column: string }
  | { readonly kind: "restart"; readonly column: string; readonly next: bigint }
  | { readonly kind: "setRequired"; readonly column: string; readonly isRequired: boolean }
  | {
      readonly kind: "setType";
      readonly column: string;
      readonly type: ColumnType;
      readonly using: string | undefined;
    };

export interface CreateTable {
  readonly kind: "create";
  readonly table: Path;
  readonly ifPresent: "fail" | "keep" | "replace";
  /** Undefined if there is a query. */
  readonly elements?: Elements | undefined;
  readonly partition?: Partition | undefined;
  readonly query?: string | undefined;
  /** The names for the columns of the query. */
  readonly names?: readonly string[] | undefined;
}

export interface SetValue {
  readonly kind: "setval";
  /** The name of the sequence, or else its table and column. */
  readonly sequence: { readonly name: Path; readonly owner?: undefined } | { readonly owner: Path };
  /** Its row has the value, and whether that counts as used. */
  readonly query: string;
}

export type SequenceStatement =
  | ({
      readonly kind: "createSequence";
      readonly name: Path;
      readonly ifNotExists: boolean;
    } & SequenceOptions)
  | ({ readonly kind: "alterSequence"; readonly name: Path } & SequenceOptions)
  | { readonly kind: "dropSequence"; readonly name: Path; readonly cascades: boolean }
  | SetValue;

interface OnTable {
  readonly table: Path;
  readonly ifExists: boolean;
}

export type Definition =
  | CreateTable
  | SequenceStatement
  | ({ readonly kind: "alter"; readonly actions: readonly Action[] } & OnTable)
  | ({ readonly kind: "renameColumn"; readonly column: string; readonly to: string } & OnTable)
  | ({ readonly kind: "renameTable"; readonly to: string } & OnTable)
  | ({ readonly kind: "drop"; readonly tables: readonly Path[] } & Dropping)
  | { readonly kind: "truncate"; readonly tables: readonly Path[]; readonly cascades: boolean }
  | ({ readonly kind: "dropIndex"; readonly name: Path } & Dropping)
  | { readonly kind: "renameIndex"; readonly name: Path; readonly to: string; readonly ifExists: boolean }
  | { readonly kind: "dropSchema"; readonly name: string }
  /** SET CONSTRAINTS … IMMEDIATE. */
  | { readonly kind: "verify" }
  /** A statement that has no effect here. */
  | { readonly kind: "none" };
