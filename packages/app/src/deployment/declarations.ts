/**
 * AP-30: declares the tables of an app before and after its migrations. A table whose rows do not fit its row
 * type yet is first declared without the constraints that the migrations have to establish.
 */
import type { RowType, TableDescription, TransactionContext } from "@khonsu/core";
import { Field, Schema } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { defaultOptionsOf, defineTables } from "@khonsu/core/tables";
import type { TableTypes } from "../definition.ts";

/** What the tables allow while the migrations run. */
export interface Leniency {
  /** New columns are optional, and what cannot be declared yet is left for later. */
  readonly columns: boolean;
  /** New indexes are not unique. With either leniency, new references and checks are left for later. */
  readonly duplicates: boolean;
}

type AnyType = RowType<Record<string, unknown>>;
type Descriptions = ReadonlyMap<string, TableDescription | undefined>;

export const NO_LENIENCY: Leniency = { columns: false, duplicates: false };
const COLUMN_ERRORS: readonly unknown[] = [
  "KHONSU_SCHEMA_MISMATCH",
  "KHONSU_INVALID_BATCH",
  "KHONSU_KEY_COLUMN_MISSING",
];

/** Undefined if no further leniency can prevent the error. */
export function moreLenient(leniency: Leniency, error: unknown): Leniency | undefined {
  const code = codeOf(error);
  if (COLUMN_ERRORS.includes(code) && !leniency.columns) return { ...leniency, columns: true };
  if (code === "KHONSU_CONSTRAINT_VIOLATED" && !leniency.duplicates) return { ...leniency, duplicates: true };
  return undefined;
}

export async function describeTables(tx: TransactionContext, types: TableTypes): Promise<Descriptions> {
  const descriptions = new Map<string, TableDescription | undefined>();
  for (const name of Object.keys(types)) descriptions.set(name, await tx.describeTable(name));
  return descriptions;
}

export class Declarations {
  readonly leniency: Leniency;
  /** The row types that migrations use. With lenient columns, they read and write null in any but the key. */
  readonly types: TableTypes;
  readonly #declared: ReadonlyMap<string, AnyType>;
  readonly #stored: Descriptions;

