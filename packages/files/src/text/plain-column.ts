/**
 * Builds a column of all remaining types, such as lists, structs, maps, dictionaries and bytes, from plain
 * values.
 */
import type { Data } from "@khonsu/core/apache-arrow";
import { parseJson, plainNumber } from "../json/parse-json.ts";
import { buildColumn, CellError } from "../values/build-column.ts";
import type { CellFormat } from "../values/cell-format.ts";
import type { Plain } from "../values/plain.ts";
import { isNested } from "../values/read-value.ts";
import type { Cells } from "./cells.ts";
import { ColumnBuilder } from "./column-builder.ts";
import type { ColumnPlan } from "./column-plan.ts";
import { RowFault } from "./row-fault.ts";

export class PlainColumn extends ColumnBuilder {
  readonly #format: CellFormat;
  readonly #isNested: boolean;
  readonly #values: Plain[] = [];
  /** The line of each row. A value may be rejected only after all rows have been collected. */
  readonly #lines: number[] = [];

  constructor(plan: ColumnPlan, capacity: number) {
    super(plan, capacity);
    this.#format = plan.format;
    this.#isNested = isNested(plan.field.type);
  }

  protected take(cells: Cells, at: number, row: number): boolean {
    const text = cells.textAt(at);
    if (this.#isNested && text.trim() === "") return false;
    this.#lines[this.rows] = cells.lineOf(row);
    if (!this.#isNested) this.#values[this.rows] = text;
    else {
      try {
        this.#values[this.rows] = parseJson(text, plainNumber);
      } catch (error) {
        if (!(error instanceof SyntaxError)) throw error;
        throw this.fault(cells, at, row, `is not JSON: ${error.message}`);
      }
    }
    return true;
  }

  protected override skip(): void {
    this.#values[this.rows] = null;
  }

  finish(): Data {
    try {
      return buildColumn(this.field, this.#values, this.#format);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      throw new RowFault(this.#lines[error.row] ?? 0, error.message);
    }
  }
}
