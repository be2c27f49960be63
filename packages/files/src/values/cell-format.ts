/** The format of a column's cells, for text that could have several meanings. */

export type DateOrder = "ymd" | "dmy" | "mdy";

export interface CellFormat {
  /** The decimal mark of numbers. Default: a point. */
  readonly decimal?: "." | "," | undefined;
  /** Whether it is ambiguous if the point in 12.500 separates thousands. Such a number is then rejected. */
  readonly isPointOpen?: boolean | undefined;
  /** Whether years may have two digits. They follow the order of `dates`. */
  readonly hasShortYears?: boolean | undefined;
  /**
   * The order of dates that do not begin with the year. Without it, 01/02/2024 is rejected as ambiguous, but
   * 31/01/2024 is accepted.
   */
  readonly dates?: DateOrder | undefined;
  /**
   * Whether a user has chosen the type. Then 007 becomes the number 7, and a long fraction is rounded.
   * Otherwise both are rejected, since they would be printed differently from how they were read.
   */
  readonly isNamed?: boolean | undefined;
}
