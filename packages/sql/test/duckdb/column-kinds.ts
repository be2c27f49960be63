/** Column types with sample values, each as Khonsu stores it and as a literal for plain DuckDB. */
import type { Plain } from "@khonsu/files/values";

export interface Sample {
  readonly plain: Plain;
  readonly literal: string;
}

export interface ColumnKind {
  /** As `parseSchema` takes it, or one that only `tables.ts` knows. */
  readonly arrow: string;
  readonly sql: string;
  /** Columns of one family can be compared with each other. */
  readonly family: string;
  readonly samples: readonly Sample[];
}

export function textLiteral(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

function kind(arrow: string, sql: string, family: string, values: readonly Plain[]): ColumnKind {
  const samples = values.map((plain) => ({ plain, literal: `${textLiteral(String(plain))}::${sql}` }));
  return { arrow, sql, family, samples };
}

function spelled(arrow: string, sql: string, pairs: readonly (readonly [Plain, string])[]): ColumnKind {
  const samples = pairs.map(([plain, text]) => ({ plain, literal: `(${text})::${sql}` }));
  return { arrow, sql, family: sql, samples };
}

const SMALL = [0, 1, 2, 3, 7];
const TEXTS = ["", "Oslo", "Lima", "it's", "ä😀", "a text of more than twelve bytes", "Osaka"];
const DAYS = ["1969-12-31", "2026-02-28", "2026-12-25"];
const BYTES = [
  ["YWJj", "'abc'"],
  ["AP8A", "'\\x00\\xFF\\x00'"],
] as const;

export const ID = kind("int32", "INTEGER", "number", SMALL);

export const COLUMN_KINDS: readonly ColumnKind[] = [
  kind("int8", "TINYINT", "number", [...SMALL, -5]),
  kind("int16", "SMALLINT", "number", [...SMALL, -300]),
  kind("int32", "INTEGER", "number", [...SMALL, -70_000]),
  kind("int64", "BIGINT", "number", [...SMALL, 2n ** 40n]),
  kind("uint8", "UTINYINT", "number", SMALL),
  kind("uint32", "UINTEGER", "number", [...SMALL, 3_000_000_000]),
  kind("uint64", "UBIGINT", "number", [...SMALL, 2n ** 40n]),
  kind("float32", "REAL", "number", [...SMALL, 1.5, -0.25]),
  kind("float64", "DOUBLE", "number", [...SMALL, 2.5, -1024.125]),
  kind("decimal(4, 1)", "DECIMAL(4, 1)", "number", ["1.0", "2.5", "-7.5"]),
  kind("decimal(12, 2)", "DECIMAL(12, 2)", "number", ["1.00", "2.50", "-12345.75"]),
  kind("decimal(30, 2)", "DECIMAL(30, 2)", "number", ["0.00", "3.00", "-99.25"]),
  kind("dictionary<int64>", "BIGINT", "number", SMALL),
  kind("utf8", "VARCHAR", "text", TEXTS),
  kind("utf8", "VARCHAR", "text", TEXTS),
  kind("large_utf8", "VARCHAR", "text", TEXTS),
  kind("utf8_view", "VARCHAR", "text", TEXTS),
  kind("dictionary<utf8>", "VARCHAR", "text", TEXTS),
  kind("dictionary<large_utf8>", "VARCHAR", "text", TEXTS),
  kind("bool", "BOOLEAN", "bool", [true, false]),
  kind("date32", "DATE", "date", DAYS),
  kind("date64", "DATE", "date", DAYS),
  kind("time[s]", "TIME", "time", ["00:00:00", "23:59:59"]),
  kind("time[us]", "TIME", "time", ["00:00:00", "12:30:00.000001"]),
  kind("time[ns]", "TIME_NS", "time_ns", ["12:30:00.000001", "12:30:00.000001001"]),
  kind("timestamp[s]", "TIMESTAMP_S", "seconds", ["1969-12-31T23:59:59", "2026-01-02T03:04:05"]),
  kind("timestamp[us]", "TIMESTAMP", "micros", ["1969-12-31T23:59:59.999999", "2026-01-02T03:04:05"]),
  kind("timestamp[ns]", "TIMESTAMP_NS", "nanos", [
    "2026-01-02T03:04:05.123456789",
    "2026-01-02T03:04:05.123456",
  ]),
  kind("timestamp[ms, UTC]", "TIMESTAMPTZ", "zoned", ["2026-01-02T03:04:05.123Z", "1960-01-01T00:00:00Z"]),
  spelled("duration[ms]", "INTERVAL", [
    ["PT1.5S", "'1500 milliseconds'"],
    ["-PT60S", "'-60 seconds'"],
  ]),
  spelled("binary", "BLOB", [...BYTES, ["", "''"]]),
  spelled("fixed_size_binary(3)", "BLOB", BYTES),
  spelled("list<int32>", "INTEGER[]", [
    [[], "[]"],
    [[1, null, 3], "[1, NULL, 3]"],
    [[7], "[7]"],
  ]),
  spelled("large_list<int32>", "INTEGER[]", [
    [[], "[]"],
    [[4, null], "[4, NULL]"],
  ]),
  spelled("list<dictionary<utf8>>", "VARCHAR[]", [
    [["a", "b"], "['a', 'b']"],
    [[null], "[NULL]"],
  ]),
  spelled("fixed_size_list<float32>(2)", "REAL[2]", [
    [[0.5, 1], "[0.5, 1]"],
    [[2, null], "[2, NULL]"],
  ]),
  spelled("struct<p: int32, q: utf8>", "STRUCT(p INTEGER, q VARCHAR)", [
    [{ p: 1, q: "x" }, "{p: 1, q: 'x'}"],
    [{ p: null, q: TEXTS[5]! }, `{p: NULL, q: '${TEXTS[5]}'}`],
  ]),
  spelled("map<utf8, int32>", "MAP(VARCHAR, INTEGER)", [
    [[], "MAP {}"],
    [[["k", 1]], "MAP {'k': 1}"],
  ]),
];
