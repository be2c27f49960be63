/**
 * The server's capabilities, keyed by number. JDBC reads all of them when a tool inspects a database, and
 * treats a missing one as an error. ADBC crashes if the schema differs from this one.
 */
import {
  Bool,
  type Data,
  DenseUnion,
  Field,
  Int32,
  Int64,
  List,
  Map_,
  makeData,
  Struct,
  Uint32,
  Utf8,
} from "@khonsu/core/apache-arrow";
import type { Rows } from "../../flight-source.ts";
import { SqlInfo } from "../../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { dataOf, required, rowsOfColumns, schemaOf } from "./build-rows.ts";

/** The name and version of the server, which clients show. */
export interface Product {
  readonly name: string;
  readonly version: string;
}

/** The order of the value kinds in the union. */
const KINDS = ["text", "flag", "long", "number", "list", "map"] as const;
type Kind = (typeof KINDS)[number];
type Info = Partial<Readonly<Record<Kind, unknown>>>;

const list = (type: Utf8 | Int32) => new List<Utf8 | Int32>(new Field("item", type, true));
const CONVERSIONS = new Map_<Int32, List>(
  new Field(
    "entries",
    new Struct<{ key: Int32; value: List }>([
      new Field("key", new Int32(), false),
      new Field("value", list(new Int32()) as List, true),
    ]),
    false,
  ),
);
const VALUE = new DenseUnion(
  KINDS.map((_, i) => i),
  [
    new Field("string_value", new Utf8(), true),
    new Field("bool_value", new Bool(), true),
    new Field("bigint_value", new Int64(), true),
    new Field("int32_bitmask", new Int32(), true),
    new Field("string_list", list(new Utf8()), true),
    new Field("int32_to_int32_list_map", CONVERSIONS, true),
  ],
);

export const INFO_SCHEMA = schemaOf(required("info_name", new Uint32()), required("value", VALUE));

const yes: Info = { flag: true };
const no: Info = { flag: false };
const unlimited: Info = { long: 0n };
const none: Info = { number: 0 };
const words = (text: string): Info => ({ list: text === "" ? [] : text.split(" ") });
/** A bit set of enumeration values. */
const set = (...numbers: readonly number[]): Info => ({
  number: numbers.reduce((bits, each) => bits | (1 << each), 0),
});

const IN_ALL_WAYS = set(0, 1, 2, 3);
const READ_ONLY_ROWS = set(1);

const INFOS: Readonly<
  Record<Exclude<keyof typeof SqlInfo, `FLIGHT_SQL_SERVER_${"NAME" | "VERSION"}`>, Info>
