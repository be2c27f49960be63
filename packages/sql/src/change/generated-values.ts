/** The values that one statement draws from the defaults of its table (SQ-18). */
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { type BatchTable, batchOfColumns } from "@khonsu/core/tables";
import { fittedFrom } from "../batches/fitted.ts";
import { takeRows } from "../batches/merge-rows.ts";
import { type PlannedTarget, positionsOf } from "../query/planned-table.ts";
import { hasHiddenKey, hiddenKeys, visibleFields } from "../tables/hidden-key.ts";
import { positionsIn, type TableShape } from "../tables/table-shape.ts";
import { mixedDefaults } from "../text/mixed-defaults.ts";
import { isWord, tokensOf } from "../text/tokens.ts";

/** Consecutive values of a sequence. */
interface Range {
  readonly first: number;
  readonly count: number;
}

export class GeneratedValues {
  readonly #table: BatchTable | undefined;
  readonly #shape: TableShape;
  /** By the positions of their columns. A statement that runs again uses the same values. */
  readonly #ranges = new Map<number, Range>();
  /** The rows of the statement with only their explicit values, if it has others too. */
  #explicit: RecordBatch | undefined = undefined;

  constructor(table: BatchTable | undefined, shape: TableShape) {
    this.#table = table;
    this.#shape = shape;
  }

  /** The first of `count` consecutive values for a column. */
  async first(column: number, count: number): Promise<number> {
    await this.reserve(column, count);
    return this.#ranges.get(column)!.first;
  }

  /** The first value of each sequence that the statement may use, by the position of its column. */
  async starts({
    kind,
    text,
    listed,
    namingQuery,
    assigned,
  }: PlannedTarget): Promise<ReadonlyMap<number, number>> {
    const { columns } = this.#shape;
    const starts = new Map<number, number>();
    for (const [i, { rule }] of columns.entries()) {
      if (rule?.kind !== "sequence") continue;
      const isOmitted =
        listed === undefined ? namingQuery !== undefined : !positionsOf(columns, listed).includes(i);
      const isWritten = kind === "insert" || kind === "upsert" || positionsOf(columns, assigned).includes(i);
      if (!isOmitted && !(isWritten && tokensOf(text).some((token) => isWord(token, "default")))) continue;
      starts.set(i, await this.first(i, 1));
    }
    return starts;
  }

