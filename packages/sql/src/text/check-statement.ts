/** Rejects unsupported statements, for which the engine would give a misleading error. */
import { SqlError } from "../sql-error.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** SHOW TABLES would list the tables of the engine. */
export function isShowTables(tokens: readonly Token[]): boolean {
  const words = tokens.filter((token) => !isSymbol(token, ";") && !isWord(token, "all"));
  return words.length === 2 && isWord(words[0], "show") && isWord(words[1], "tables");
}

const FILES = "Use khonsu put and khonsu get to read and write files, and pg_dump --inserts for a dump.";
const PREPARED = "Prepare statements through the client.";
const SETTINGS = "Statements cannot change settings, or reach other databases or extensions.";
const NOT_NEEDED = "The store maintains its tables automatically.";

/** First words that are refused, with the alternative. */
const REFUSED: ReadonlyMap<string, string> = new Map([
  ...each("begin start commit end rollback abort savepoint release", "Use the client's transaction calls."),
  ...each("copy export import", FILES),
  ...each("prepare execute deallocate", PREPARED),
  ...each("attach detach use set reset pragma install load force update_extensions", SETTINGS),
  ...each("analyze checkpoint reindex vacuum", NOT_NEEDED),
  ["call", "Use SELECT * FROM the function."],
  ...each("grant revoke", "Tokens decide who may read and write. Dump with --no-privileges."),
  ["merge", "Use INSERT … ON CONFLICT."],
]);

function each(words: string, alternative: string): readonly (readonly [string, string])[] {
  return words.split(" ").map((word) => [word, alternative]);
}

/** The time that the engine takes to plan grows with the square of these. */
const PARTS_MAX = 2000;
export const TEXT_MAX = 2 ** 24;

/** @throws SqlError for a text that the engine would take too long for, or would read only in part */
export function checkText(text: string): void {
  const position = text.indexOf("\0");
  if (position >= 0)
    throw new SqlError("KHONSU_SQL_INVALID", "The statement has a character 0", { position });
  if (text.length > TEXT_MAX)
    throw new SqlError(
      "KHONSU_SQL_TOO_LARGE",
      `A statement has at most ${TEXT_MAX} characters, this one ${text.length}: pass values as parameters`,
    );
}

/** @throws SqlError `KHONSU_SQL_TOO_LARGE` */
export function checkSize(tokens: readonly Token[]): void {
  const parts = tokens.filter((token) => isWord(token, "select", "join", "values", "from")).length;
  if (parts > PARTS_MAX)
    throw new SqlError(
      "KHONSU_SQL_TOO_LARGE",
      `A statement has at most ${PARTS_MAX} of SELECT, FROM and JOIN`,
    );
}

/** The parse tree of a statement takes about 100 bytes for each token, in both processes. */
const TREE_TOKENS_MAX = 1_000_000;

/** For a statement that needs its parse tree. @throws SqlError `KHONSU_SQL_TOO_LARGE` */
export function checkTreeSize({ length }: readonly Token[]): void {
  if (length > TREE_TOKENS_MAX)
    throw new SqlError(
      "KHONSU_SQL_TOO_LARGE",
      `A change has at most ${TREE_TOKENS_MAX} tokens, this one ${length}: split it, or load the rows from a file`,
    );
}

/** @throws SqlError `KHONSU_SQL_UNSUPPORTED` */
export function checkStatement(tokens: readonly Token[]): void {
  if (isSymbol(tokens[0], "\\"))
    throw unsupported(`The command \\${tokens[1]?.text ?? ""} of psql`, "Remove the line.", tokens[0]!.start);
  const drawing = tokens.find(
    (token, i) => isWord(token, "nextval", "currval", "setval", "lastval") && isSymbol(tokens[i + 1], "("),
  );
  if (drawing !== undefined)
    throw unsupported(
      `${drawing.text}() in a query or a change`,
      "Use DEFAULT, with RETURNING.",
      drawing.start,
    );
  const overriding = tokens.find(
    (token, i) =>
      isWord(token, "overriding") && isWord(tokens[i + 1], "user") && isWord(tokens[i + 2], "value"),
  );
  // The engine would store the values that the clause asks it to ignore.
  if (overriding !== undefined)
    throw unsupported("OVERRIDING USER VALUE", "Leave the generated column out.", overriding.start);
  const first = tokens[explainedIndex(tokens)];
  const word = first?.kind === "word" ? first.text.toLowerCase() : "";
  const alternative = REFUSED.get(word);
  if (alternative !== undefined) throw unsupported(word.toUpperCase(), alternative, first!.start);
  // EXPLAIN ANALYZE runs its statement, and only that of a query leaves nothing behind.
  if (first !== tokens[0] && isWord(first, "create", "alter", "drop", "explain"))
    throw unsupported(`EXPLAIN ${word.toUpperCase()}`, "Explain a query.", first!.start);
}

/** The index of the statement after EXPLAIN; 0 for any other statement. */
export function explainedIndex(tokens: readonly Token[]): number {
  if (!isWord(tokens[0], "explain")) return 0;
  let at = 1;
  while (isWord(tokens[at], "analyze", "analyse", "verbose")) at++;
  const hasOptions = isSymbol(tokens[at], "(") && !isWord(tokens[at + 1], "select", "from", "with", "values");
  return hasOptions ? tokens.findIndex((token) => isSymbol(token, ")")) + 1 : at;
}

export function unsupported(what: string, alternative: string, position?: number): SqlError {
  return new SqlError("KHONSU_SQL_UNSUPPORTED", `${what} is not supported. ${alternative}`, { position });
}

export function needsKey(what: string): SqlError {
  return unsupported(`${what} on a table without a key`, "Add one with ALTER TABLE … ADD PRIMARY KEY.");
}
