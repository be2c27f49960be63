/**
 * Recognizes the lines of dumps and migrations that ask for nothing which Khonsu has. A setting that would
 * change what later statements mean is not among them, and is refused.
 */
import type { TokenReader } from "./token-reader.ts";

const ANY = /^/;
const SEARCH_PATH = /^((public|pg_catalog|\$user)\b[, ]*)*$/;

/** With the values that they may have. */
const SETTINGS: ReadonlyMap<string, RegExp> = new Map([
  ...["statement", "lock", "transaction", "idle_in_transaction_session"].map(
    (name) => [`${name}_timeout`, /^0$/] as const,
  ),
  ["client_encoding", /^utf-?8$/],
  ["standard_conforming_strings", /^on$/],
  ["search_path", SEARCH_PATH],
  ["check_function_bodies", ANY],
  ["client_min_messages", ANY],
  ["default_table_access_method", ANY],
  ["default_tablespace", ANY],
  ["default_with_oids", ANY],
  ["escape_string_warning", ANY],
  ["row_security", ANY],
  ["xmloption", ANY],
]);

/** Schemas need these only for the functions that make UUIDs. */
const EXTENSIONS = ["pgcrypto", "uuid-ossp", "plpgsql"];

export function hasNoEffect(reader: TokenReader): boolean {
  const values = reader.tokens.filter(({ kind }) => kind !== "symbol").map(({ text }) => text.toLowerCase());
  const allows = ([name = "", ...value]: readonly string[]) =>
    SETTINGS.get(name)?.test(value.join()) === true;
  if (reader.sees("set")) return allows(values.slice(1).filter((word, i) => i !== 1 || word !== "to"));
  if (reader.sees("select set_config (", "select pg_catalog . set_config ("))
    return allows(values.slice(values.indexOf("set_config") + 1, -1));
  if (reader.sees("create extension", "drop extension"))
    return values.some((word) => EXTENSIONS.includes(word));
  if (reader.sees("alter schema", "alter database")) return values.at(-3) === "owner";
  // PostgreSQL lets this statement create tables too.
  if (reader.sees("create schema")) return values.length > 2 && values.lastIndexOf("create") === 0;
  return reader.sees("\\ restrict", "\\ unrestrict", "comment on");
}
