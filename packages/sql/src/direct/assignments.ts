/** The parts that INSERT, UPDATE and DELETE have in common. */
import type { Field } from "@khonsu/core/apache-arrow";
import type { Cell, CellRow, Cells } from "@khonsu/core/internal";
import { type RowEdit, textOfCell } from "@khonsu/core/tables";
import type { Assignments, NamedTable, Operand } from "../planner/statement.ts";
import { isLonger, lengthOf } from "../values/text-length.ts";
import { Compiler, type Constants, type Evaluate } from "./compiler.ts";
import { NeedsEngine, UNCERTAIN } from "./needs-engine.ts";

/** What a change will do, once it is written. */
export interface Effect {
  /** At most one for each stored row. */
  readonly edits: readonly RowEdit[];
  /** A row counts once for each run that changes it. */
  readonly count: number;
  /** The rows for RETURNING. Those of new rows are their edits' cells. */
  readonly affected: readonly Cells[];
}

/** Gives the cells that SET assigns, or those that a row of VALUES has. */
export function assignerOf(
  compiler: Compiler,
  table: NamedTable,
  assignments: Assignments,
): Evaluate<(Cell | undefined)[]> {
  const { columns, schemaOfRows } = table;
  const none = schemaOfRows.fields.map((): Cell | undefined => undefined);
  const values = Array.from(assignments, ([position, operand]) => {
    const { isNullable, isText, name } = columns[position]!;
    const field = schemaOfRows.fields[position]!;
    const length = lengthOf(field);
    if (isText || (length !== undefined && columns[position]!.type !== "VARCHAR"))
      throw new NeedsEngine(`the type of the column ${name}`);
    return { position, isNullable, length, value: compiler.cell(operand, field) };
  });
  return (row, constants) => {
    const cells = none.slice();
    for (const { position, isNullable, length, value } of values) {
      const cell = value(row, constants);
      if (cell === null && !isNullable) throw UNCERTAIN;
      if (length !== undefined && cell !== null && isLonger(textOfCell(cell as string), length))
        throw UNCERTAIN;
      cells[position] = cell;
    }
    return cells;
  };
}

/** Gives the result of RETURNING for a row. It runs after the write, and so takes nothing that could fail. */
export function returnerOf(output: readonly Operand[], fields: readonly Field[]): (row: Cells) => CellRow {
  const compiler = new Compiler([0]);
  const none: Constants = [];
  const values = output.map((operand, i) => {
    if (operand.kind !== "column") throw new NeedsEngine("an expression in RETURNING");
    return compiler.output(operand, fields[i]!);
  });
  return (row) => values.map((value) => value(row as CellRow, none));
}

/** Whether two versions of a row differ in one of some columns. */
export function differIn(a: Cells, b: Cells, positions: readonly number[]): boolean {
  return positions.some((position) => b[position] !== undefined && !Object.is(a[position], b[position]));
}
