/** Earlier names in `@khonsu/files/values`. That entry point must not load the modules that read files. */
export {
  /** @deprecated Use `CellError`. */
  CellError as RowError,
} from "./build-column.ts";