  /**
   * Makes the range of a column at least this long.
   *
   * @returns whether it starts where it did. Otherwise another writer has drawn the values that follow it.
   */
  async reserve(column: number, count: number): Promise<boolean> {
    const old = this.#ranges.get(column);
    if (old !== undefined && old.count >= count) return true;
    const draw = (some: number) => this.#table!.nextValues(this.#nameOf(column), some);
    const isExtended = old !== undefined && (await draw(count - old.count)) === old.first + old.count;
    this.#ranges.set(column, { first: isExtended ? old.first : await draw(count), count });
    const explicit = this.#explicit;
    if (explicit === undefined || this.#inRange(column, explicit).length === 0) return isExtended;
    await this.#drop(column, explicit);
    await this.reserve(column, count);
    return false;
  }

  /** Whether a value that was drawn could collide with another row's. */
  get mayCollide(): boolean {
    return [...this.#ranges.keys()].some((column) => this.#isUnique(column));
  }

  /**
   * Gives up the ranges in which one of these stored rows has its value.
   *
   * @returns whether the statement has to run again
   */
  async dropTaken(stored: readonly RecordBatch[]): Promise<boolean> {
    const size = this.#ranges.size;
    for (const column of [...this.#ranges.keys()].filter((each) => this.#isUnique(each))) {
      const rows = stored.flatMap((batch) => {
        const positions = this.#inRange(column, batch);
        return positions.length === 0 ? [] : [takeRows([batch], positions)];
      });
      for (const batch of rows) await this.#drop(column, batch);
    }
    return this.#ranges.size < size;
  }

  /**
   * Finds the explicit values of an INSERT that generates those of other rows. The engine would take a row
   * with an equal one for a duplicate, so a first run without any generated value shows them.
   *
   * @param runs how often the statement runs
   */
  async avoidExplicit(
    target: PlannedTarget,
    runs: number,
    run: (probe: PlannedTarget) => Promise<RecordBatch | undefined>,
  ): Promise<void> {
    const { columns, schemaOfRows } = this.#shape;
    const isDrawn = (column: number) => columns[column]?.rule?.kind === "sequence" && this.#isUnique(column);
    if (!columns.some((_, column) => isDrawn(column))) return;
    const columnAt = (position: number) =>
      target.listed === undefined ? position : positionsOf(columns, [target.listed[position]!])[0]!;
    const mixed = [...mixedDefaults(tokensOf(target.text))].filter(([at]) => isDrawn(columnAt(at)));
    if (mixed.length === 0) return;
    const rows = await run(withNullsForSequences(target));
    const fields = visibleFields(schemaOfRows).map((field) => field.clone({ nullable: true }));
    this.#explicit = rows && fittedFrom(rows, 0, new Schema(fields));
    for (const [position, count] of mixed) await this.reserve(columnAt(position), count * runs);
  }

  #isUnique(column: number): boolean {
    const { constraints, schemaOfRows } = this.#shape;
    return constraints.some(({ on }) => positionsIn(schemaOfRows, on).includes(column));
  }

  /** The positions of the rows whose value in the column is one of those drawn. */
  #inRange(column: number, rows: RecordBatch): number[] {
    const { first, count } = this.#ranges.get(column)!;
    const values = rows.getChild(this.#nameOf(column))!;
    const positions: number[] = [];
    for (let row = 0; row < rows.numRows; row++) {
      const value: number | bigint | null = values.get(row);
      if (value !== null && value >= first && value < first + count) positions.push(row);
    }
    return positions;
  }

  #drop(column: number, rows: RecordBatch): Promise<void> {
    this.#ranges.delete(column);
    return this.#table!.skipValues(this.#nameOf(column), rows);
  }

  #nameOf(column: number): string {
    return this.#shape.schemaOfRows.fields[column]!.name;
  }
}

/** The statement on a table that allows null everywhere, also in its key, and has no sequences. */
function withNullsForSequences(target: PlannedTarget): PlannedTarget {
  const { table } = target;
  const columns = table.columns.map((column) => ({
    ...column,
    isNullable: true,
    ...(column.rule?.kind === "sequence" && { rule: { ...column.rule, expression: "NULL" } }),
  }));
  // Only a primary key has no name.
  const constraints = table.constraints.map((each) => ({ ...each, name: each.name || "key" }));
  return { ...target, table: { ...table, columns, constraints } };
}

/** The first columns of a result as new rows of a table, with a hidden key if it has one. */
export function newRows(result: RecordBatch, schema: Schema): RecordBatch {
  if (!hasHiddenKey(schema)) return fittedFrom(result, 0, schema);
  const visible = fittedFrom(result, 0, new Schema([...visibleFields(schema)]));
  const hidden = schema.fields.at(-1)!;
  return batchOfColumns(new Schema([...visible.schema.fields, hidden], schema.metadata), [
    ...visible.data.children,
    hiddenKeys(result.numRows),
  ]);
}

/** Rows with the columns of a table. Those that they lack must have defaults. */
export async function withDefaults(
  table: BatchTable | undefined,
  schema: Schema,
  rows: RecordBatch,
): Promise<RecordBatch> {
  if (rows.numCols === schema.fields.length) return rows;
  const [fields, children] = [[...rows.schema.fields], [...rows.data.children]];
  for (const [i, field] of schema.fields.entries()) {
    if (fields[i]?.name === field.name) continue;
    const data = await table!.generate(field.name, rows);
    fields.splice(i, 0, field.clone({ type: data.type }));
    children.splice(i, 0, data);
  }
  return batchOfColumns(new Schema(fields, schema.metadata), children);
}
