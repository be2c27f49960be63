/** The SQL types, described as JDBC and ODBC expect. */
import { Bool, Field, Int32, List, Utf8 } from "@khonsu/core/apache-arrow";
import type { Rows } from "../../flight-source.ts";
import { optional, required, rowsFrom, schemaOf } from "./build-rows.ts";

const text = new Utf8();
const whole = new Int32();
const flag = new Bool();

export const TYPE_SCHEMA = schemaOf(
  required("type_name", text),
  required("data_type", whole),
  optional("column_size", whole),
  optional("literal_prefix", text),
  optional("literal_suffix", text),
  optional("create_params", new List(new Field("item", text, false))),
  required("nullable", whole),
  required("case_sensitive", flag),
  required("searchable", whole),
  optional("unsigned_attribute", flag),
  required("fixed_prec_scale", flag),
  optional("auto_increment", flag),
  optional("local_type_name", text),
  optional("minimum_scale", whole),
  optional("maximum_scale", whole),
  required("sql_data_type", whole),
  optional("datetime_subcode", whole),
  optional("num_prec_radix", whole),
  optional("interval_precision", whole),
);

const NULLABLE = 1;
const SEARCHABLE = 3;
const DATETIME = 9;

interface SqlType {
  readonly name: string;
  /** Its number in JDBC and ODBC. */
  readonly code: number;
  /** Digits, or characters of the text form. */
  readonly size?: number;
  readonly quote?: string;
  readonly number?: { readonly isUnsigned?: boolean; readonly isDecimal?: boolean };
  readonly datetime?: number;
}

/** Ordered by code, then by name. */
const TYPES: readonly SqlType[] = [
  { name: "BOOLEAN", code: -7, size: 1 },
  { name: "TINYINT", code: -6, size: 3, number: {} },
  { name: "UTINYINT", code: -6, size: 3, number: { isUnsigned: true } },
  { name: "BIGINT", code: -5, size: 19, number: {} },
  { name: "UBIGINT", code: -5, size: 20, number: { isUnsigned: true } },
  { name: "BLOB", code: -3, quote: "'" },
  { name: "DECIMAL", code: 3, size: 38, number: { isDecimal: true } },
  { name: "INTEGER", code: 4, size: 10, number: {} },
  { name: "UINTEGER", code: 4, size: 10, number: { isUnsigned: true } },
  { name: "SMALLINT", code: 5, size: 5, number: {} },
  { name: "USMALLINT", code: 5, size: 5, number: { isUnsigned: true } },
  { name: "REAL", code: 7, size: 7, number: {} },
  { name: "DOUBLE", code: 8, size: 15, number: {} },
  { name: "VARCHAR", code: 12, quote: "'" },
  { name: "DATE", code: 91, size: 10, quote: "'", datetime: 1 },
  { name: "TIME", code: 92, size: 15, quote: "'", datetime: 2 },
  { name: "TIMESTAMP", code: 93, size: 26, quote: "'", datetime: 3 },
];

/** @param code only the types with this number */
export function typeRows(code: number | undefined): Rows {
  const types = TYPES.filter((type) => code === undefined || type.code === code);
  return rowsFrom(TYPE_SCHEMA, types.map(rowOf));
}

function rowOf({ code, datetime, name, number, quote, size }: SqlType): readonly unknown[] {
  const isDecimal = number?.isDecimal ?? false;
  return [
    name,
    code,
    size,
    quote,
    quote,
    isDecimal ? ["precision", "scale"] : null,
    NULLABLE,
    name === "VARCHAR",
    SEARCHABLE,
    number && (number.isUnsigned ?? false),
    false,
    number && false,
    name,
    isDecimal ? 0 : null,
    isDecimal ? 38 : null,
    datetime === undefined ? code : DATETIME,
    datetime,
    number && 10,
    null,
  ];
}