> = {
  FLIGHT_SQL_SERVER_ARROW_VERSION: { text: "1.5" },
  FLIGHT_SQL_SERVER_READ_ONLY: no,
  FLIGHT_SQL_SERVER_SQL: yes,
  FLIGHT_SQL_SERVER_SUBSTRAIT: no,
  // Transactions, and no savepoints. Clients accept only a 32-bit integer.
  FLIGHT_SQL_SERVER_TRANSACTION: { number: 1 },
  FLIGHT_SQL_SERVER_CANCEL: yes,
  FLIGHT_SQL_SERVER_BULK_INGESTION: yes,
  FLIGHT_SQL_SERVER_INGEST_TRANSACTIONS_SUPPORTED: yes,
  FLIGHT_SQL_SERVER_STATEMENT_TIMEOUT: none,
  FLIGHT_SQL_SERVER_TRANSACTION_TIMEOUT: none,
  SQL_DDL_CATALOG: no,
  SQL_DDL_SCHEMA: no,
  SQL_DDL_TABLE: yes,
  SQL_IDENTIFIER_CASE: { number: 1 },
  SQL_IDENTIFIER_QUOTE_CHAR: { text: '"' },
  SQL_QUOTED_IDENTIFIER_CASE: { number: 1 },
  SQL_ALL_TABLES_ARE_SELECTABLE: yes,
  SQL_NULL_ORDERING: { number: 3 },
  SQL_KEYWORDS: words("ANTI ASOF ILIKE LATERAL PIVOT POSITIONAL QUALIFY SAMPLE SEMI SUMMARIZE UNPIVOT"),
  SQL_NUMERIC_FUNCTIONS: words("abs ceil exp floor greatest least ln log10 pow random round sign sqrt trunc"),
  SQL_STRING_FUNCTIONS: words(
    "concat contains left length lower lpad ltrim md5 regexp_matches regexp_replace replace right rpad rtrim split substring trim upper",
  ),
  SQL_SYSTEM_FUNCTIONS: words("coalesce ifnull nullif typeof version"),
  SQL_DATETIME_FUNCTIONS: words(
    "age current_date current_timestamp date_diff date_part date_trunc epoch now strftime strptime",
  ),
  SQL_SEARCH_STRING_ESCAPE: { text: "\\" },
  SQL_EXTRA_NAME_CHARACTERS: { text: "" },
  SQL_SUPPORTS_COLUMN_ALIASING: yes,
  SQL_NULL_PLUS_NULL_IS_NULL: yes,
  SQL_SUPPORTS_CONVERT: { map: new Map() },
  SQL_SUPPORTS_TABLE_CORRELATION_NAMES: yes,
  SQL_SUPPORTS_DIFFERENT_TABLE_CORRELATION_NAMES: no,
  SQL_SUPPORTS_EXPRESSIONS_IN_ORDER_BY: yes,
  SQL_SUPPORTS_ORDER_BY_UNRELATED: yes,
  SQL_SUPPORTED_GROUP_BY: set(0, 1),
  SQL_SUPPORTS_LIKE_ESCAPE_CLAUSE: yes,
  SQL_SUPPORTS_NON_NULLABLE_COLUMNS: yes,
  SQL_SUPPORTED_GRAMMAR: set(0, 1),
  SQL_ANSI92_SUPPORTED_LEVEL: set(0),
  SQL_SUPPORTS_INTEGRITY_ENHANCEMENT_FACILITY: yes,
  // JDBC reads this as a set of levels: limited and full outer joins.
  SQL_OUTER_JOINS_SUPPORT_LEVEL: set(1, 2),
  SQL_SCHEMA_TERM: { text: "schema" },
  SQL_PROCEDURE_TERM: { text: "" },
  SQL_CATALOG_TERM: { text: "" },
  SQL_CATALOG_AT_START: no,
  SQL_SCHEMAS_SUPPORTED_ACTIONS: none,
  SQL_CATALOGS_SUPPORTED_ACTIONS: none,
  SQL_SUPPORTED_POSITIONED_COMMANDS: none,
  SQL_SELECT_FOR_UPDATE_SUPPORTED: no,
  SQL_STORED_PROCEDURES_SUPPORTED: no,
  SQL_SUPPORTED_SUBQUERIES: IN_ALL_WAYS,
  SQL_CORRELATED_SUBQUERIES_SUPPORTED: yes,
  SQL_SUPPORTED_UNIONS: set(0, 1),
  SQL_MAX_BINARY_LITERAL_LENGTH: unlimited,
  SQL_MAX_CHAR_LITERAL_LENGTH: unlimited,
  SQL_MAX_COLUMN_NAME_LENGTH: unlimited,
  SQL_MAX_COLUMNS_IN_GROUP_BY: unlimited,
  SQL_MAX_COLUMNS_IN_INDEX: unlimited,
  SQL_MAX_COLUMNS_IN_ORDER_BY: unlimited,
  SQL_MAX_COLUMNS_IN_SELECT: unlimited,
  SQL_MAX_COLUMNS_IN_TABLE: unlimited,
  SQL_MAX_CONNECTIONS: unlimited,
  SQL_MAX_CURSOR_NAME_LENGTH: unlimited,
  SQL_MAX_INDEX_LENGTH: unlimited,
  SQL_DB_SCHEMA_NAME_LENGTH: unlimited,
  SQL_MAX_PROCEDURE_NAME_LENGTH: unlimited,
  SQL_MAX_CATALOG_NAME_LENGTH: unlimited,
  SQL_MAX_ROW_SIZE: unlimited,
  SQL_MAX_ROW_SIZE_INCLUDES_BLOBS: yes,
  SQL_MAX_STATEMENT_LENGTH: unlimited,
  SQL_MAX_STATEMENTS: unlimited,
  SQL_MAX_TABLE_NAME_LENGTH: unlimited,
  SQL_MAX_TABLES_IN_SELECT: unlimited,
  SQL_MAX_USERNAME_LENGTH: unlimited,
  // JDBC expects a 64-bit integer, unlike the specification. 4 is serializable there; JDBC passes it on
  // unchanged, and its own constant 4 means repeatable read.
  SQL_DEFAULT_TRANSACTION_ISOLATION: { long: 4n },
  SQL_TRANSACTIONS_SUPPORTED: yes,
  SQL_SUPPORTED_TRANSACTIONS_ISOLATION_LEVELS: set(2, 3, 4),
  SQL_DATA_DEFINITION_CAUSES_TRANSACTION_COMMIT: no,
  SQL_DATA_DEFINITIONS_IN_TRANSACTIONS_IGNORED: no,
  SQL_SUPPORTED_RESULT_SET_TYPES: set(1),
  SQL_SUPPORTED_CONCURRENCIES_FOR_RESULT_SET_UNSPECIFIED: none,
  SQL_SUPPORTED_CONCURRENCIES_FOR_RESULT_SET_FORWARD_ONLY: READ_ONLY_ROWS,
  SQL_SUPPORTED_CONCURRENCIES_FOR_RESULT_SET_SCROLL_SENSITIVE: none,
  SQL_SUPPORTED_CONCURRENCIES_FOR_RESULT_SET_SCROLL_INSENSITIVE: none,
  SQL_BATCH_UPDATES_SUPPORTED: yes,
  SQL_SAVEPOINTS_SUPPORTED: no,
  SQL_NAMED_PARAMETERS_SUPPORTED: no,
  SQL_LOCATORS_UPDATE_COPY: no,
  SQL_STORED_FUNCTIONS_USING_CALL_SYNTAX_SUPPORTED: no,
};

