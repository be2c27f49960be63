/** How the figures of the suites are rounded and written. */

export function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

/** A figure for a reader: a whole number from 100 on, and three digits below that. */
export function count(value: number): string {
  if (value >= 100) return Math.round(value).toLocaleString("en-US");
  return rounded(value).toString();
}