  /** @param stored the tables before the deployment. Without leniency they are not needed. */
  constructor(types: TableTypes, leniency: Leniency, stored: Descriptions) {
    this.leniency = leniency;
    this.#declared = new Map(Object.entries(types) as [string, AnyType][]);
    this.#stored = stored;
    this.types = leniency.columns
      ? Object.fromEntries(Array.from(this.#declared, ([name, type]) => [name, withOptionalColumns(type)]))
      : types;
  }

  get isLenient(): boolean {
    return this.leniency.columns || this.leniency.duplicates;
  }

  async declareEarly(tx: TransactionContext): Promise<void> {
    if (!this.isLenient) return defineTables(tx, [...this.#declared]);
    for (const name of this.#declared.keys()) await this.#extend(tx, name, this.#stored.get(name));
  }

  /** Adds what could not be declared before a migration has altered the table. */
  async declareAgain(tx: TransactionContext, name: string): Promise<void> {
    if (this.#declared.has(name)) await this.#extend(tx, name, await tx.describeTable(name));
  }

  /** Afterwards each table is as its row type says, so the next start needs no migration. */
  async declareFinally(tx: TransactionContext): Promise<void> {
    if (this.isLenient) for (const [name, type] of this.#declared) await this.#tighten(tx, name, type);
    await defineTables(tx, [...this.#declared]);
  }

  async #extend(tx: TransactionContext, name: string, stored: TableDescription | undefined): Promise<void> {
    const { columns, duplicates } = this.leniency;
    const type = this.#declared.get(name)!;
    const missing = Object.entries(type.indexes).filter(([index]) => !hasIndex(stored, index));
    const indexes = missing.map(([index, { on, unique }]) => [index, { on, unique: unique && !duplicates }]);
    const schema = columns ? new Schema(lenientFields(type, stored)) : type.schema;
    // A migration converts a table that is declared already.
    const partitioning = stored?.isDeclared === true ? undefined : type.partitioning;
    try {
      await tx.defineTable(name, {
        schema,
        key: type.keyColumns,
        indexes: Object.fromEntries(indexes),
        defaults: defaultOptionsOf(type.rules),
        partitionBy: partitioning?.by,
        partitions: partitioning?.count,
      });
    } catch (error) {
      // A migration may still rename the key, or replace the table. If none does, the last declaration fails.
      if (!columns || !COLUMN_ERRORS.includes(codeOf(error))) throw error;
    }
  }

  /** Restores the constraints that `defineTable` with the row type would not. */
  async #tighten(tx: TransactionContext, name: string, type: AnyType): Promise<void> {
    const before = this.#stored.get(name);
    const former = this.leniency.columns ? formerRequiredOf(type, before) : [];
    const unique = Object.entries(type.indexes).filter(
      ([index, { unique }]) => unique && before?.indexes[index]?.unique !== true,
    );
    // The description would conflict with the writers of a table that the deployment does not change.
    if (former.length + unique.length === 0) return;
    const now = await tx.describeTable(name);
    if (now?.isDeclared !== true) return;
    const fields = now.columns.filter((column) => former.includes(column.name));
    const loose = unique.filter(([index]) => now.indexes[index]?.unique === false);
    await tx.alterTable(name, { dropIndexes: loose.map(([index]) => index) });
    const schema = new Schema(fields.map((column) => new Field(column.name, column.type, false)));
    await tx.defineTable(name, {
      schema,
      key: now.key,
      indexes: Object.fromEntries(loose),
      reuseNames: true,
    });
  }
}

function hasIndex(stored: TableDescription | undefined, index: string): boolean {
  return stored !== undefined && Object.hasOwn(stored.indexes, index);
}

/** The required columns that the row type lacks. Until they are dropped or renamed, it could add no row. */
function formerRequiredOf({ schema }: AnyType, stored: TableDescription | undefined): string[] {
  const isFormer = (name: string) =>
    !stored!.key.includes(name) && !schema.fields.some((field) => field.name === name);
  return (stored?.columns ?? []).flatMap(({ name, nullable }) => (!nullable && isFormer(name) ? name : []));
}

/**
 * The stored columns keep their types and become no stricter. New ones are optional, or get their defaults.
 */
function lenientFields(type: AnyType, stored: TableDescription | undefined): Field[] {
  const declared = new Map(type.schema.fields.map((field) => [field.name, field]));
  const former = formerRequiredOf(type, stored);
  const existing = (stored?.columns ?? []).map(({ name, nullable, type: dataType }) => {
    const isOptional = nullable || former.includes(name) || declared.get(name)?.nullable === true;
    return new Field(name, dataType, isOptional);
  });
  const isNew = ({ name }: Field) => !existing.some((field) => field.name === name);
  const hasDefault = ({ name }: Field) => type.rules?.defaults.some(({ column }) => column === name) === true;
  const added = optionalFields(type).filter(isNew);
  return [...existing, ...added.map((field) => (hasDefault(field) ? declared.get(field.name)! : field))];
}

function optionalFields({ keyColumns, schema }: AnyType): Field[] {
  return schema.fields.map((field) =>
    keyColumns.includes(field.name) ? field : field.clone({ nullable: true }),
  );
}

function withOptionalColumns(type: AnyType): AnyType {
  const { columnTypes, indexes, isKeyArray, keyColumns, rules } = type;
  // The class is that of the app's copy of the package, which also made the conversions of the columns.
  const Type = type.constructor as typeof RowType<Record<string, unknown>>;
  const key = isKeyArray ? keyColumns : keyColumns[0]!;
  return new Type(
    new Schema(optionalFields(type)),
    key,
    indexes,
    columnTypes,
    undefined,
    rules && { ...rules, references: [], checks: [] },
  );
}
