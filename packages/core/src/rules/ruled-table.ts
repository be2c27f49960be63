/** The rules of one table, bound to the positions and types of its columns. */

import { DataType, type Field, type RecordBatch, type Schema } from "apache-arrow";
import { sameSchema } from "../arrow/same-schema.ts";
import { typeText } from "../arrow/type-text.ts";
import type { Cell, CellRow, Cells } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import type { CellType } from "../cells/flat-cells.ts";
import type { IndexLayout } from "../engine/indexes/index-layout.ts";
import { sqlDefaultOf, sqlDefaultPositions } from "../engine/sql-defaults.ts";
import type { Table } from "../engine/table.ts";
import { tableLayoutOf } from "../engine/table-layout.ts";
import { KhonsuError } from "../errors.ts";
import { tableOfKey } from "../partition-key.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import {
  type ColumnDefault,
  columnsOfCondition,
  NO_RULES,
  type Reference,
  type TableRules,
} from "../schema/rules.ts";
import type { TableDefinition } from "../table/definition.ts";
import { showKey } from "../table/key-column.ts";
import { definitionRefusal, SQL_HIDDEN } from "../table/table-change.ts";
import { compileCondition, type Test } from "./conditions.ts";
import { generatorOf } from "./generated-values.ts";
import type { Sequence } from "./sequences/counter.ts";
import { isRaisedFromStart } from "./sequences/sequence-marks.ts";

/** The default of a column. */
export type Filler = ValueFiller | SequenceFiller;

interface ValueFiller {
  readonly position: number;
  readonly make: () => Cell;
  readonly isConstant: boolean;
  readonly sequence?: undefined;
}

export interface SequenceFiller {
  readonly position: number;
  readonly column: string;
  readonly cellType: CellType;
  readonly isConstant: false;
  readonly sequence: Sequence;
  /** False if the column may have values that the sequence was never told (TB-29). */
  readonly isRaised: boolean;
  readonly inIndexes: readonly IndexPart[];
  /** Whether the primary key has the column, and no other unique index does. */
  readonly isOnlyInKey: boolean;
}

/** Where a column is among those of an index. */
export interface IndexPart {
  readonly index: number;
  /** The number of columns before it. */
  readonly depth: number;
  readonly isUnique: boolean;
}

/** The columns of a reference in one of its tables, and the index that begins with them. */
export interface ReferenceEnd {
  /** In the order of the reference. */
  readonly positions: readonly number[];
  readonly index: number;
}

export interface BoundReference extends ReferenceEnd {
  readonly reference: Reference;
}

/** The defaults for the rows of a row type. */
interface TypeDefaults {
  readonly type: SomeRowType;
  readonly fillers: readonly Filler[];
  /** For each column of the row type, whether it has one. */
  readonly mayOmit: readonly boolean[];
  readonly hasKeyDefault: boolean;
}

/** A sequence with fewer values, such as one of 16 bits, has too few for the ranges of partitions. */
const RANGED_VALUES_MIN = 2 ** 24;

/** Few tables share a definition, so `last` usually saves the second lookup. */
const known = new WeakMap<TableDefinition, { last: RuledTable; byName: Map<string, RuledTable> }>();

/** @internal */
export class RuledTable {
  readonly name: string;
  readonly schema: Schema;
  readonly definition: TableDefinition;
  readonly rules: TableRules;
  readonly keyColumn: string;
  /** The primary key, and then the indexes of the definition. */
  readonly indexes: readonly IndexLayout[];
  readonly fillers: readonly Filler[];
  readonly sequences: readonly SequenceFiller[];
  readonly references: readonly BoundReference[];
  /** The columns of the checks and the references. */
  readonly ruledPositions: readonly number[];
  /** The same, and those of the sequences. */
  readonly testedPositions: readonly number[];
  /** The columns of the checks alone. */
  readonly checkedPositions: readonly number[];
  /** Those of the references and the sequences, for which it matters whether a value has changed. */
  readonly comparedPositions: readonly number[];
  /** The columns of the key and the unique indexes. */
  readonly uniquePositions: readonly number[];
  /** Whether a conflict always aborts (TB-25). */
  readonly isStrict: boolean;
  /** Whether a change that keeps the key can remove a value which another row refers to. */
  readonly mayLoseValues: boolean;
  readonly #checks: readonly { readonly name: string; readonly test: Test }[];
  readonly #parentEnds = new WeakMap<Reference, ReferenceEnd>();
  #lastDefaults: TypeDefaults | undefined = undefined;

