/** Parses the statements and options of sequences, as dumps of PostgreSQL write them for a serial column. */
import type { Definition, SequenceOptions, SetValue } from "./definition.ts";
import { pathIn } from "./parse-default.ts";
import type { TokenReader } from "./token-reader.ts";

/** The ends of the integer types. Any sequence ends with the range of its column. */
const MAXIMA: readonly bigint[] = [2n ** 15n - 1n, 2n ** 31n - 1n, 2n ** 63n - 1n];
const COUNTS_UP = "A sequence counts up by 1 to the end of its column's range.";

/** @returns undefined for any other statement */
export function parseSequenceStatement(reader: TokenReader): Definition | undefined {
  if (reader.take("create sequence")) {
    const [ifNotExists, name] = [reader.take("if not exists"), reader.path()];
    return { kind: "createSequence", ...parseSequenceOptions(reader), name, ifNotExists };
  }
  if (reader.take("alter sequence")) {
    reader.take("if exists");
    const name = reader.path();
    if (reader.sees("rename", "set")) throw reader.refused("Renaming a sequence", "It keeps its first name.");
    if (!reader.take("owner to")) return { kind: "alterSequence", ...parseSequenceOptions(reader), name };
    reader.name();
    return { kind: "none" };
  }
  if (reader.take("drop sequence")) {
    reader.take("if exists");
    const [name, cascades] = [reader.path(), reader.take("cascade")];
    reader.take("restrict");
    return { kind: "dropSequence", name, cascades };
  }
  return reader.take("select setval (", "select pg_catalog . setval (") ? parseSetValue(reader) : undefined;
}

export function parseSequenceOptions(reader: TokenReader): SequenceOptions {
  let options: SequenceOptions = {};
  for (;;) {
    if (reader.take("sequence name")) options = { ...options, name: reader.path() };
    else if (reader.take("start with", "start")) options = { ...options, start: reader.integer() };
    else if (reader.take("restart with", "restart")) options = { ...options, restart: reader.integer() };
    else if (reader.take("owned by none"))
      throw reader.refused("OWNED BY NONE", "Drop the column's default.");
    else if (reader.take("owned by")) options = { ...options, owner: reader.path() };
    else if (reader.take("minvalue")) options = { start: reader.integer(), ...options };
    else if (reader.take("as")) reader.name();
    else if (reader.take("cache")) reader.integer();
    else if (reader.sees("cycle")) throw reader.refused("CYCLE", COUNTS_UP);
    else if (reader.take("increment by", "increment")) {
      const refusal = reader.refused("An INCREMENT other than 1", COUNTS_UP);
      if (reader.integer() !== 1n) throw refusal;
    } else if (reader.take("maxvalue")) {
      const refusal = reader.refused("MAXVALUE", COUNTS_UP);
      if (!MAXIMA.includes(reader.integer())) throw refusal;
    } else if (!reader.take("no minvalue", "no maxvalue", "no cycle")) return options;
  }
}

/** The value can be any expression, as in `SELECT setval('s', max(id)) FROM t`. */
function parseSetValue(reader: TokenReader): SetValue {
  const string = () => {
    const token = reader.peek();
    if (token?.kind !== "string") throw reader.expected("the name of a sequence, as a string");
    reader.at++;
    reader.take(": : regclass");
    return token;
  };
  const argument = () => {
    const tokens = reader.until();
    if (tokens.length === 0) throw reader.expected("a value");
    return reader.spelled(tokens);
  };
  let sequence: SetValue["sequence"];
  if (reader.take("pg_get_serial_sequence (", "pg_catalog . pg_get_serial_sequence (")) {
    const table = pathIn(string());
    reader.expect(",");
    sequence = { owner: [...table, string().text] };
    reader.expect(")");
  } else sequence = { name: pathIn(string()) };
  reader.expect(",");
  const [value, isUsed] = [argument(), reader.take(",") ? argument() : "true"];
  reader.expect(")");
  const rest = reader.sees("from") ? reader.spelled(reader.tokens.slice(reader.at)) : "";
  if (rest !== "") reader.at = reader.tokens.length;
  return { kind: "setval", sequence, query: `SELECT (${value})::BIGINT, (${isUsed})::BOOLEAN ${rest}` };
}
