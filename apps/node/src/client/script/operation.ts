/** The operations that a script can contain. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { RowsInput } from "@khonsu/files/internal";

export type Expectation =
  | { readonly kind: "absent" }
  | { readonly kind: "exists" }
  | { readonly kind: "version"; readonly version: number }
  | { readonly kind: "rows"; readonly rows: RecordBatch };

export type ScriptStep = { readonly line: number; readonly key: string } & (
  | { readonly verb: "get" | "delete" | "scan" }
  | { readonly verb: "put" | "append" | "upsert"; readonly input: RowsInput }
  | { readonly verb: "expect"; readonly expectation: Expectation }
);

export type Script = readonly ScriptStep[];
