/**
 * How a column of a file is converted: its target field, its position in the file, and the format of its
 * cells.
 */
import type { Field } from "@khonsu/core/apache-arrow";
import type { CellFormat } from "../values/cell-format.ts";

export interface ColumnPlan {
  readonly field: Field;
  /**
   * The position among the file's columns; -1 if the file does not have the column, so that all values are
   * null.
   */
  readonly at: number;
  readonly format: CellFormat;
}

/** The type and format inferred from the cells of a column. */
export interface Judgement {
  readonly type: Field["type"];
  /** Whether all cells are missing values, so that the column fits any type. */
  readonly isEmpty: boolean;
  readonly format: CellFormat;
}
