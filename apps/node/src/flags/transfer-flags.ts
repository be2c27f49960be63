/** The options of `khonsu scan`, `export` and `import`, for the commands and for the code that runs them. */

import type { ConsistencyFlags } from "./consistency-flags.ts";
import type { CascadeFlags, ConnectionFlags, InputFlags, OutputFlags, SelectionFlags } from "./options.ts";

export interface ScanFlags extends ConnectionFlags, ConsistencyFlags, OutputFlags, SelectionFlags {
  readonly limit?: number;
  readonly reverse?: true;
  readonly keys?: true;
}

export interface ExportFlags extends ConnectionFlags, ConsistencyFlags, SelectionFlags {
  readonly format?: "arrow" | "csv" | "json" | "parquet";
  readonly delimiter?: string;
  readonly compression?: OutputFlags["compression"];
  readonly escapeFormulas?: boolean;
  readonly withKeys?: true;
  readonly split?: true;
  readonly quiet?: true;
}

export interface ImportFlags extends CascadeFlags, ConnectionFlags, InputFlags {
  readonly prefix: string;
  readonly rows: number;
  readonly by?: string;
  readonly exists: "fail" | "replace" | "append";
  readonly restart?: true;
  readonly quiet?: true;
}