  /** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if a rule does not suit the columns */
  static of(name: string, schema: Schema, definition: TableDefinition): RuledTable {
    const tables = known.get(definition);
    const table = tables?.last.name === name ? tables.last : tables?.byName.get(name);
    if (table !== undefined && (table.schema === schema || sameSchema(table.schema, schema))) return table;
    const last = new RuledTable(name, schema, definition);
    known.set(definition, { last, byName: (tables?.byName ?? new Map()).set(name, last) });
    return last;
  }

  /** The rules of a declared table, or those of the table that it is a partition of. */
  static ofStored(stored: Table): RuledTable {
    const kept = stored.ruled as { readonly key: string; readonly table: RuledTable } | undefined;
    if (kept?.key === stored.name) return kept.table;
    const table = RuledTable.of(tableOfKey(stored.name), stored.schema, stored.definition!);
    stored.ruled = { key: stored.name, table };
    return table;
  }

  private constructor(name: string, schema: Schema, definition: TableDefinition) {
    const { rules = NO_RULES } = definition;
    this.name = name;
    this.schema = schema;
    this.definition = definition;
    this.rules = rules;
    this.keyColumn = keyNameOf(definition.key);
    this.indexes = tableLayoutOf(schema, definition.key, definition).indexes;
    this.#checks = rules.checks.map(({ name: check, condition }) => {
      const refuse = (why: string) => definitionRefusal(name, `the check ${JSON.stringify(check)} ${why}`);
      return { name: check, test: compileCondition(schema, condition, refuse) };
    });
    this.references = rules.references.map((reference) => this.#bind(reference));
    const stored = rules.defaults.map((each) => this.#fillerOf(each) ?? this.#refuseDefault(each));
    const ofSql = sqlDefaultPositions(schema).map((position) => {
      const cell = sqlDefaultOf(schema.fields[position]!)!;
      return { position, make: () => cell, isConstant: true };
    });
    this.fillers = withOthers(stored, ofSql);
    this.sequences = stored.filter((each) => each.sequence !== undefined);
    const checked = this.#positionsOf(rules.checks.flatMap(({ condition }) => columnsOfCondition(condition)));
    const referring = this.references.flatMap(({ positions }) => positions);
    const generated = this.sequences.map(({ position }) => position);
    this.checkedPositions = [...new Set(checked)];
    this.comparedPositions = [...new Set([...referring, ...generated])];
    this.ruledPositions = [...new Set([...checked, ...referring])];
    this.testedPositions = [...new Set([...checked, ...referring, ...generated])];
    this.uniquePositions = [
      ...new Set(this.indexes.flatMap((layout) => (layout.definition.unique ? layout.positions : []))),
    ];
    this.isStrict = rules.checks.length + rules.references.length + rules.referrers.length > 0;
    this.mayLoseValues = rules.referrers.length > 0 && definition.indexes.some(({ unique }) => unique);
  }

  get primary(): IndexLayout {
    return this.indexes[0]!;
  }

  isInKey({ position }: Filler): boolean {
    return this.primary.positions.includes(position);
  }

  /** The table's defaults, and those that only the row type has. */
  defaultsFor(type: SomeRowType): TypeDefaults {
    if (this.#lastDefaults?.type === type) return this.#lastDefaults;
    const { names } = this.schema;
    // A sequence has no mark until `defineTable` has added it.
    const own = (type.rules?.defaults ?? []).flatMap(
      (each) => (each.kind !== "sequence" && this.#fillerOf(each)) || [],
    );
    const fillers = withOthers(this.fillers, own);
    const hasDefault = (column: string) => fillers.some(({ position }) => names[position] === column);
    const mayOmit = type.schema.fields.map(({ name }) => hasDefault(name));
    this.#lastDefaults = { type, fillers, mayOmit, hasKeyDefault: this.definition.key.some(hasDefault) };
    return this.#lastDefaults;
  }

  /**
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` unless the reference names this table's key or a unique
   * index
   */
  parentEnd(reference: Reference): ReferenceEnd {
    let end = this.#parentEnds.get(reference);
    if (end !== undefined) return end;
    const { name, to } = reference;
    const positions = this.#positionsOf(to);
    const index = this.indexes.findIndex(
      (layout) => layout.definition.unique && layout.width === to.length && beginsWith(layout, positions),
    );
    const why = `the reference ${JSON.stringify(name)} needs its primary key or a unique index on (${to.join(", ")})`;
    if (index < 0) throw definitionRefusal(this.name, why);
    end = { positions, index };
    this.#parentEnds.set(reference, end);
    return end;
  }

  /** Cells that have only the value of a reference. */
  cellsWith({ positions }: ReferenceEnd, value: CellRow): Cells {
    const cells = new Array<Cell | undefined>(positions[0]! + 1);
    for (let i = 0; i < positions.length; i++) cells[positions[i]!] = value[i];
    return cells;
  }

  /**
   * Reads the cells of the key, of the unique indexes, of the rules and of the sequences. Those that the
   * batch lacks are undefined.
   *
   * @param batch its columns have the values of the table's columns with the same names
   */
  readerOf({ schema, data }: RecordBatch): (row: number) => Cells {
    const columns = [...new Set([...this.uniquePositions, ...this.testedPositions])].flatMap((position) => {
      const column = data.children[schema.names.indexOf(this.schema.fields[position]!.name)];
      return column === undefined ? [] : [{ position, column, type: cellTypeOf(column.type) }];
    });
    const none: (Cell | undefined)[] = this.schema.fields.map(() => undefined);
    return (row) => {
      const cells = none.slice();
      for (const { position, column, type } of columns) cells[position] = type.read(column, row);
      return cells;
    };
  }

  /** All cells of the rows that are selected by those of `readerOf`. @param batch has the table's columns */
  rowsOf(batch: RecordBatch, isSelected: (cells: Cells) => boolean): CellRow[] {
    const read = this.readerOf(batch);
    const rows: CellRow[] = [];
    for (let row = 0; row < batch.numRows; row++)
      if (isSelected(read(row)))
        rows.push(batch.data.children.map((column) => cellTypeOf(column.type).read(column, row)));
    return rows;
  }

  passesChecks(cells: Cells): boolean {
    const checks = this.#checks;
    for (let i = 0; i < checks.length; i++) if (checks[i]!.test(cells) === false) return false;
    return true;
  }

  /** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` */
  check(cells: Cells): void {
    const checks = this.#checks;
    for (let i = 0; i < checks.length; i++) {
      const { name, test } = checks[i]!;
      if (test(cells) === false) throw this.violation(name, cells, `fails the check ${JSON.stringify(name)}`);
    }
  }

  /** The error for a row that breaks a rule. @param what continues a sentence about the row */
  violation(rule: string, cells: Cells, what: string): KhonsuError {
    const { positions } = this.primary;
    // A hidden key is random, so the values that the rules have seen say more.
    const isHidden = this.schema.fields[positions[0]!]!.metadata.has(SQL_HIDDEN);
    const row = this.show(isHidden ? this.ruledPositions.toSorted((a, b) => a - b) : positions, cells);
    const message = `The row ${row} of ${JSON.stringify(this.name)} ${what}`;
    return Object.assign(new KhonsuError("KHONSU_CONSTRAINT_VIOLATED", message), {
      table: this.name,
      rule,
      row,
    });
  }

  /** Formats some cells of a row for a message. */
  show(positions: readonly number[], cells: Cells): string {
    const parts = positions.map((position) => {
      const { type } = this.schema.fields[position]!;
      const cell = cells[position] ?? null;
      return cell === null ? "null" : showKey(type, cellTypeOf(type).toKey?.(cell) ?? (cell as string));
    });
    return parts.length === 1 ? parts[0]! : `[${parts.join(", ")}]`;
  }

  #positionsOf(columns: readonly string[]): number[] {
    return columns.map((column) => this.schema.names.indexOf(column));
  }

  #bind(reference: Reference): BoundReference {
    const { name, on, onDelete, setNull = on } = reference;
    const refuse = (why: string) =>
      definitionRefusal(this.name, `the reference ${JSON.stringify(name)} ${why}`);
    const positions = this.#positionsOf(on);
    for (const [i, column] of on.entries()) {
      const field: Field | undefined = this.schema.fields[positions[i]!];
      if (field === undefined) throw refuse(`needs the column ${JSON.stringify(column)}`);
      const isRequired = !field.nullable || this.definition.key.includes(column);
      if (onDelete === "set null" && isRequired && setNull.includes(column)) {
        const other = on.length > 1 ? ", or be left out of the columns to set" : "";
        throw refuse(`sets ${JSON.stringify(column)} to null, so that column must be optional${other}`);
      }
    }
    const index = this.indexes.findIndex((layout) => beginsWith(layout, positions));
    if (index < 0) throw refuse(`needs an index that begins with (${on.join(", ")})`);
    return { reference, positions, index };
  }

  #fillerOf(by: ColumnDefault): Filler | undefined {
    const position = this.schema.names.indexOf(by.column);
    const field = this.schema.fields[position];
    if (field === undefined) return undefined;
    if (by.kind === "sequence") return this.#sequenceOf(by, position);
    const make = generatorOf(field, by);
    return make && { position, make, isConstant: by.kind === "constant" };
  }

  #sequenceOf(
    { column, id, start }: Extract<ColumnDefault, { kind: "sequence" }>,
    position: number,
  ): SequenceFiller | undefined {
    const { type } = this.schema.fields[position]!;
    if (!DataType.isInt(type)) return undefined;
    const last = Math.min(2 ** (type.bitWidth - Number(type.isSigned)) - 1, Number.MAX_SAFE_INTEGER);
    const inIndexes = this.indexes.flatMap(({ definition, positions, width }, index) => {
      const depth = positions.indexOf(position);
      return depth < 0 || depth >= width ? [] : [{ index, depth, isUnique: definition.unique }];
    });
    const unique = inIndexes.filter(({ isUnique }) => isUnique);
    return {
      position,
      column,
      cellType: cellTypeOf(type),
      isConstant: false,
      sequence: {
        id,
        start,
        last,
        partitions: last - start < RANGED_VALUES_MIN ? 0 : this.#rangedPartitions,
      },
      isRaised: isRaisedFromStart(id),
      inIndexes,
      isOnlyInKey: unique.length === 1 && unique[0]!.index === 0,
    };
  }

  /**
   * TB-31: ranges help only if the partition of a row is known before its values are drawn. Any other insert
   * needs a shard that it cannot choose, or all of them.
   */
  get #rangedPartitions(): number {
    const { by = [], count = 0 } = this.definition.partitioning ?? {};
    const isDrawn = this.rules.defaults.some(
      ({ column, kind }) => kind === "sequence" && by.includes(column),
    );
    return by.length === 0 || isDrawn ? 0 : count;
  }

  #refuseDefault(by: ColumnDefault): never {
    const type = this.schema.fields.find(({ name }) => name === by.column)?.type;
    const what = by.kind === "constant" ? JSON.stringify(by.value) : `of kind ${by.kind}`;
    const column = JSON.stringify(by.column);
    const why =
      type === undefined
        ? `there is no column ${column}`
        : `the column ${column} of ${typeText(type)} cannot hold it`;
    throw definitionRefusal(this.name, `a default ${what} is not possible, since ${why}`);
  }
}

function withOthers(fillers: readonly Filler[], others: readonly Filler[]): readonly Filler[] {
  return [
    ...fillers,
    ...others.filter((other) => !fillers.some(({ position }) => position === other.position)),
  ];
}

/** Whether the first indexed columns are these, in any order. */
function beginsWith(layout: IndexLayout, positions: readonly number[]): boolean {
  const first = layout.positions.slice(0, Math.min(layout.width, positions.length));
  return positions.every((position) => first.includes(position));
}

/** The cells of a reference in a row; undefined if one of them is null, so that it refers to nothing. */
export function valueIn({ positions }: ReferenceEnd, cells: Cells): CellRow | undefined {
  const value = new Array<Cell>(positions.length);
  for (let i = 0; i < positions.length; i++) {
    const cell = cells[positions[i]!] ?? null;
    if (cell === null) return undefined;
    value[i] = cell;
  }
  return value;
}

/** Equal for equal values of one reference. Its cells are scalars, since they are indexed. */
export function identityOf(value: CellRow): unknown {
  return value.length === 1 ? value[0] : JSON.stringify(value.map(String));
}

export function isSameValue(a: CellRow, b: CellRow | undefined): boolean {
  return b !== undefined && a.every((cell, i) => cell === b[i]);
}
