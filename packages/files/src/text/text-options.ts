/** The options for reading text files, CSV and JSON. Missing options are detected from the file. */
import type { Schema } from "@khonsu/core/apache-arrow";
import type { LocationOf } from "./row-lines.ts";

/**
 * The bytes of a file. A function returns them from the beginning at each call, so the whole file can be
 * examined before its types are decided. For bytes that can be read only once, the beginning decides.
 */
export type TextSource = AsyncIterable<Uint8Array> | (() => AsyncIterable<Uint8Array>);

/**
 * The origin of the types. If a user specifies a number type, 007 becomes 7 and a long fraction is rounded.
 * The types of a table come from earlier rows; they reject both, since the conversion would change the
 * content of the file.
 */
export type SchemaOwner = "user" | "key";

/** The table that rows are read for, as far as it decides more than their types. @internal */
export interface TargetTable {
  /** A column of a file gets one of these names if its own differs only in case. */
  readonly names: readonly string[];
  /**
   * Whether a line of CSV whose cells are all blank is a row, and not one that a spreadsheet has left.
   *
   * @param columns those of the file
   * @param quoted those whose cells have quotation marks, which make them text and not null
   */
  keepsBlankRow(columns: readonly string[], quoted: readonly string[]): boolean;
}

export interface TextOptions {
  /**
   * The types of the columns, matched by name in any order and, where that is unambiguous, in any case.
   * Default: the types are inferred.
   */
  readonly schema?: Schema | undefined;
  /** @internal */
  readonly table?: TargetTable | undefined;
  /** Is called before each batch is returned. @internal */
  readonly onLocations?: ((locationOf: LocationOf) => void) | undefined;
  /** The separator between the cells of CSV. */
  readonly delimiter?: string | undefined;
  /** The line of a CSV file that names the columns, counted from 1; 0 if there is none. */
  readonly headerLine?: number | undefined;
  /**
   * How a quoted cell of CSV contains a quotation mark: written twice, or after a backslash. With "none" no
   * cell is quoted, and quotation marks are text.
   */
  readonly quoting?: "double" | "backslash" | "none" | undefined;
  /**
   * A label of the WHATWG encoding standard, such as `windows-1252`. Default: that of a byte-order mark, or
   * else UTF-8.
   */
  readonly encoding?: string | undefined;
  /**
   * Whether a cell of CSV such as `'=1+1` keeps its apostrophe, which an export adds so that a spreadsheet
   * does not run the text. Default: false.
   */
  readonly keepApostrophes?: boolean | undefined;
  /** The decimal mark of numbers. */
  readonly decimal?: "." | "," | undefined;
  /** The order of day, month and year in dates such as 01/02/2024. With it, years may have two digits. */
  readonly dates?: "dmy" | "mdy" | "ymd" | undefined;
  /** The origin of the types of `schema`. Default: "user". */
  readonly schemaOf?: SchemaOwner | undefined;
  /**
   * Whether nullable columns of `schema` may be missing. Default: true for JSON, where names without a value
   * are omitted, and false for CSV.
   */
  readonly isPartial?: boolean | undefined;
  /** The maximum number of rows in a batch. Default: 65,536. */
  readonly rowsPerBatch?: number | undefined;
  /**
   * The minimum number of rows from which types are inferred if the bytes can be read only once. Default:
   * 65,536.
   */
  readonly inferRows?: number | undefined;
  /**
   * Receives a notice about each assumption that the user may want to override, with the option that does so.
   */
  readonly onNote?: ((note: string) => void) | undefined;
}

/** The names whose spelling the columns of a file get. @internal */
export function wantedNames({ schema, table }: Pick<TextOptions, "schema" | "table">): readonly string[] {
  return schema?.fields.map(({ name }) => name) ?? table?.names ?? [];
}

export function bytesOf(source: TextSource): AsyncIterable<Uint8Array> {
  return typeof source === "function" ? source() : source;
}
