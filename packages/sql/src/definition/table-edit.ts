/**
 * A table as the actions of one statement have changed it so far. Nothing is written until all of them have
 * succeeded (SQ-16). `write-edit.ts` then compares it with the stored table.
 */
import type { Check, DefaultOptions, Reference } from "@khonsu/core";
import { type Data, type Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { nullColumn } from "@khonsu/core/internal";
import { type IndexDefinition, NO_RULES, type TableDefinition } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchFromColumns } from "../batches/fitted.ts";
import type { ChangeContext } from "../change/change-run.ts";
import { columnsOf } from "../tables/columns.ts";
import { hasHiddenKey, visibleFields } from "../tables/hidden-key.ts";
import { nameOf } from "../tables/names.ts";
import { KEY_NAME } from "../tables/rule-text.ts";
import { isSameName } from "../text/clauses.ts";
import { type FoundTable, invalid, noColumn } from "./find-table.ts";

export interface EditedColumn {
  field: Field;
  /** Its position in the stored table; -1 for a new column. */
  readonly source: number;
  /** New values for all rows. */
  data?: Data | undefined;
  /** A default other than a constant of SQL, which is in the metadata of `field`. */
  rule?: DefaultOptions | undefined;
  /** The next value of its stored sequence. */
  restart?: number | undefined;
}

export interface EditedIndex extends IndexDefinition {
  /** Undefined for a new index. */
  readonly storedName?: string | undefined;
}

export class TableEdit {
  readonly context: ChangeContext;
  readonly key: string;
  /** Undefined for a new table. */
  readonly stored: FoundTable | undefined;
  /** Without a hidden key. */
  columns: EditedColumn[];
  primaryKey: { readonly on: readonly string[]; readonly name: string | undefined } | undefined;
  /** Without those that the store keeps for references. */
  indexes: readonly EditedIndex[];
  /** A rule that is not one of the stored objects is new. */
  references: readonly Reference[];
  checks: readonly Check[];
  partitioning: TableDefinition["partitioning"];
  /** Writes that come before those of the table, by names that keep each from being made twice. */
  readonly otherWrites: Map<string, () => unknown> = new Map();
  #rows: RecordBatch | undefined;

  constructor(context: ChangeContext, key: string, stored: FoundTable | undefined) {
    this.context = context;
    this.key = key;
    this.stored = stored;
    const { definition } = this;
    const schema = stored?.schemaOfRows ?? new Schema([]);
    const { defaults, references, checks } = definition?.rules ?? NO_RULES;
    this.columns = visibleFields(schema).map((field, source) => {
      return { field, source, rule: defaults.find(({ column }) => column === field.name) };
    });
    const name = schema.metadata.get(KEY_NAME);
    this.primaryKey =
      definition === undefined || hasHiddenKey(schema) ? undefined : { on: definition.key, name };
    this.indexes = ownIndexes(definition).map((index) => ({ ...index, storedName: index.name }));
    this.references = references;
    this.checks = checks;
    this.partitioning = definition?.partitioning;
  }

  /** That of the stored table. */
  get definition(): TableDefinition | undefined {
    return this.stored?.metadata?.definition;
  }

  get keyName(): string | undefined {
    return this.primaryKey && (this.primaryKey.name ?? `${nameOf(this.key).name}_pkey`);
  }

  get schema(): Schema {
    return new Schema(this.columns.map(({ field }) => field));
  }

  findColumn(name: string): EditedColumn | undefined {
    return this.columns[columnsOf(this.schema).findIndex((column) => isSameName(column.name, name))];
  }

  /** @throws SqlError if there is none */
  column(name: string): EditedColumn {
    const column = this.findColumn(name);
    if (column === undefined) throw noColumn(this.key, name);
    return column;
  }

  /** The names that columns have in the store. */
  namesOf(columns: readonly string[]): readonly string[] {
    return columns.map((name) => this.column(name).field.name);
  }

  /** Indexes, references and checks share the names of a table. */
  hasName(name: string): boolean {
    return [...this.indexes, ...this.references, ...this.checks].some((each) => isSameName(each.name, name));
  }

  /** The given name, or else the one that PostgreSQL would choose. */
  newName(given: string | undefined, columns: readonly string[], suffix: string): string {
    if (given !== undefined && this.hasName(given))
      throw invalid(`The table already has an index or constraint ${JSON.stringify(given)}`);
    const base = given ?? [nameOf(this.key).name, ...columns, suffix].join("_");
    let name = base;
    for (let i = 1; this.hasName(name); i++) name = base + i;
    return name;
  }

  /** The stored rows. They are read once, since under read committed a second read could give others. */
  async storedRows(): Promise<RecordBatch> {
    this.#rows ??=
      this.stored === undefined
        ? batchFromColumns([], [], 0)
        : toRecordBatch((await this.context.snapshot.tx.read(this.key))!);
    return this.#rows;
  }

  /** The rows with the columns that the table has by now. */
  async rows(): Promise<RecordBatch> {
    const { schema, data: old, numRows } = await this.storedRows();
    // The stored rows may have wider dictionary indices than the table's metadata.
    const fields = this.columns.map(({ field, source, data }) =>
      data === undefined && source >= 0 ? field.clone({ type: schema.fields[source]!.type }) : field,
    );
    const children = this.columns.map(
      ({ field, source, data }) => data ?? old.children[source] ?? nullColumn(field.type, numRows),
    );
    return batchFromColumns(fields, children, numRows);
  }
}

/** The indexes without those that the store keeps for references, which have their names. */
export function ownIndexes(definition: TableDefinition | undefined): readonly IndexDefinition[] {
  const { references } = definition?.rules ?? NO_RULES;
  return (definition?.indexes ?? []).filter(({ name }) => !references.some((each) => each.name === name));
}