/** @param wanted only these numbers; all if there are none. Unknown ones are omitted. */
export function infoRows({ name, version }: Product, wanted: readonly number[]): Rows {
  const infos: readonly (readonly [number, Info])[] = Object.entries({
    FLIGHT_SQL_SERVER_NAME: { text: name },
    FLIGHT_SQL_SERVER_VERSION: { text: version },
    ...INFOS,
  }).map(([key, info]) => [SqlInfo[key as keyof typeof SqlInfo], info]);
  const chosen = infos.filter(([number]) => wanted.length === 0 || wanted.includes(number));
  if (chosen.length === 0) return { schema: INFO_SCHEMA, batches: [] };
  const numbers = dataOf(
    chosen.map(([number]) => number),
    new Uint32(),
  );
  const values = unionOf(chosen.map(([, info]) => info));
  return rowsOfColumns(INFO_SCHEMA, chosen.length, [numbers, values]);
}

/** Each kind of value has its own column. A row names the kind, and the offset in that column. */
function unionOf(infos: readonly Info[]): Data {
  const columns = KINDS.map((): unknown[] => []);
  const slots = infos.map((info) => {
    const kind = KINDS.findIndex((each) => each in info);
    return [kind, columns[kind]!.push(info[KINDS[kind]!]) - 1] as const;
  });
  return makeData({
    type: VALUE,
    length: infos.length,
    typeIds: Int8Array.from(slots, ([kind]) => kind),
    valueOffsets: Int32Array.from(slots, ([, offset]) => offset),
    // A column without values gets a dummy value that no row refers to, since it still needs its buffers.
    children: VALUE.children.map(({ type }, i) =>
      dataOf(columns[i]!.length === 0 ? [null] : columns[i]!, type),
    ),
  });
}
