/**
 * The interface through which the text reader gets the columns of a CSV or JSON file, and finds and examines
 * its rows.
 */
import type { ColumnTypes } from "../csv/column-types.ts";
import type { JsonTypes } from "../json/json-types.ts";
import type { Cells } from "./cells.ts";
import type { Judgement } from "./column-plan.ts";
import type { Beginning, Scanner } from "./scanner.ts";

/** Observations for the columns of all files of one input, by name. */
export class Pool {
  /**
   * By delimiter, then by column. Files with different delimiters may have different number and date formats.
   */
  readonly csv = new Map<string, Map<string, ColumnTypes>>();
  readonly json = new Map<string, JsonTypes>();
}

/** The layout of a text file, detected from its first bytes. */
export interface Layout extends Beginning {
  /** The names of the columns. Scanning more rows may add some. */
  readonly names: readonly string[];
  /** The line that names the columns, for messages; 0 if there is none. */
  readonly headerLine: number;
  /** Whether each row has a cell for each column. In JSON, an omitted name is null. */
  readonly isRectangular: boolean;
  newScanner(): Scanner;
  /** Examines the rows of a block to find the types of the columns. */
  look(cells: Cells): void;
  /** @throws RowFault for rows with other columns */
  check(cells: Cells): void;
  /** Allows exactly these columns in the rows that were not examined. Absent if a header names them all. */
  expect?(names: readonly string[]): void;
  /**
   * Removes the apostrophes of escaped formulas from the cells, and returns their number. The types are found
   * before that, so that such a cell is text.
   */
  readonly unescape?: ((cells: Cells) => number) | undefined;
  /** How many of the names were escaped formulas. */
  readonly unescapedNames?: number;
  /** Another way to read the file, for when this one has failed. */
  readonly fallback?: FindLayout | undefined;
  /** Joins the findings with those of other files, so that `judge` considers all of them. */
  share(pool: Pool): void;
  /** The types that fit all examined rows. */
  judge(): readonly Judgement[];
}

/** @throws RowFault */
export type FindLayout = (start: Buffer, isWhole: boolean) => Layout;
