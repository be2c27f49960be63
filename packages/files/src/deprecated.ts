/** Earlier names of exports. */
export {
  /** @deprecated Use `CellError`. */
  CellError as RowError,
} from "./values/build-column.ts";
