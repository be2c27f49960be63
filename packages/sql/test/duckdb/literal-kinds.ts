/** Types of columns, with literals that they hold and literals that need a cast. */

export interface Kind {
  readonly sql: string;
  readonly arrow: string;
  /** Literals that the type holds exactly. */
  readonly exact: readonly string[];
  /** Literals that are rounded, cast or refused. */
  readonly odd: readonly string[];
}

const words = (text: string) => text.split(" | ");
export const kind = (sql: string, arrow: string, exact: string, odd: string): Kind => ({
  sql,
  arrow,
  exact: words(exact),
  odd: words(odd),
});
const NUMBERS = "1.0 | 1.5 | '1' | '01' | '1.5' | ' 1' | 1e0 | -0 | '-0' | 'x' | true | 99999999999 | 0x1";
const TEXTS = [
  "'' | '1' | '01' | 'it''s longer than a view' | '\ufeffä' | '😀' | '\uff5e'",
  "1 | true | 1.0 | '\ufffd'",
] as const;
const TIMES = [
  "'2026-02-28' | '1969-12-31 23:59:59' | TIMESTAMP '2026-02-28 10:00:00' | DATE '2026-03-01'",
  "'2026-02-30' | '2026-02-28T10:00:00.5' | '2026-02-28 10:00:00.123456789' | '2026-02-28 10:00:00Z' | " +
    "'2026-02-28 11:00:00+01' | TIMESTAMPTZ '2026-02-28 10:00:00+00' | 'infinity' | '9999-12-31' | 1",
] as const;

export const KINDS: readonly Kind[] = [
  kind("TINYINT", "int8", "0 | 1 | 100 | -128 | 127", NUMBERS),
  kind("INTEGER", "int32", "0 | 1 | -7 | 2147483647 | -2147483648", NUMBERS),
  kind("BIGINT", "int64", "0 | 1 | 9007199254740993 | 9007199254740992 | -9223372036854775808", NUMBERS),
  kind("UBIGINT", "uint64", "0 | 1 | 2 | 18446744073709551615", `${NUMBERS} | -1`),
  kind(
    "DOUBLE",
    "float64",
    "0 | 1 | 0.1 | -2.5 | 123456.789",
    `${NUMBERS} | 'nan' | 1e308 | 0.12345678901234567`,
  ),
  kind("REAL", "float32", "0 | 1 | -3 | 16777216", `${NUMBERS} | 0.1 | 16777217`),
  kind("DECIMAL(4, 1)", "decimal(4, 1)", "0 | 1 | 1.5 | -999.9 | 999.9", `${NUMBERS} | 1.55 | 1.50`),
  kind("DECIMAL(18, 2)", "decimal(18, 2)", "0 | 1.5 | -0.01 | 9999999999999999.99", `${NUMBERS} | 1.555`),
  kind("DECIMAL(38, 30)", "decimal(38, 30)", "0.0 | 1.5 | -2.25", NUMBERS),
  kind("VARCHAR", "utf8", ...TEXTS),
  kind("VARCHAR", "large_utf8", ...TEXTS),
  kind("VARCHAR", "dictionary<utf8>", ...TEXTS),
  kind("VARCHAR", "utf8_view", ...TEXTS),
  kind("BOOLEAN", "bool", "true | false", "1 | 0 | 'true' | 't' | 'x'"),
  kind("BLOB", "binary", "'' | 'abc' | 'b'", "'\\x61bc' | '\\xFF' | 'ä' | 1"),
  kind("DATE", "date32", "'2026-02-28' | DATE '1969-12-31' | '0001-01-01'::DATE", TIMES.join(" | ")),
  kind("TIMESTAMP", "timestamp[us]", ...TIMES),
  kind("TIMESTAMP_S", "timestamp[s]", ...TIMES),
  kind("TIMESTAMP_NS", "timestamp[ns]", ...TIMES),
  kind("TIMESTAMPTZ", "timestamp[us, UTC]", ...TIMES),
];
