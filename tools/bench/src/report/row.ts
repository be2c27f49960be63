/**
 * The results of a suite. Rows have one form, one row per case and subject, and go into the JSON file.
 * Details are figures that do not fit that form, and are only printed.
 */

/** A row of the JSON file. `ratio_to_khonsu` is Khonsu's operations per second divided by the subject's. */
export interface Row {
  readonly suite: string;
  readonly case: string;
  readonly subject: string;
  readonly ops_per_s: number;
  readonly p50_us: number;
  readonly p99_us: number;
  readonly rounds: number;
  readonly ratio_to_khonsu: number;
}

/** A row with its spread, for tables. */
export interface MeasuredRow extends Row {
  /** The smallest and the largest operations per second over the rounds. */
  readonly ops_per_s_min: number;
  readonly ops_per_s_max: number;
}

/** Figures beside the rows, such as bytes, abort rates or seconds. */
export type Detail = Readonly<Record<string, string | number>>;

/** Throughput against latency: one curve per subject, through its points in their order. */
export interface Curves {
  readonly title: string;
  readonly points: readonly (Row & { readonly label: string })[];
}

export interface SuiteResult {
  readonly rows: readonly MeasuredRow[];
  readonly details: readonly Detail[];
  /** Sentences that a reader needs to understand the page's figures. */
  readonly notes?: readonly string[] | undefined;
  readonly curves?: Curves | undefined;
  /** Ends the names of the files, so that a special run does not replace the suite's usual results. */
  readonly variant?: string | undefined;
}

/** The row without its spread: exactly the fields of the JSON file, in their order. */
export function jsonRow(row: MeasuredRow): Row {
  return {
    suite: row.suite,
    case: row.case,
    subject: row.subject,
    ops_per_s: row.ops_per_s,
    p50_us: row.p50_us,
    p99_us: row.p99_us,
    rounds: row.rounds,
    ratio_to_khonsu: row.ratio_to_khonsu,
  };
}
